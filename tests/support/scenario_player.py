"""Plays scenarios on a running node, side by side and a round at a time, and records what its webhooks get.

Only flags and HTTP are used. To know that a round has settled, the player has a heartbeat: a group that is flushed as
often as all others, and notifies at every flush. A machine that is busy delays the heartbeat with the rest.
"""

import datetime as dt
import json
import os
import time
from collections import defaultdict
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from pathlib import Path
from typing import Any, Final

from tests.e2e.api import call, matcher, silence
from tests.support.recording_server import Neighbourhood, RecordingServer, Reply
from tests.support.reference import OurAlertmanager, ReferenceAlertmanager
from tests.support.scenario_model import GENERATOR_URL, Attempt
from tests.support.scenarios import (
    Change,
    Expire,
    Matcher,
    Matchers,
    Outage,
    Post,
    Reload,
    Scenario,
    Silence,
    Step,
)
from tests.support.waiting import wait_until

Record = dict[str, list[list[Attempt]]]
"""For each scenario, the attempts that followed each of its steps."""

_QUIET_BEATS: Final = 4
"""Between the first and the last of so many, every group has begun and ended a flush, with an interval to spare."""
_PATIENT_BEATS: Final = 24
"""How long an attempt that the model predicts is waited for. That is several times the pause before a retry."""
_MOMENT_S: Final = 0.25
_AT_ONCE: Final = 16
"""Requests for silences. amfast confirms each when it is on disk, and writes those together that come together."""
_COLLECTING: Final = ("--alerts.gc-interval=150ms",)
"""For amfast when the partner is 0.25. A reload puts resolved alerts into their groups again, and 0.25 drops them,
because its reloads are muted. With this flag amfast has none. 0.25 itself may hang if it collects during a reload."""
_HEARTBEAT: Final = {"labels": {"alertname": "Heartbeat"}}


class _Receivers(RecordingServer):
    """All webhooks of a node."""

    def __init__(self) -> None:
        super().__init__()
        self.quiet_beats = 0
        """Heartbeats since the last attempt that was recorded."""
        self.outages: dict[str, str | None] = {}
        self.first_status: dict[str, int] = {}
        self.attempts: dict[str, list[Attempt]] = defaultdict(list)

    def reply(self, event: dict[str, Any], body: str) -> Reply:
        self.seen.clear()
        path = event["request"].removeprefix("POST ")
        if path == "/heartbeat":
            self.quiet_beats += 1
            return 200, {"Connection": "close"}, ""  # so that no notification has a shorter way than others
        name = path[1:].partition("-")[0]
        if path == self.outages.get(name):
            return 400, {}, ""  # which is not recorded, as the number of flushes decides how often it comes
        self.quiet_beats = 0
        attempts = self.attempts[name]
        status = 200 if any(one[:2] == (path, body) for one in attempts) else self.first_status[name]
        attempts.append(Attempt(path, body, status))
        return status, {}, ""


def play_on_go(folder: Path, scenarios: Sequence[Scenario], predicted: Record, *, is_old: bool) -> Record:
    """With one thread, a flush seldom runs at the same time as a request, and the heartbeat cannot overtake it."""
    folder.mkdir(parents=True)
    with ExitStack() as stack:
        receivers = _listening(stack)
        environment = {**os.environ, "GOMAXPROCS": "1"}
        node = stack.enter_context(
            closing(ReferenceAlertmanager(folder, _config(receivers, []), environment))
        )
        return _Player(node, receivers, mutes_reloads=is_old).play(scenarios, predicted)


def play_on_amfast(folder: Path, scenarios: Sequence[Scenario], predicted: Record, *, is_old: bool) -> Record:
    """The node is started twice, because one that finds no file of alerts behaves otherwise for two minutes.

    Such a node would hold back the scenarios' alerts that a rule could inhibit, because they began long ago.
    """
    folder.mkdir(parents=True)
    with ExitStack() as stack:
        receivers = _listening(stack)
        config, flags = _config(receivers, []), _COLLECTING if is_old else ()
        with closing(OurAlertmanager(folder, config)) as first:
            first.post_alerts([_HEARTBEAT])
        node = stack.enter_context(closing(OurAlertmanager(folder, config, more=flags)))
        return _Player(node, receivers, mutes_reloads=False).play(scenarios, predicted)


def _listening(stack: ExitStack) -> _Receivers:
    receivers = _Receivers()
    stack.callback(Neighbourhood([receivers]).close)
    return receivers


