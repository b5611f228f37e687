"""Records the events of a node that gets alerts and silences.

``python -m tests.support.events PROGRAM`` renews ``tests/vectors/events.json``, recorded with version 0.35.1.
``events_unnamed.json`` has the schema of outputs without a name. It is from 0.34, the last version that accepts them.
"""

import json
import re
import sys
import tempfile
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

from tests.support.reference import ReferenceAlertmanager
from tests.support.sink import Sink
from tests.support.waiting import eventually

FACTS = Path(__file__).parents[1] / "vectors" / "events.json"
UNNAMED_FACTS = FACTS.with_name("events_unnamed.json")
_ZERO = "0001-01-01T00:00:00Z"

_CONFIG = """
route:
  receiver: r
  group_by: [severity, alertname]
  group_wait: 400ms
  group_interval: 1s
  repeat_interval: 1h
  routes:
  - {receiver: nobody, matchers: [alone="yes"]}
  - {receiver: r, group_by: [alertname], matchers: ['alertname=~"A.*"', 'other!="x"']}
inhibit_rules:
- name: rule
  source_matchers: [severity="critical"]
  target_matchers: ['severity=~"warn.*"']
  equal: [zone, alertname]
receivers:
- name: r
  webhook_configs:
  - {url: 'URL/tell'}
  - {url: 'URL/tell', send_resolved: false}
- name: nobody
event_recorder:
  file_outputs: [{name: the archive, path: events.jsonl}]
  stdout_outputs: [{name: the archive}]
  webhook_outputs:
  - {name: 'é/1', url: 'URL/one?token=secret'}
  - {name: many, url: 'URL/many', batch: true, batch_flush_interval: 300ms}
"""

Event = dict[str, Any]


class Recorded:
    """All that a node recorded: in its file, and by the paths of its webhooks."""

    def __init__(self, file: list[Event], posts: list[tuple[str, Event | list[Event]]]) -> None:
        self.file = file
        self.posts = posts


def events_of(program: type[ReferenceAlertmanager], folder: Path, *, is_named: bool = True) -> Recorded:
    """The events of a node through a day of alerts, from its start to its end."""
    sink = Sink()
    file = folder / "events.jsonl"

    def lines() -> list[Event]:
        return [json.loads(line) for line in file.read_text().rpartition("\n")[0].split("\n")]

    def wait_for(done: Callable[[list[Event]], bool]) -> None:
        def is_done() -> bool:
            assert done(events := lines()), [next(iter(event["data"])) for event in events]
            return True

        eventually(is_done, "the events are recorded")

    try:
        config = _CONFIG.replace("URL", sink.url("/hook"))
        if not is_named:
            config = re.sub(r"(?<=\{)name: [^,}]*(, )?", "", config)
        alertmanager = program(folder, config, more=["--enable-feature=event-recorder"])
        try:
            _day(alertmanager, config, wait_for)
            if is_named:
                _replace_an_alert(alertmanager, wait_for)
        finally:
            alertmanager.close()
        posts = [(path.removeprefix("/hook"), json.loads(body)) for path, body in sink.posts(1)]
        return Recorded(lines(), [(path, body) for path, body in posts if path != "/tell"])
    finally:
        sink.close()


def _day(
    node: ReferenceAlertmanager, config: str, wait_for: Callable[[Callable[[list[Event]], bool]], None]
) -> None:
    silence: dict[str, Any] = {
        "matchers": [
            {"name": "quiet", "value": "y|es", "isRegex": True, "isEqual": True},
            {"name": "a b", "value": 'x"\\', "isRegex": False, "isEqual": False},
        ],
        "startsAt": _in(-5),
        "endsAt": _in(3600),
        "createdBy": "me",
        "comment": "first <b>",
    }
    silence["id"] = node.post_silence(silence)
    # The node has moved the start to its present, and a change with another start would make a new silence.
    silence["startsAt"] = node.silence(silence["id"])["startsAt"]
    node.post_silence({**silence, "comment": "second"})
    node.post_silence({**silence, "comment": "third", "matchers": silence["matchers"][:1]})
    critical, warning, quiet, plain, alone = alerts = [
        {
            "labels": {"alertname": "A", "severity": "critical"},
            "annotations": {"text": "tabs\tand \u20ac\u2028 <b>"},
        },
        {"labels": {"alertname": "A", "severity": "warning"}},
        {"labels": {"alertname": "A", "quiet": "es"}, "generatorURL": "http://p/graph"},
        {"labels": {"alertname": "A", "severity": "none"}, "startsAt": _in(0)},
        {"labels": {"alone": "yes", "é": "ü"}},
    ]
    node.post_alerts(alerts)
    node.alerts()
    wait_for(lambda events: len(_of_kind(events, "notification")) == 2)
    node.post_alerts(
        [critical, {**plain, "endsAt": _in(0)}, {**alone, "startsAt": _in(-5), "endsAt": _in(0)}]
    )
    wait_for(
        lambda events: (
            len(_of_kind(events, "alertResolved")) >= 2 and len(_of_kind(events, "notification")) == 3
        )
    )
    for one in (critical, warning, quiet):
        node.post_alerts([{**one, "startsAt": _in(-5), "endsAt": _in(0)}])
    wait_for(
        lambda events: (
            len(_of_kind(events, "alertResolved")) >= 5 and len(_of_kind(events, "notification")) == 4
        )
    )
    node.post_alerts([{"labels": {"alertname": "Other", "severity": "s"}}])
    wait_for(lambda events: len(_of_kind(events, "notification")) == 6)
    node.reload(config)
    wait_for(
        lambda events: len([one for one in _of_kind(events, "alertGrouped") if "Other" in str(one)]) == 2
    )


