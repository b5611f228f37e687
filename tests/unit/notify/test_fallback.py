"""When an integration keeps failing or refuses, the receiver that ``amfast.yml`` names is notified."""

from collections.abc import Mapping

import pytest
from aiosmtplib import SMTPResponseException

from amfast.config.addresses import HostPort
from amfast.config.load import loads
from amfast.config.receivers import BUILT
from amfast.config.receivers.robots import ROBOTS
from amfast.model.errors import ConfigError
from amfast.model.notification import NotifyError
from amfast.receivers.mail.client import Mail
from amfast.receivers.mail.errors import refusal
from tests.support.every_kind import entry
from tests.support.fallbacks import (
    CONFIG,
    DOWN,
    EXTRA,
    REFUSED,
    A,
    B,
    of_kind,
    pager_down,
    reason,
    with_pager_down,
)
from tests.support.nodes import Nodes
from tests.support.services.base import Rate, as_text
from tests.support.services.hook import Hook
from tests.support.services.hosts import HANGS
from tests.unit.notify.destinations import metrics


@pytest.mark.parametrize(("size", "interval"), [(1, "10s"), (1, "5m"), (3, "45s")])
def test_the_fallback_is_notified_once_with_the_reason_and_later_of_the_resolution(
    size: int, interval: str
) -> None:
    with pager_down(size, interval) as (nodes, _, sms):
        nodes.post(A)
        nodes.pass_s(310)
        assert sms.texts == ["firing a"]
        assert 120 <= sms.arrived[0].at_s < 121
        assert sms.arrived[0].message["receiver"] == "sms"
        assert reason(sms).startswith("Notifying pager/webhook[0] has failed for 2m")
        assert reason(sms).endswith(": unexpected status code 503: maintenance")
        nodes.post(A, ends_in_s=0)
        nodes.pass_s(700 if interval == "5m" else 200)
        assert (sms.texts, nodes.hosts["third"].service.texts) == (["firing a", "resolved a"], [])
        assert metrics(nodes, "alertmanager_dispatcher_aggregation_groups") == [0] * size


@pytest.mark.parametrize(("size", "at_s"), [(1, 0), (3, 35)])
def test_a_refusal_for_good_reaches_the_fallback_as_soon_as_every_node_has_had_its_turn(
    size: int, at_s: int
) -> None:
    with pager_down(size) as (nodes, pager, sms):
        pager.outage = REFUSED
        nodes.post(A)
        nodes.pass_s(400)
        assert [(one.text, round(one.at_s)) for one in sms.arrived] == [("firing a", at_s)]
        assert reason(sms).startswith("Notifying pager/webhook[0] was refused: unexpected status code 403")


@pytest.mark.parametrize("outage", [DOWN, REFUSED])
def test_the_success_of_another_node_prevents_it(outage) -> None:
    with pager_down(3) as (nodes, pager, sms):
        pager.outage = None
        nodes.hosts["pager"].respond(outage)
        nodes.hosts["pager"].respond(None, node=2)
        nodes.post(A)
        nodes.pass_s(400)
        assert (pager.texts, sms.texts) == (["firing a"], [])


@pytest.mark.parametrize("interval", ["10s", "5m"])
@pytest.mark.parametrize("trouble", ["hangs", "asks for a pause"])
def test_an_integration_that_hangs_or_asks_for_a_long_pause_fails_too(trouble: str, interval: str) -> None:
    with pager_down(interval=interval) as (nodes, pager, sms):
        pager.outage = as_text(429, "", {"Retry-After": "86400"})
        if trouble == "hangs":
            nodes.hosts["pager"].respond(HANGS)
        nodes.post(A)
        nodes.pass_s(1)
        nodes.post({"i": "b", "g": "other"})
        nodes.pass_s(130)
        assert sorted(sms.texts) == ["firing a", "firing b"]
        assert sms.arrived[0].at_s >= 120


def test_what_has_waited_for_its_turn_as_long_as_fallback_after_goes_to_the_fallback_too() -> None:
    class Slow(Hook):
        rates = (Rate(1, 1.0),)

        def answer(self, _call):
            self.keep_rate("channel")
            self.arrive("channel", [], None)
            return as_text(200, "ok")

    config = CONFIG.replace(
        "webhook_configs: [{url: 'http://pager/'", "slack_configs: [{api_url: 'http://pager/'"
    )
    with pager_down(2, config=config, extra=EXTRA.replace("2m", "30s")) as (nodes, _, sms):
        slack = nodes.serve("pager", Slow)
        nodes.post(*[{"i": "a", "g": str(number), "alertname": "Down"} for number in range(45)])
        nodes.pass_s(70)
        late = [arrival for arrival in slack.arrived if arrival.at_s > 30]
        assert len(slack.arrived) == 45
        assert 0 < len(late) == len(sms.arrived)
        assert reason(sms).endswith("for 30s: it waits for the rate limit of the service")


