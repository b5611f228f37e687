"""``remind_before`` raises SilenceEndsSoon for a silence that ends while it covers firing alerts."""

import pytest

from amfast.mute.silences import Silences
from amfast.read_side.queries.alert_queries import AlertQueries
from tests.support.nodes import Nodes
from tests.unit.oncall.silence_settings import DOWN, EXTRA, reminders

CONFIG = """
route:
  receiver: nobody
  group_wait: 10s
  group_interval: 1m
  routes: [{receiver: page, matchers: [alertname=SilenceEndsSoon]}]
receivers: [{name: nobody}, {name: page, webhook_configs: [{url: "http://page/"}]}]
"""


def got(nodes: Nodes) -> list[tuple[int, int]]:
    return [(len(one.firing), len(one.resolved)) for one in nodes.notified]


@pytest.mark.parametrize(("count", "matcher"), [(3, "host=a"), (1, 'alertname=~".+"'), (1, 'team!="x"')])
def test_a_silence_is_reminded_of_once_and_does_not_mute_its_reminder(count, matcher):
    with Nodes(CONFIG, count, extra=EXTRA) as nodes:
        nodes.post(DOWN)
        silence_id = nodes.silence(matcher, for_s=500)
        nodes.until(229)
        assert reminders(nodes) == []
        nodes.until(245)
        assert got(nodes) == [(1, 0)]
        (alert,) = reminders(nodes)
        assert alert["status"]["state"] == "active"
        assert alert["labels"] == {
            "alertname": "SilenceEndsSoon",
            "created_by": "ops@example.org",
            "silence_id": silence_id,
        }
        assert alert["annotations"]["summary"] == "A silence by ops@example.org ends at 2027-01-15T08:08:50Z"
        assert alert["generatorURL"].endswith(f"/#/silences/{silence_id}")
        assert alert["annotations"]["description"].endswith(alert["generatorURL"])
        nodes.until(650)
        assert got(nodes) == [(1, 0), (0, 1)]


@pytest.mark.parametrize("event", ["extended", "expired", "alert resolved", "key removed", "over while down"])
def test_the_reminder_is_resolved_when_its_reason_is_gone(event):
    with Nodes(CONFIG, extra=EXTRA) as nodes:
        nodes.post(DOWN)
        silence_id = nodes.silence('alertname=~".+"', for_s=290)
        nodes.until(100)
        if event == "extended":
            _, silence = nodes.request("GET", f"/silence/{silence_id}")
            assert nodes.request("POST", "/silences", silence | {"endsAt": "2027-01-16T00:00:00Z"})[0] == 200
        elif event == "expired":
            nodes.expire(silence_id)
        elif event == "alert resolved":
            nodes.post(DOWN, ends_in_s=0)
        elif event == "key removed":
            nodes.extra = ""
            nodes.reload()
        else:
            nodes.loop.at(nodes.loop.now_us, nodes.nodes[0].stop, lambda: None)
            nodes.until(400)
            nodes.loop.at(nodes.loop.now_us, nodes.nodes[0].start)
        nodes.pass_s(80)
        assert got(nodes) == [(1, 0), (0, 1)]


def test_a_restart_does_not_remind_again():
    with Nodes(CONFIG, extra="silences: {remind_before: 1h}") as nodes:
        nodes.post(DOWN)
        nodes.silence("host=a", for_s=3000)
        nodes.until(100)
        nodes.restart(0)
        for _ in range(10):
            nodes.post(DOWN)
            nodes.pass_s(60)
        assert got(nodes) == [(1, 0)]


def test_another_silence_can_mute_reminders_and_gets_none_for_that():
    with Nodes(CONFIG, extra=EXTRA) as nodes:
        nodes.post(DOWN)
        nodes.silence("alertname=SilenceEndsSoon", for_s=250)
        nodes.silence("host=a", for_s=250)
        nodes.until(200)
        assert [one["status"]["state"] for one in reminders(nodes)] == ["suppressed"]
        assert got(nodes) == []


def test_acknowledgements_windows_and_silences_that_cover_nothing_or_have_not_begun_get_none():
    with Nodes(CONFIG, extra=EXTRA) as nodes:
        nodes.post(DOWN)
        nodes.silence("host=b", for_s=200)
        nodes.silence("host=a", from_s=200, for_s=50)
        wish = {"createdBy": "ada", "atMost": "3m"}
        assert nodes.request("POST", "/acknowledgements?filter=host%3Da", wish)[0] == 200
        window = {
            "matchers": [{"name": "host", "value": "a", "isRegex": False}],
            "createdBy": "ada",
            "comment": "daily",
            "annotations": {"amfast_repeat": "daily 08:01-08:04 UTC", "amfast_until": "2027-02-01"},
        }
        assert nodes.request("POST", "/silences", window)[0] == 200
        nodes.until(200)
        assert reminders(nodes) == []
        nodes.until(240)
        assert len(reminders(nodes)) == 1, "the pending silence has begun"


def test_silences_and_alerts_are_not_looked_at_while_nothing_changes(monkeypatch):
    calls = []
    with Nodes(CONFIG, extra=EXTRA) as nodes:
        nodes.post(DOWN)
        nodes.silence("host=a", for_s=290)
        nodes.silence("host=b", for_s=5000)
        nodes.pass_s(10)
        for owner, name in ((Silences, "ending_within"), (AlertQueries, "counts_by_silence")):
            real = getattr(owner, name)
            monkeypatch.setattr(owner, name, lambda *args, real=real: calls.append(real) or real(*args))
        nodes.pass_s(250)
        assert calls == []
        nodes.pass_s(50)
        assert calls != []
