"""The channels that were told of alerts hear who has acknowledged them."""

import json
import math
from collections.abc import Mapping
from typing import Any, NamedTuple
from urllib.parse import parse_qs, urlsplit

import pytest
import yaml

from amfast.client.answers import Answer
from amfast.model.silence import Silence
from amfast.model.timestamp import NS, Time, format_nano
from amfast.oncall.announcements import Announcement, notice_of
from amfast.programs.virtual.loop import START_NS
from tests.support.manual import ROOT, blocks
from tests.support.nodes import Nodes

DB1 = {"alertname": "HostDown", "instance": "db1", "team": "db"}
WEB1 = {"alertname": "HostDown", "instance": "web1", "team": "web"}
ON = {"announce_acknowledgements": True}
SLACK = {"slack_configs": [{"api_url": "http://slack/"}]}
THREADS = {
    "api_url": "https://slack.com/api/chat.postMessage",
    "channel": "ops",
    "post_updates_to_thread": True,
}
BOTH_ROUTES = [{"receiver": "team", "continue": True}, {"receiver": "other"}]
ADA = "ada has acknowledged HostDown (db1) until 12:0"


class Posted(NamedTuple):
    host: str
    body: dict[str, Any]
    at_s: float

    @property
    def text(self) -> str:
        return json.dumps(self.body, ensure_ascii=False)


class Channels(Nodes):
    """Nodes whose requests are answered as Slack does. The first receiver is that of the root."""

    def __init__(
        self, receivers: Mapping[str, Any], extra: Mapping[str, Any], nodes: int = 1, **route: Any
    ) -> None:
        config = {
            "templates": [str(ROOT / "examples" / "templates" / "links.tmpl")],
            "route": {
                "receiver": next(iter(receivers)),
                "group_by": ["instance"],
                "group_wait": "1s",
                **route,
            },
            "receivers": [{"name": name, **keys} for name, keys in receivers.items()],
        }
        super().__init__(json.dumps(config), nodes, extra=json.dumps({"receivers": extra}))
        self.posted: list[Posted] = []
        self.statuses: dict[str, int] = {}
        self.per_minute: int | None = None
        self.taken_s: list[float] = []
        for node in self.nodes:
            node.clients = lambda _process: (_Services(self), None)

    def page(self, *alerts: Mapping[str, str], for_s: float = 40) -> list[Posted]:
        self.post(*alerts)
        return self.heard(for_s)

    def heard(self, for_s: float = 5) -> list[Posted]:
        """What has arrived since the last call, or does so within some time."""
        self.pass_s(for_s)
        posted, self.posted = self.posted, []
        return posted

    def acknowledge(self, matcher: str = "alertname=HostDown", node: int = 0, **body: str) -> None:
        path = f"/acknowledgements?filter={matcher}"
        assert self.request("POST", path, {"createdBy": "ada", **body}, node)[0] == 200

    def post_silence(self, comment: str, for_s: int = 900, **keys: str) -> str:
        starts, ends = (format_nano(Time(START_NS + int(self.now_s + in_s) * NS)) for in_s in (0, for_s))
        matchers = [{"name": "instance", "value": "db1", "isRegex": False}]
        silence = {"matchers": matchers, "startsAt": starts, "endsAt": ends, "createdBy": "ada"}
        return self.request("POST", "/silences", {**silence, "comment": comment, **keys})[1]["silenceID"]


class _Services:
    def __init__(self, channels: Channels) -> None:
        self._channels = channels

    def check(self, _config: object) -> None: ...

    async def request(self, _method: str, url: str, *, body: bytes, **_: Any) -> Answer:
        host = str(urlsplit(url).hostname)
        if status := self._channels.statuses.get(host):
            return Answer(status, b"", {})
        now_s = self._channels.now_s
        recent_s = [at_s for at_s in self._channels.taken_s if at_s > now_s - 60]
        if len(recent_s) == self._channels.per_minute:
            return Answer(429, b"", {"retry-after": str(math.ceil(recent_s[0] + 60 - now_s))})
        self._channels.taken_s.append(now_s)
        self._channels.posted.append(Posted(host, json.loads(body), self._channels.now_s))
        reply = {"ok": True, "channel": "C1", "ts": f"{len(self._channels.posted)}.0"}
        return Answer(200, json.dumps(reply).encode(), {"content-type": "application/json"})

    async def close(self) -> None: ...