def test_the_time_counts_across_a_restart_and_so_does_the_notification() -> None:
    with pager_down() as (nodes, _, sms):
        nodes.post(A)
        for _ in range(4):
            nodes.pass_s(50)
            nodes.restart(0)
        nodes.pass_s(10)  # The node settles.
        nodes.post(A, ends_in_s=0)
        nodes.pass_s(300)
        assert (sms.texts, round(sms.arrived[0].at_s)) == (["firing a", "resolved a"], 120)


def test_after_a_long_stop_the_first_is_tried_before_the_fallback() -> None:
    with pager_down() as (nodes, pager, sms):
        nodes.post(A)
        nodes.pass_s(10)
        nodes.crash(0)
        nodes.pass_s(600)
        pager.outage = None
        nodes.start(0)
        nodes.post(A)
        nodes.pass_s(200)
        assert (pager.texts, sms.texts) == (["firing a"], [])


def test_the_next_node_notifies_the_fallback_when_the_first_has_ended() -> None:
    with pager_down(3) as (nodes, _, sms):
        nodes.post(A)
        nodes.pass_s(100)
        nodes.without_probes().crash(0)
        nodes.pass_s(300)
        assert [round(one.at_s) for one in sms.arrived] == [138]


def test_nodes_that_reload_together_notify_the_fallback_once() -> None:
    with pager_down(3) as (nodes, _, sms):
        nodes.post(A)
        nodes.pass_s(200)
        nodes.post(B)
        nodes.hosts["pager"].respond(HANGS)
        nodes.reload()
        nodes.pass_s(60)
        assert sms.texts == ["firing a", "firing a b"]


def test_the_first_is_still_tried_and_once_it_is_well_the_fallback_gets_only_its_resolutions() -> None:
    config = CONFIG.replace("5m", "1m").replace("1h", "4m")
    with with_pager_down(Nodes(config, extra=EXTRA, maintenance_s=60)) as (nodes, pager, sms):
        nodes.post(A)
        nodes.pass_s(150)
        pager.outage = None
        nodes.pass_s(50)
        nodes.post(B)
        nodes.pass_s(1500)  # Log entries expire after two repeat intervals.
        nodes.post(A, ends_in_s=0)
        nodes.pass_s(60)
        nodes.post(B, ends_in_s=0)
        nodes.pass_s(60)
        assert pager.texts[:2] + pager.texts[-1:] == ["firing a", "firing a b", "resolved b"]
        assert sms.texts == ["firing a", "resolved a"]


