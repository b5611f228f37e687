"""Replays: compared with the notifications of whole nodes, and what they report about another configuration."""

import json
import random
import time
from pathlib import Path

import pytest

from amfast._ext.alerts.fingerprint import alert_hash, label_fingerprint
from amfast.config.load import loads
from amfast.dispatch.group_timer import GroupTimer
from amfast.model.errors import AmfastError
from amfast.model.timestamp import NS
from amfast.programs.replay.compare import Difference, compare
from amfast.programs.replay.node import RecordedNotification, replay
from amfast.programs.replay.past import AlertChange, Past
from amfast.programs.replay.sources import of_file, of_node
from amfast.programs.tool.__main__ import main
from amfast.web.ports import AlertFilter
from tests.support.alert_side import post
from tests.support.alerts import alert
from tests.support.histories import CONFIG, Entry, NodeWithHistory, People, run_node
from tests.support.history_entries import HOUR_S, silence
from tests.support.virtual import START_NS

BEGIN_NS = 1_790_000_000 * NS
OTHER = (
    CONFIG.replace("group_wait: 30s", "group_wait: 100s")
    .replace("repeat_interval: 4h", "repeat_interval: 1h")
    .replace('matchers: [team="night"], mute_time_intervals: [always]', 'matchers: [severity="info"]')
)
SEVERITIES = ("critical", "warning", "info")


Notified = tuple[str, tuple[str, ...], tuple[str, ...], float]
"""The receiver, the fingerprints of the firing and the resolved alerts, and the seconds since the start."""


async def live(node: NodeWithHistory, seed: int) -> None:
    """Some hours with alerts that come and go."""
    draw = random.Random(seed)
    firing: dict[tuple[str, str, str], tuple[float, int]] = {}
    """For each alert, since when it fires, and up to which minute."""
    for minute in range(300):
        now_s = node.clock.elapsed_s
        if minute == 100:
            silence(node, "instance", "1")
        firing = {key: span for key, span in firing.items() if span[1] > minute}
        for name in ("Disk", "HostDown"):
            for instance in ("1", "2", "3"):
                if draw.random() < 0.02:
                    key = name, instance, draw.choice(SEVERITIES)
                    firing.setdefault(key, (now_s, minute + draw.choice((1, 7, 40, 200))))
        for (name, instance, severity), (since_s, _) in firing.items():
            one = alert(starts=since_s, ends=now_s + 61, alertname=name, instance=instance, severity=severity)
            post(node.app.store, one)
        await node.clock.sleep(60)


def took(people: People) -> list[Notified]:
    """The notifications that the node has posted."""
    found = []
    for (url, body), at_s in zip(people.notifications, people.notified_at_s, strict=True):
        by_status = [
            tuple(sorted(one["fingerprint"] for one in body["alerts"] if one["status"] == status))
            for status in ("firing", "resolved")
        ]
        found.append((url.split("/")[2], by_status[0], by_status[1], at_s))
    return sorted(found)


def would_take(config: str, past: Past) -> list[Notified]:
    """The notifications that a replay yields."""
    names = {alert_hash(one.labels): f"{label_fingerprint(one.labels):016x}" for one in past.changes}
    return sorted(
        (
            one.whom.partition("/")[0],
            tuple(sorted(names[its_hash] for its_hash in one.firing)),
            tuple(sorted(names[its_hash] for its_hash in one.resolved)),
            (one.at_ns - past.begin_ns) / NS,
        )
        for one in replay(loads(config, "new"), past)
    )


@pytest.mark.parametrize(("seed", "config"), [(1, CONFIG), (2, OTHER)], ids=["this", "other"])
def test_a_replay_yields_the_notifications_of_a_node_with_that_configuration(
    seed: int, config: str, tmp_path: Path
) -> None:
    entries: list[Entry] = []
    notifications: list[Notified] = []

    async def main(node: NodeWithHistory) -> None:
        await live(node, seed)
        notifications.extend(took(node.people))
        entries.extend(await node.entries("limit=1000&alerts=1000"))

    run_node(main, tmp_path, config=config)
    past = of_node(entries, None, (), START_NS, START_NS + 300 * 60 * NS)
    replayed = would_take(config, past)
    assert len(notifications) > 20
    assert [one[:3] for one in replayed] == [one[:3] for one in notifications]
    assert max(abs(one[3] - other[3]) for one, other in zip(replayed, notifications, strict=True)) < 2