def test_any_node_tells_the_channel_once_and_nobody_else() -> None:
    receivers = {
        "team": {**SLACK, "webhook_configs": [{"url": "http://hook/"}]},
        "other": {"slack_configs": [{"api_url": "http://other/"}]},
    }
    with Channels(receivers, {"team": ON}, 3, routes=BOTH_ROUTES) as channels:
        assert len(channels.page(DB1)) == 3
        channels.acknowledge(node=2, comment="on\nit")
        (line,) = channels.heard(70)
        assert line.host == "slack"
        assert f"{ADA}1 UTC: on it" in line.text
        channels.request("DELETE", "/acknowledgements?filter=instance=db1&by=bob", node=1)
        (line,) = channels.heard()
        assert "bob has taken back the acknowledgement of HostDown (db1) by ada" in line.text


def test_a_line_names_only_the_alerts_that_its_channel_was_told_of() -> None:
    with Channels({"team": SLACK}, {"team": ON}, group_by=["alertname"]) as channels:
        channels.page(DB1)
        assert channels.page(WEB1) == []
        channels.acknowledge("instance=web1")
        assert channels.heard() == []
        channels.acknowledge(createdBy="bob")
        (line,) = channels.heard()
        assert "bob has acknowledged HostDown (db1) until" in line.text


def test_many_groups_of_two_receivers_make_one_line_in_their_channel() -> None:
    extra = {"team": ON, "other": {**ON, "pace": "100/1m"}}
    with Channels({"team": SLACK, "other": SLACK}, extra, routes=BOTH_ROUTES) as channels:
        assert len(channels.page(DB1, WEB1)) == 4
        channels.acknowledge()
        (line,) = channels.heard()
        assert "HostDown (2 alerts)" in line.text


@pytest.mark.parametrize("kind", ["slack", "mattermost"])
@pytest.mark.parametrize("channel", ["{{ .CommonLabels.team }}", '{{ routeLabels "room" }}'])
def test_each_channel_that_a_template_has_chosen_gets_its_own_line(kind: str, channel: str) -> None:
    config = {"api_url" if kind == "slack" else "webhook_url": "http://chat/", "channel": channel}
    labels = {"room": "{{ .CommonLabels.team }}"}
    with Channels({"team": {f"{kind}_configs": [config]}}, {"team": ON}, labels=labels) as channels:
        channels.page(DB1, WEB1)
        channels.acknowledge()
        lines = {line.body["channel"]: line.text for line in channels.heard()}
        assert sorted(lines) == ["db", "web"]
        assert "(db1)" in lines["db"]
        assert "(web1)" in lines["web"]


def test_the_line_goes_into_the_thread_unless_it_is_about_several() -> None:
    with Channels(
        {"team": {"slack_configs": [{**THREADS, "http_config": {"bearer_token": "t"}}]}}, {"team": ON}
    ) as channels:
        channels.page(DB1)
        channels.page(WEB1)
        channels.acknowledge("instance=db1")
        assert [line.body.get("thread_ts") for line in channels.heard()] == ["1.0"]
        channels.acknowledge(createdBy="bob")
        assert [line.body.get("thread_ts") for line in channels.heard()] == [None]


@pytest.mark.parametrize(("for_s", "hosts"), [(100, []), (400, ["slack"])])
def test_the_channel_of_an_escalation_receiver_hears_of_it_only_after_the_escalation(
    for_s: int, hosts: list[str]
) -> None:
    receivers = {"team": {"webhook_configs": [{"url": "http://hook/"}]}, "other": SLACK}
    with Channels(receivers, {"other": {**ON, "min_age": "5m"}}, routes=BOTH_ROUTES) as channels:
        channels.page(DB1, for_s=for_s)
        channels.acknowledge()
        assert [line.host for line in channels.heard()] == hosts


@pytest.mark.parametrize(("keys", "hosts"), [({}, []), (ON, ["slack"])])
def test_the_channel_of_a_fallback_goes_by_its_own_key(keys: dict[str, bool], hosts: list[str]) -> None:
    receivers = {"team": {"slack_configs": [{"api_url": "http://broken/"}]}, "other": SLACK}
    with Channels(receivers, {"team": {**ON, "fallback": "other"}, "other": keys}) as channels:
        channels.statuses["broken"] = 404
        assert [page.host for page in channels.page(DB1)] == ["slack"]
        channels.acknowledge()
        assert [line.host for line in channels.heard()] == hosts