def test_while_the_first_fails_the_fallback_gets_new_alerts_at_once_and_repeats() -> None:
    with pager_down(config=CONFIG.replace("1h", "10m")) as (nodes, _, sms):
        nodes.post(A)
        nodes.pass_s(200)
        nodes.post(B)
        nodes.pass_s(1100)
        assert [(one.text, one.at_s // 10 * 10) for one in sms.arrived] == [
            ("firing a", 120),
            ("firing a b", 300),
            ("firing a b", 1200),
        ]


@pytest.mark.parametrize(("ends_by", "at_s"), [("success", 715), ("resolution", 595)])
def test_a_later_failure_is_counted_from_its_own_start_only_after_a_success(ends_by: str, at_s: int) -> None:
    with pager_down(interval="30s") as (nodes, pager, sms):
        nodes.post(A)
        nodes.pass_s(20)
        if ends_by == "success":
            pager.outage = None
        else:
            nodes.post(A, ends_in_s=0)
        nodes.pass_s(575)
        pager.outage = DOWN
        nodes.post(B)
        nodes.pass_s(200)
        (arrival,) = (arrival for arrival in sms.arrived if "b" in arrival.text.split())
        assert at_s <= arrival.at_s < at_s + 6


def test_an_alert_that_is_muted_meanwhile_does_not_reach_the_fallback() -> None:
    with pager_down() as (nodes, _, sms):
        nodes.post(A, B)
        nodes.pass_s(60)
        nodes.post({"i": "source"})
        nodes.pass_s(100)
        assert sms.texts == ["firing b source"]


def test_a_resolution_while_muted_reaches_the_fallback_after_the_mute() -> None:
    extra = EXTRA.replace("{fallback:", "{resolve_while_muted: false, fallback:")

    with pager_down(interval="1m", extra=extra) as (nodes, pager, sms):
        nodes.post(A)
        nodes.pass_s(130)
        pager.outage = None
        for labels, is_resolved in (({"i": "source", "g": "x"}, False), (A, True)):
            nodes.post(labels, ends_in_s=0 if is_resolved else 100_000)
            nodes.pass_s(130)
        assert sms.texts == ["firing a"]
        nodes.post({"i": "source", "g": "x"}, ends_in_s=0)
        nodes.pass_s(130)
        assert sms.texts == ["firing a", "resolved a"]


def test_two_failing_integrations_make_one_notification_and_a_failing_fallback_is_the_last() -> None:
    config = CONFIG.replace("{url: 'http://pager/'}", "{url: 'http://pager/1'}, {url: 'http://pager/2'}")
    with pager_down(config=config) as (nodes, _, sms):
        sms.outage = REFUSED
        nodes.post(A)
        nodes.pass_s(200)
        sms.outage = None
        nodes.pass_s(500)
        assert (sms.texts, nodes.hosts["third"].service.texts) == (["firing a"], [])


def test_the_history_has_the_notification_under_the_fallback_and_says_for_whom(tmp_path) -> None:
    with with_pager_down(Nodes(CONFIG, extra=EXTRA).with_histories(tmp_path)) as (nodes, _, _):
        nodes.post(A)
        nodes.pass_s(130)
        (notified,) = nodes.get("history?event=notified")["entries"]
        assert notified["group"]["receiver"]["name"] == "sms"
        assert notified["reason"] == "first notification, as the fallback of pager"


@pytest.mark.parametrize("kind", ["email", "telegram"])
def test_a_refusal_for_good_is_not_waited_out_although_its_kind_retries_it(kind: str) -> None:
    class Refusing:
        async def send(self, _config: object, _mail: Mail) -> Mapping[str, NotifyError]:
            raise refusal(HostPort("mail", "25"), "the mail", SMTPResponseException(550, "no such user"))

    own = f"{kind}_configs: [{{{entry(kind, 1, '').replace('127.0.0.1', 'pager')}}}]"
    nodes = Nodes(CONFIG.replace("webhook_configs: [{url: 'http://pager/'}]", own), extra=EXTRA)
    nodes.mail = Refusing()
    with with_pager_down(nodes) as (_, pager, sms):
        pager.outage = REFUSED
        nodes.post(A)
        nodes.pass_s(10)
        assert reason(sms).startswith(f"Notifying pager/{kind}[0] was refused")


@pytest.mark.parametrize("kind", dict.fromkeys((*BUILT, *ROBOTS)))
def test_every_kind_shows_the_reason_with_its_default_texts(kind: str) -> None:
    with of_kind(kind, "sms") as (nodes, everything):
        nodes.post(A)
        nodes.pass_s(1)
    assert "pager/webhook[0] was refused: unexpected status code 403: wrong key" in everything.text
    assert "receiver=sms" not in everything.text, "a link must lead to the alerts"


@pytest.mark.parametrize(
    ("keys", "error"),
    [
        ("fallback: pager", "receivers.pager.fallback: must name another receiver"),
        ("fallback_after: 1m", "receivers.pager.fallback_after: has no effect without fallback"),
        ("fallback: sms, fallback_after: 0s", "receivers.pager.fallback_after: must be more than 0s"),
    ],
)
def test_a_fallback_that_makes_no_sense_is_refused(keys: str, error: str) -> None:
    with pytest.raises(ConfigError, match=error):
        loads(CONFIG, "am.yml", extra=f"receivers: {{pager: {{{keys}}}}}")


@pytest.mark.parametrize(
    ("name", "warning"), [("gone", "no receiver named 'gone'"), ("none", "notifies nobody")]
)
def test_a_fallback_that_notifies_nobody_is_a_warning(name: str, warning: str) -> None:
    first = CONFIG.replace("receivers:\n", "receivers:\n- {name: none}\n")
    (found,) = loads(
        first, "am.yml", extra=f"receivers: {{pager: {{fallback: {name}, fallback_after: 1m}}}}"
    ).warnings
    assert warning in found


@pytest.mark.parametrize(
    ("routes", "extra", "keys"),
    [
        ("[{receiver: pager}]", "", ["{}/{}:{}"]),
        ("[{receiver: pager, continue: true}, {receiver: sms, matchers: [i=b]}]", "", ["{}/{}:{}"]),
        (
            "[{receiver: pager, continue: true}, {receiver: sms}]",
            "",
            ["{}/{}:{}", "{}/{}:{} (fallback of pager)"],
        ),
        (
            "[{receiver: pager, continue: true}, {receiver: third}]",
            ", third: {fallback: sms}",
            ["{}/{}:{} (fallback of pager)", "{}/{}:{} (fallback of third)"],
        ),
    ],
)
def test_a_fallback_that_gets_a_group_in_two_ways_has_two_keys_so_that_one_end_closes_no_other(
    routes, extra, keys
):
    config = CONFIG.replace("1h}", f"1h, routes: {routes}}}")
    with pager_down(config=config, extra=f"receivers: {{pager: {{fallback: sms}}{extra}}}") as (
        nodes,
        _,
        sms,
    ):
        nodes.hosts["third"].respond(DOWN)
        nodes.post(A)
        nodes.pass_s(320)
        assert sorted(one.message["groupKey"] for one in sms.arrived) == keys


@pytest.mark.parametrize("is_added", [True, False])
def test_the_resolution_has_the_key_of_the_firing_although_a_reload_changes_the_other_way(is_added):
    one_way = CONFIG.replace("1h}", "1h, routes: [{receiver: pager}]}")
    two_ways = one_way.replace("pager}]", "pager}, {receiver: sms}]")
    with pager_down(config=one_way if is_added else two_ways) as (nodes, _, sms):
        nodes.post(A)
        nodes.pass_s(200)
        nodes.config = two_ways if is_added else one_way
        nodes.reload()
        nodes.post(A, ends_in_s=0)
        nodes.pass_s(700)
        assert sms.texts == ["firing a", "resolved a"]
        assert len({one.message["groupKey"] for one in sms.arrived}) == 1
