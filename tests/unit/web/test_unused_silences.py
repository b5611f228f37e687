"""A node names the silences that cover nothing, and says when it may lack their alerts."""

from amfast.model.timestamp import Time, format_ms
from tests.support.nodes import Nodes

CONFIG = "{route: {receiver: page}, receivers: [{name: page, webhook_configs: [{url: 'http://page/'}]}]}"


def test_only_an_ordinary_active_silence_without_a_firing_alert_is_unused() -> None:
    with Nodes(CONFIG) as nodes:
        nodes.post({"job": "firing"}, {"alertname": "Watchdog"})
        nodes.post({"job": "brief"}, ends_in_s=300)
        for matcher in ('job="firing"', 'job=~"fir.*"', 'alertname="Watchdog"'):
            nodes.silence(matcher, for_s=9000)
        brief, idle = (nodes.silence(f'job="{job}"', for_s=9000) for job in ("brief", "idle"))
        nodes.silence('job="planned"', from_s=3600, for_s=60)
        nodes.expire(nodes.silence('job="ended"', for_s=9000))
        until = format_ms(Time(nodes.nodes[0].now_ns() + 10 * 86400 * 10**9))
        recurring = {"annotations": {"amfast_repeat": "daily 00:00-24:00 UTC", "amfast_until": until[:10]}}
        times = {"startsAt": "2020-01-01T00:00:00Z", "endsAt": until}
        for fields in ({"comment": "ACK! by karma"}, recurring):
            matchers = [{"name": "job", "value": "other", "isRegex": False}]
            silence = {"matchers": matchers, "createdBy": "ada", "comment": "c", **times, **fields}
            status, answer = nodes.request("POST", "/silences", silence)
            assert status == 200, answer
        nodes.pass_s(200)
        assert nodes.get("silences/unused") == {"doubts": [], "silenceIDs": [idle]}
        nodes.pass_s(200)
        assert nodes.get("silences/unused") == {"doubts": [], "silenceIDs": [brief, idle]}


def test_a_node_has_doubts_after_its_start_and_while_it_is_cut_off() -> None:
    with Nodes(CONFIG, nodes=2) as nodes:
        silence_id = nodes.silence('job="a"', for_s=9000)
        (doubt,) = nodes.get("silences/unused")["doubts"]
        assert "has just started" in doubt
        nodes.pass_s(200)
        assert nodes.get("silences/unused")["doubts"] == []
        nodes.cut_off(1)
        nodes.post({"job": "a"}, only=1)
        nodes.pass_s(60)
        answer = nodes.get("silences/unused")
        assert answer["silenceIDs"] == [silence_id]
        assert answer["doubts"]