def test_an_alert_in_a_gap_is_announced_although_its_group_has_ended() -> None:
    with Channels({"team": SLACK}, {"team": ON}, group_interval="10s") as channels:
        channels.page(DB1)
        channels.post(DB1, ends_in_s=0)
        channels.heard(30)
        channels.acknowledge()
        assert [ADA in line.text for line in channels.heard()] == [True]


def test_karma_is_announced_but_neither_renewals_nor_silences() -> None:
    with Channels({"team": SLACK}, {"team": ON}) as channels:
        channels.page(DB1)
        channels.request("DELETE", f"/silence/{channels.post_silence('new disks')}")
        assert channels.heard() == []
        silence_id = channels.post_silence("ACK! mine")
        assert ["until 08:16 UTC: mine" in line.text for line in channels.heard()] == [True]
        silence_id = channels.post_silence("ACK! mine", 1000, id=silence_id)
        channels.post_silence("ACK! mine", 10)
        assert channels.heard(20) == []
        for _ in range(2):
            channels.request("DELETE", f"/silence/{silence_id}")
        (line,) = channels.heard()
        assert "The acknowledgement of HostDown (db1) by ada was taken back" in line.text


def test_neither_a_renewal_nor_the_deadline_nor_the_end_of_the_episode_is_announced() -> None:
    with Channels({"team": SLACK}, {"team": ON}) as channels:
        channels.page(DB1, WEB1)
        channels.acknowledge(atMost="10m")
        channels.heard()
        channels.acknowledge(atMost="15m")
        channels.post(WEB1, ends_in_s=0)
        assert ["acknowledge" in page.text for page in channels.heard(1500)] == [False]


def test_only_the_channel_for_which_an_earlier_acknowledgement_holds_again_reads_so() -> None:
    receivers = {"db": SLACK, "web": {"slack_configs": [{"api_url": "http://web/"}]}}
    with Channels(
        receivers, {"db": ON, "web": ON}, routes=[{"receiver": "web", "matchers": ["team=web"]}]
    ) as channels:
        channels.page(DB1, WEB1)
        channels.acknowledge("instance=db1", createdBy="bob")
        channels.acknowledge()
        channels.heard()
        channels.request("DELETE", "/acknowledgements?filter=alertname=HostDown&by=ada")
        assert {line.host: "bob holds again" in line.text for line in channels.heard()} == {
            "slack": True,
            "web": False,
        }


@pytest.mark.parametrize("change", [{"comment": "the switch"}, {"endsAt": "2027-01-15T08:10:00Z"}])
def test_a_comment_or_an_earlier_deadline_for_all_parts_of_an_acknowledgement_makes_one_line(change) -> None:
    with Channels({"team": SLACK}, {"team": ON}) as channels:
        channels.page(DB1, {"alertname": "DiskFull", "instance": "db1", "mount": "/"})
        channels.acknowledge("instance=db1")
        channels.heard()
        parts = channels.request("GET", "/silences")[1]
        for part in parts:
            channels.request("POST", "/silences", part | change)
        assert (len(parts), len(channels.heard())) == (2, 1)


def test_lines_keep_their_order_through_a_short_outage_and_a_reload() -> None:
    with Channels({"team": SLACK}, {"team": ON}) as channels:
        channels.page(DB1)
        channels.statuses["slack"] = 503
        channels.acknowledge()
        channels.pass_s(2)
        channels.reload()
        channels.statuses.clear()
        channels.request("DELETE", "/acknowledgements?filter=instance=db1")
        assert ["taken back" in line.text for line in channels.heard(20)] == [False, True]


def test_a_stop_does_not_wait_for_a_line() -> None:
    with Channels({"team": SLACK}, {"team": ON}) as channels:
        channels.page(DB1)
        channels.statuses["slack"] = 503
        channels.acknowledge()
        started = channels.get("status")["uptime"]
        channels.restart(0)
        assert channels.get("status")["uptime"] > started
        channels.statuses.clear()
        assert channels.heard(70) == []