def day(seed: int, alerts: int = 120) -> Past:
    """Alerts of a day, a silence among them."""
    draw = random.Random(seed)
    changes = []
    for number in range(alerts):
        labels = {
            "alertname": f"A{draw.randrange(12)}",
            "instance": f"{number}",
            "severity": draw.choice(SEVERITIES),
            "team": draw.choice(("day", "night")),
        }
        at_ns = BEGIN_NS + int(draw.random() * 86400) * NS
        ends_ns = at_ns + int(draw.lognormvariate(8, 1.5)) * NS
        changes.append(AlertChange(at_ns, labels, at_ns))
        if ends_ns < BEGIN_NS + 86400 * NS:
            changes.append(AlertChange(ends_ns, labels, at_ns, ends_ns))
    return Past(BEGIN_NS, BEGIN_NS + 86400 * NS, sorted(changes, key=lambda change: change.at_ns))


NIGHTS = CONFIG.replace("start_time: '00:00', end_time: '24:00'", "start_time: '02:00', end_time: '05:30'")


def test_flushes_that_are_skipped_would_have_notified_nothing(monkeypatch: pytest.MonkeyPatch) -> None:
    config, past = loads(NIGHTS, "new"), day(0)
    few = replay(config, past)
    monkeypatch.setattr(GroupTimer, "skip_until", lambda *_: None)
    every = replay(config, past)
    assert sorted(one._replace(at_ns=one.at_ns // (2 * NS)) for one in few) == sorted(
        one._replace(at_ns=one.at_ns // (2 * NS)) for one in every
    )


# What is different


def differences(before: str, after: str, *changes: AlertChange) -> dict[str, Difference]:
    past = Past(BEGIN_NS, BEGIN_NS + 3 * HOUR_S * NS, changes)
    return {one.whom: one for one in compare(loads(before, "x"), loads(after, "x"), past)}


def fires(after_s: int, **labels: str) -> AlertChange:
    return AlertChange(BEGIN_NS + after_s * NS, labels, BEGIN_NS + after_s * NS)


def test_receivers_that_are_notified_more_less_or_later_are_named() -> None:
    after = CONFIG.replace("group_wait: 30s", "group_wait: 2m").replace('team="night"', 'alertname="Disk"')
    after = after.replace(", mute_time_intervals: [always]", "")
    found = differences(CONFIG, after, fires(60, alertname="Disk"), fires(90, alertname="HostDown"))
    assert {whom: (one.notifications, sorted(one.cases or ())) for whom, one in found.items()} == {
        "team/webhook[0]": ((2, 1), ["later", "less"]),
        "night/webhook[0]": ((0, 1), ["more"]),
    }
    (later,) = found["team/webhook[0]"].cases["later"]
    assert later.before_ns is not None
    assert later.after_ns is not None
    assert (later.after_ns - later.before_ns) / NS == 90


def test_the_same_configuration_changes_nothing() -> None:
    found = differences(CONFIG, CONFIG, fires(60, alertname="Disk"))
    assert [one.has_changes for one in found.values()] == [False]


# Where the past comes from


def test_an_alert_that_fired_before_is_there_from_the_beginning() -> None:
    ended = {"labels": {"a": "1"}, "endsAt": "2026-12-18T10:00:00Z"}
    entries = [{"event": "ended", "at": "2026-12-18T10:00:01Z", "alerts": [ended]}]
    still = {"labels": {"a": "2"}, "startsAt": "2026-12-18T08:00:00Z"}
    begin_ns = RecordedNotification(1_797_584_400 * NS, "", "", (), ()).at_ns
    past = of_node(entries, [still], [], begin_ns, begin_ns + 7200 * NS)
    assert [(one.at_ns == begin_ns, one.labels["a"], one.ends_ns is None) for one in past.changes] == [
        (True, "1", True),
        (True, "2", True),
        (False, "1", False),
    ]


def recorded(minute: int, ends: str, *, resolved: bool = False) -> str:
    alert = {
        "labels": {"labels": [{"key": "a", "value": "1"}]},
        "startsAt": "2026-12-18T09:00:00Z",
        "endsAt": ends,
        **({"resolved": True} if resolved else {}),
    }
    event = {
        "@timestamp": f"2026-12-18T09:{minute:02}:00Z",
        "data": {"alertGrouped": {"alert": {"details": alert}}},
    }
    return json.dumps(event)


def test_recorded_events_are_read_and_an_alert_without_a_recorded_resolution_times_out() -> None:
    lines = [
        recorded(1, "2026-12-18T09:05:00Z"),
        recorded(2, "2026-12-18T09:06:00Z"),
        recorded(20, "2026-12-18T09:24:00Z"),
        recorded(21, "2026-12-18T09:21:00Z", resolved=True),
    ]
    past = of_file("\n".join(lines).encode())
    minutes = [((one.at_ns // NS % 3600) // 60, one.ends_ns is None) for one in past.changes]
    assert minutes == [(1, True), (6, False), (20, True), (21, False)]


@pytest.mark.parametrize("text", ["", "{}", "[1]", '{"entries":[]}', '{"entries":[{}]}', "\x00", "[" * 9999])
def test_what_is_no_history_is_refused_in_one_line(text: str) -> None:
    with pytest.raises(AmfastError) as error:
        of_file(text.encode())
    assert "\n" not in str(error.value)


def test_the_tool_says_what_changes_and_so_does_its_status(
    tmp_path: Path, capsysbinary: pytest.CaptureFixture[bytes], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("TZ", "UTC")
    time.tzset()
    new = CONFIG.replace("group_wait: 30s", "group_wait: 90s").replace('team="night"', 'a="1"')
    for name, text in (
        ("old.yml", CONFIG),
        ("new.yml", new),
        ("events", recorded(1, "2026-12-18T09:30:00Z")),
    ):
        (tmp_path / name).write_text(text)
    with (tmp_path / "events").open("a") as events:
        events.write("\n" + recorded(1, "2026-12-18T09:30:00Z").replace('"1"', '"2"'))
        events.write("\n" + recorded(25, "2026-12-18T09:50:00Z").replace('"1"', '"2"'))
    files = [f"--config.file={tmp_path / 'new.yml'}", f"--events={tmp_path / 'events'}"]
    assert main(["replay", *files, f"--present={tmp_path / 'new.yml'}"]) == 0
    assert b"Nothing changes for" in capsysbinary.readouterr().out
    assert main(["replay", *files, f"--present={tmp_path / 'old.yml'}", "--receivers=team"]) == 2
    assert capsysbinary.readouterr().out.decode() == (
        "2 alerts fired between 2026-12-18 09:01:00 and 2026-12-18 09:25:00.\n"
        "\n"
        "team/webhook[0]: 1 notification, 1 with this file\n"
        "  1 alert would no longer be notified\n"
        "    1 without a name, at 2026-12-18 09:01:00  a=1\n"
        "  1 alert would be notified later, by 1m30s\n"
        "    1 without a name, at 2026-12-18 09:01:00  a=2\n"
    )
    assert main(["replay", *files, f"--present={tmp_path / 'old.yml'}", "--json"]) == 2
    report = json.loads(capsysbinary.readouterr().out)
    assert [one["name"] for one in report["receivers"]] == ["team"]


@pytest.mark.parametrize("more_ns", [0, 1, 499, 999, 123_456_789])
def test_a_resolution_at_any_nanosecond_is_notified(more_ns: int) -> None:
    ends_ns = BEGIN_NS + 600 * NS + more_ns
    begins = fires(60, alertname="Disk")
    changes = (begins, AlertChange(ends_ns, begins.labels, begins.starts_ns, ends_ns))
    notifications = replay(loads(CONFIG, "x"), Past(BEGIN_NS, BEGIN_NS + 9 * HOUR_S * NS, changes))
    assert [(len(one.firing), len(one.resolved)) for one in notifications] == [(1, 0), (0, 1)]


def test_a_replay_takes_an_acknowledgement_from_the_history_for_one(tmp_path: Path) -> None:
    entries: list[Entry] = []
    notifications: list[Notified] = []

    async def main(node: NodeWithHistory) -> None:
        post(
            node.app.store, alert(starts=0, ends=HOUR_S, alertname="Disk", instance="1", severity="critical")
        )
        await node.clock.sleep(200)
        await node.app.on_call.acknowledge(AlertFilter(), "ada", "", 600 * NS)
        await node.clock.sleep(1200)
        notifications.extend(took(node.people))
        entries.extend(await node.entries("limit=1000&alerts=1000"))

    run_node(main, tmp_path)
    replayed = would_take(CONFIG, of_node(entries, None, (), START_NS, START_NS + 1400 * NS))
    assert any(at_s > 800 for *_, at_s in notifications), "the alert pages again at the deadline"
    assert [one[:3] for one in replayed] == [one[:3] for one in notifications]


def test_the_days_after_a_replay_have_no_flushes_for_a_page_that_stays_inhibited(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    text = """
    route: {receiver: pager, group_by: [alertname], routes: [{continue: true}, {receiver: lead}]}
    receivers:
    - {name: pager, webhook_configs: [{url: 'http://a/'}]}
    - {name: lead, webhook_configs: [{url: 'http://b/'}]}
    inhibit_rules: [{source_matchers: [alertname=Rack], target_matchers: [alertname=Host]}]
    """
    config, ticks, tick = loads(text, "x", extra="receivers: {lead: {min_age: 1m}}"), [], GroupTimer.tick
    monkeypatch.setattr(GroupTimer, "tick", lambda timer: (ticks.append(timer), tick(timer)))
    changes = fires(1, alertname="Rack"), fires(2, alertname="Host")
    compare(config, config, Past(BEGIN_NS, BEGIN_NS + 60 * NS, changes))
    assert 0 < len(ticks) < 500
