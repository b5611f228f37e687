"""Compares what each kind of receiver gets with what Alertmanager was recorded to send.

The cases are those of ``tests/support/receivers.py``. Here they pass through a node on virtual time, without a network.
"""

import json
import textwrap
from collections.abc import Mapping
from email import message_from_bytes, policy
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import pytest

from amfast.client.answers import Answer
from amfast.client.credentials import own_headers
from amfast.client.dial_metrics import CALLER
from amfast.config.http import HttpConfig
from amfast.config.receivers.email import EmailConfig
from amfast.model.timestamp import NS
from amfast.receivers.mail.client import Format, Mail
from tests.receivers.alerts import ALERTS
from tests.receivers.email import event_of
from tests.support.alert_restarts import Life, People
from tests.support.aws import environment
from tests.support.receivers import (
    Place,
    Seen,
    cases,
    comparable,
    entry_of,
    filled,
    kinds,
    known,
    module_of,
    unintended,
)
from tests.support.recording_server import TOKEN_PATH
from tests.support.virtual import VirtualClock, run_virtual

ELSEWHERE = ("host", "authorization", "proxy-authorization", "transfer-encoding", "x-amz-date")
"""Headers that the client of HTTP adds, or who signs for AWS."""
WITHIN_S = 15.0


class Outside(People):
    """All servers of a kind's cases, told apart by the port of the server or of the proxy."""

    def __init__(self, clock: VirtualClock, places: Mapping[int, Place]) -> None:
        super().__init__(clock)
        self._places = places
        self.callers: set[str] = set()
        """On whose behalf requests were made."""

    async def request(  # type: ignore[override]
        self,
        method: str,
        url: str,
        *,
        headers: Mapping[str, str],
        body: bytes | None,
        config: HttpConfig,
        **_: object,
    ) -> Answer:
        self.callers.add(CALLER.get())
        parts, proxy = urlsplit(url), config.proxy_url
        place = self._places[(parts if proxy is None else urlsplit(proxy.reveal())).port or 0]
        asked = url if proxy is not None and parts.scheme == "http" else url.partition(parts.netloc)[2] or "/"
        content = (*headers.items(), *own_headers(config, is_foreign=False))
        event: dict[str, Any] = {
            "request": f"{method} {asked}",
            "headers": sorted([name.lower(), place.named(value)] for name, value in content),
        }
        place.seen.append(event)
        status, fields, text = place.reply(event, (body or b"").decode())
        return Answer(status, text.encode(), {name.lower(): value for name, value in fields.items()})


class PostOffice:
    """All mail servers of a kind's cases, told apart by their ports."""

    def __init__(self, places: Mapping[int, Place]) -> None:
        self._places = places

    async def send(self, config: EmailConfig, mail: Mail) -> Mapping[str, Any]:
        assert config.smarthost is not None
        place = self._places[int(config.smarthost.port)]
        message = message_from_bytes(await mail.render(Format()), policy=policy.default)
        place.seen.append(event_of((), message, is_own_html="html:" in place.case.config))
        return {}


def seen(kind: str, folder: Path) -> Seen:
    """What came to each case of a kind, step by step."""
    expected = known(kind)
    (folder / kind).mkdir()
    for name, text in getattr(module_of(kind), "FILES", {}).items():
        (folder / kind / name).write_text(text)
    places = {
        name: Place(case=case, port=10001 + 2 * number, tls_port=10002 + 2 * number)
        for number, (name, case) in enumerate(cases(kind).items())
    }
    settings = getattr(module_of(kind), "GLOBAL", "")
    config = "\n".join(
        (
            "global:\n  resolve_timeout: 5m",
            textwrap.indent(filled(settings, places["global"], folder / kind), "  ") if settings else "",
            "route:",
            "  {receiver: rest, group_by: [alertname, case], group_wait: 0s, group_interval: 1s, repeat_interval: 1h,",
            "  routes: [",
            *(f"    {{receiver: '{kind} {name}', matchers: ['case=\"{kind} {name}\"']}}," for name in places),
            "  ]}",
            "receivers:\n- name: rest",
            *(entry_of(kind, name, place, folder) for name, place in places.items()),
        )
    )

    async def main(clock: VirtualClock) -> dict[str, list[list[dict[str, Any]]]]:
        by_port = {port: place for place in places.values() for port in (place.port, place.tls_port)}
        outside = Outside(clock, by_port)
        life = Life(folder, outside, clock, config)
        life.mail = PostOffice(by_port)
        life.external_url = "http://am.example/base"
        await life.start()
        steps: dict[str, list[list[dict[str, Any]]]] = {name: [] for name in places}
        for number in range(max(len(ALERTS[place.case.alerts]) for place in places.values())):
            taking_part = {name: one for name, one in places.items() if number < len(ALERTS[one.case.alerts])}
            alerts = [
                {**alert, "labels": {**alert["labels"], "case": f"{kind} {name}"}}
                for name, place in taking_part.items()
                for alert in ALERTS[place.case.alerts][number]
            ]
            life.store.post(json.dumps(alerts).encode(), 300 * NS)
            before = {name: sum(map(len, steps[name])) for name in places}
            await clock.sleep(WITHIN_S)
            for name, place in taking_part.items():
                steps[name].append(place.requests()[before[name] :])
        await life.stop()
        assert outside.callers <= {kind}
        return steps

    varying = getattr(module_of(kind), "VARYING", ())
    found = run_virtual(main)
    assert found.keys() == expected.keys()
    return {name: [comparable(step, varying) for step in steps] for name, steps in found.items()}


def messages(steps: list[list[dict[str, Any]]]) -> list[list[dict[str, Any]]]:
    """Return what the integrations send."""
    for event in (event for step in steps for event in step):
        event["headers"] = [one for one in event["headers"] if one.partition(":")[0] not in ELSEWHERE]
        if event["request"] == "a mail":
            event["body"].pop("talk")
    return [[event for event in step if TOKEN_PATH not in event["request"]] for step in steps]


@pytest.mark.parametrize("kind", kinds())
def test_a_receiver_gets_what_alertmanager_sends_it(
    kind: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    for name, value in environment(tmp_path).items():
        monkeypatch.setenv(name, value)
    theirs, ours = known(kind), seen(kind, tmp_path)
    found = {name: unintended(kind, name, messages(ours[name]), messages(theirs[name])) for name in ours}
    # The conversation with a mail server is not compared here, so its intended differences cannot show.
    found = {name: [one for one in lines if not one.startswith("body.talk")] for name, lines in found.items()}
    assert {name: lines for name, lines in found.items() if lines} == {}