@pytest.mark.parametrize(("waiting", "is_sent"), [(5, True), (40, False)])
def test_a_line_waits_behind_all_notifications_for_at_most_a_minute(waiting: int, is_sent: bool) -> None:
    with Channels({"team": SLACK}, {"team": {**ON, "pace": "5/20s", "storm_notices": False}}) as channels:
        channels.page(DB1)
        pages = channels.page(*[{"alertname": "Other", "instance": str(n)} for n in range(waiting)], for_s=3)
        channels.acknowledge()
        are_lines = [ADA in posted.text for posted in pages + channels.heard(280)]
        assert are_lines == [False] * waiting + [True] * is_sent


def test_the_line_about_a_critical_alert_goes_before_warnings_and_leaves_the_reserve() -> None:
    teams = {"msteamsv2_configs": [{"webhook_url": "http://flow/"}]}
    with Channels({"team": teams}, {"team": ON}, 3) as channels:
        critical = {"severity": "critical"}
        first_period = channels.page(DB1 | critical, for_s=3)
        first_period += channels.page(
            *[{"alertname": "Other", "instance": str(n)} for n in range(100)], for_s=60
        )
        channels.acknowledge(node=0)
        assert (len(first_period), channels.heard(200)) == (20, [])
        second_period = channels.heard(120)
        assert [ADA in posted.text for posted in second_period] == [True] + [False] * 19
        assert (
            len(channels.page(*[WEB1 | critical | {"instance": f"web{n}"} for n in range(5)], for_s=3)) == 5
        )


def test_the_line_about_a_critical_alert_gets_through_while_slack_throttles() -> None:
    with Channels({"team": SLACK}, {"team": ON}, 3) as channels:
        channels.page(DB1 | {"severity": "critical"})
        channels.per_minute = 60
        channels.page(*[{"alertname": "Other", "instance": str(n)} for n in range(400)], for_s=20)
        channels.acknowledge(node=2)
        assert sum(ADA in posted.text for posted in channels.heard(65)) == 1


def test_the_lines_that_wait_share_one_message_and_leave_the_period_to_new_pages() -> None:
    teams = {"msteamsv2_configs": [{"webhook_url": "http://flow/"}]}
    hosts = [{"alertname": "HostDown", "instance": f"db{n}", "severity": "critical"} for n in range(28)]
    with Channels({"team": teams}, {"team": ON}) as channels:
        channels.page(*hosts[:20])
        for number in range(20):
            channels.acknowledge(f"instance=db{number}", comment=f"number {number}")
            channels.pass_s(3)
        (lines,) = channels.heard(270)
        assert lines.text.count("ada has acknowledged") == 20
        assert len(channels.page(*hosts[20:], for_s=3)) == 8


def test_a_line_is_short_whatever_people_have_written() -> None:
    silence = Silence("", (), 0, START_NS + 86_400 * NS, 0, "a" * 999, "word\n" * 9999, {})
    told = [({"alertname": f"{n % 5}" * 999}, silence) for n in range(11)]
    line = notice_of(Announcement([]), told, START_NS).headline
    assert len(line) < 700
    assert "… (3 alerts), 1" in line
    assert f" and 4 more until {format_nano(Time(silence.ends_at_ns))[:10]} 08:00 UTC: word word" in line


def test_the_button_of_the_manual_leads_to_the_acknowledgement_of_its_group() -> None:
    shown = [
        yaml.safe_load(block.text)
        for block in blocks(ROOT / "docs" / "on-call.md")
        if block.language == "yaml"
    ]
    (config,) = [one for one in shown if "templates" in one]
    (extra,) = [one for one in shown if "announce_acknowledgements" in str(one)]
    (receiver,) = config["receivers"]
    assert config["templates"] == ["links.tmpl"]
    with Channels({receiver["name"]: receiver}, extra["receivers"]) as channels:
        (page,) = channels.page(DB1)
        (button,) = page.body["attachments"][0]["actions"]
        assert (button["type"], button["text"]) == ("button", "Acknowledge")
        view, _, query = urlsplit(button["url"]).fragment.partition("?")
        assert (view, parse_qs(query)["acknowledge"]) == ("/group", ["true"])
        selection = query.replace("%2C", "").removesuffix("&acknowledge=true")
        assert channels.request("POST", f"/acknowledgements?{selection}", {"createdBy": "ada"})[0] == 200
        assert [ADA in line.text for line in channels.heard()] == [True]