def _replace_an_alert(
    node: ReferenceAlertmanager, wait_for: Callable[[Callable[[list[Event]], bool]], None]
) -> None:
    """One flush has a firing, a resolved and several muted alerts, also for the webhook without ``send_resolved``."""
    labels = {"alertname": "A2", "severity": "warning"}
    matchers = [{"name": "host", "value": "[a-c]", "isRegex": True, "isEqual": True}]
    silence = {"matchers": matchers, "startsAt": _in(-5), "endsAt": _in(3600), "createdBy": "me"}
    node.post_silence(silence | {"comment": "hosts", "annotations": {"ticket": "7"}})
    source = {"labels": labels | {"severity": "critical", "zone": "z"}}
    muted = [{"labels": labels | {"host": host, "zone": "z" if host == "x" else "y"}} for host in "abcx"]
    first, second = ({"labels": labels | {"host": host}} for host in "mn")
    node.post_alerts([source, first, *muted])
    wait_for(lambda events: len(_of_kind(events, "notification")) == 8)
    node.post_alerts([first | {"startsAt": _in(-5), "endsAt": _in(0)}, second])
    wait_for(
        lambda events: (
            len(_of_kind(events, "notification")) == 10 and "A2" in str(_of_kind(events, "alertResolved"))
        )
    )


def _in(seconds: float) -> str:
    return (datetime.now(UTC) + timedelta(seconds=seconds)).isoformat().replace("+00:00", "Z")


def _of_kind(events: list[Event], kind: str) -> list[Any]:
    return [event["data"][kind] for event in events if kind in event["data"]]


def comparable(event: Event) -> Event:
    """An event without what differs from run to run."""
    return _plain(event, "")  # type: ignore[no-any-return]


def _plain(value: Any, key: str) -> Any:
    if key == "alertmanagerStartupEvent":
        return {}  # a version, which a program built by hand does not have
    if key == "notification" and "fingerprint" in value["alerts"][0] and (muted := value.get("mutedAlerts")):
        # The muted alerts come last. Alertmanager has the inhibited ones before the silenced ones.
        passed, rest = value["alerts"][: -len(muted)], value["alerts"][-len(muted) :]
        value = value | {"alerts": passed + sorted(rest, key=lambda alert: alert["fingerprint"])}
    if isinstance(value, dict):
        return {name: _plain(one, name) for name, one in value.items()}
    if isinstance(value, list):
        items = [_plain(one, key) for one in value]
        return sorted(items, key=str) if key == "mutedAlerts" else items
    if key in ("@timestamp", "startsAt", "endsAt", "updatedAt") and value != _ZERO:
        return "T"
    if key in ("instance", "id", "groupUuid"):
        return key.upper()
    return value


def distinct(events: list[Event]) -> list[Event]:
    """The comparable events, each once, in an order of their texts: some come with every flush."""
    texts = {json.dumps(comparable(event), sort_keys=True) for event in events}
    return [json.loads(text) for text in sorted(texts)]


def main(path: str) -> None:
    """Record what a program does."""

    class Program(ReferenceAlertmanager):
        def command(self) -> list[str]:
            return [path]

    with tempfile.TemporaryDirectory() as folder:
        recorded = events_of(Program, Path(folder))
    FACTS.write_text(json.dumps(distinct(recorded.file), indent=1, sort_keys=True, ensure_ascii=False) + "\n")


if __name__ == "__main__":
    main(sys.argv[1])