class _Player:
    def __init__(self, node: ReferenceAlertmanager, receivers: _Receivers, *, mutes_reloads: bool) -> None:
        self._node, self._receivers, self._mutes_reloads = node, receivers, mutes_reloads
        self._silence_ids: dict[tuple[str, int], str] = {}
        self._planned_ends: dict[tuple[str, str], str] = {}
        self._moments_s = [0.0]

    def play(self, scenarios: Sequence[Scenario], predicted: Record) -> Record:
        record: Record = {scenario.name: [] for scenario in scenarios}
        self._node.post_alerts([_HEARTBEAT])
        for number in range(len(scenarios[0].steps)):
            self._take({scenario.name: scenario.steps[number] for scenario in scenarios})
            self._settle({name: len(rounds[number]) for name, rounds in predicted.items()})
            attempts, self._receivers.attempts = self._receivers.attempts, defaultdict(list)
            for name, rounds in record.items():
                rounds.append([self._with_planned_ends(name, one) for one in attempts[name]])
        return record

    def _settle(self, counts: dict[str, int]) -> None:
        receivers = self._receivers
        wait_until(lambda: time.time() > max(self._moments_s))
        receivers.quiet_beats = 0

        def is_settled() -> bool:
            return receivers.quiet_beats >= _PATIENT_BEATS or (
                receivers.quiet_beats >= _QUIET_BEATS
                and all(len(receivers.attempts.get(name, ())) >= count for name, count in counts.items())
            )

        wait_until(is_settled, "the node does not stop notifying, or its heartbeat has stopped")

    def _take(self, steps: dict[str, Step]) -> None:
        self._receivers.first_status = {name: step.first_status for name, step in steps.items()}
        changes = {name: step.change for name, step in steps.items()}
        with ThreadPoolExecutor(_AT_ONCE) as threads:
            list(threads.map(self._change, changes, changes.values()))
        if alerts := [self._alert(name, one) for name, one in changes.items() if isinstance(one, Post)]:
            self._ok("POST", "alerts", alerts)
        if reloads := [one for one in changes.values() if isinstance(one, Reload)]:
            self._reload(reloads)

    def _change(self, name: str, change: Change) -> None:
        """Make a change that needs a request of its own, or none."""
        match change:
            case Silence():
                self._silence_ids[name, change.number] = self._silence(change.matchers, change.is_pending)
            case Expire():
                self._expire(self._silence_ids[name, change.number], change.times_out)
            case Outage():
                self._receivers.outages[name] = change.path

    def _ok(self, method: str, path: str, body: object = None) -> Any:
        status, text = call(method, f"{self._node.url}/api/v2/{path}", body)
        assert status == 200, f"{method} {path} {body}: {status} {text}"
        return json.loads(text or "null")

    def _in_a_moment(self) -> str:
        """A time for which the round waits. Its last digit is no zero, so that a node writes it as it is."""
        moment = dt.datetime.now(dt.UTC) + dt.timedelta(seconds=_MOMENT_S)
        self._moments_s.append(moment.timestamp() + 0.001)
        return moment.strftime("%Y-%m-%dT%H:%M:%S.%f")[:-4] + "1Z"

    def _alert(self, name: str, post: Post) -> dict[str, Any]:
        ends_at = post.ends_at
        if post.times_out:
            ends_at = self._in_a_moment()
            self._planned_ends[name, ends_at] = post.ends_at
        return {
            "labels": post.labels,
            "annotations": post.annotations,
            "startsAt": post.starts_at,
            "generatorURL": GENERATOR_URL,
            **({"endsAt": ends_at} if ends_at else {}),
        }

    def _with_planned_ends(self, name: str, attempt: Attempt) -> Attempt:
        """The nodes do not keep in step, so each was given another time for an alert that times out."""
        body = attempt.body
        for (its_name, given), planned in self._planned_ends.items():
            if its_name == name:
                body = body.replace(given, planned)
        return attempt._replace(body=body)

    def _silence(self, matchers: Matchers, is_pending: bool = False) -> str:
        body = silence(
            *(
                matcher(name, value, is_regex="~" in how, is_equal="!" not in how)
                for name, how, value in matchers
            )
        )
        if is_pending:
            body["startsAt"] = self._in_a_moment()
        return self._ok("POST", "silences", body)["silenceID"]

    def _expire(self, silence_id: str, times_out: bool = False) -> None:
        if times_out:
            body = self._ok("GET", f"silence/{silence_id}") | {"endsAt": self._in_a_moment()}
            status, text = call("POST", f"{self._node.url}/api/v2/silences", body)
            if status == 200:
                return
            is_too_late = dt.datetime.now(dt.UTC) > dt.datetime.fromisoformat(body["endsAt"])
            assert is_too_late, text
        self._ok("DELETE", f"silence/{silence_id}")

    def _reload(self, reloads: list[Reload]) -> None:
        config = _config(self._receivers, reloads)
        if not self._mutes_reloads:
            self._node.reload(config)
            return
        # Alertmanager 0.25 flushes while it still fills its groups and its inhibitor, and notifies what it has by then.
        silence_id = self._silence((Matcher("scenario", "=~", ".+"),))
        self._node.reload(config)
        self._settle({})
        self._expire(silence_id)


def _config(receivers: _Receivers, reloads: list[Reload]) -> str:
    url = f"http://127.0.0.1:{receivers.port}"
    routes = [route for reload in reloads for route in reload.routes]
    config = {
        "global": {"resolve_timeout": "1h"},
        "route": {
            "receiver": "nobody",
            "group_wait": "10ms",
            "group_interval": "250ms",
            "routes": [
                {"receiver": "heartbeat", "matchers": ["alertname=Heartbeat"], "repeat_interval": "1ms"},
                *(
                    {
                        "receiver": route.receiver,
                        "matchers": list(map(repr, route.matchers)),
                        "group_by": route.group_by,
                        "mute_time_intervals": ["always"] if route.is_muted else [],
                        "continue": True,
                    }
                    for route in routes
                ),
            ],
        },
        "receivers": [
            {"name": "nobody"},
            {"name": "heartbeat", "webhook_configs": [{"url": f"{url}/heartbeat"}]},
            *(
                {
                    "name": route.receiver,
                    "webhook_configs": [
                        {"url": url + path, **webhook._asdict()}
                        for path, webhook in zip(route.paths(), route.webhooks, strict=True)
                    ],
                }
                for route in routes
            ),
        ],
        "inhibit_rules": [
            {
                "source_matchers": list(map(repr, rule.source)),
                "target_matchers": list(map(repr, rule.target)),
                "equal": rule.equal,
            }
            for reload in reloads
            for rule in reload.rules
        ],
        "time_intervals": [{"name": "always", "time_intervals": [{"years": ["2000:2999"]}]}],
    }
    return json.dumps(config, ensure_ascii=False)
