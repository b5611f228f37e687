"""An answer that leaves open what the service means, or whether it has the message, costs nobody a page."""

import pytest

from amfast.client.errors import HttpError
from tests.support.nodes import Nodes
from tests.support.services.base import Rate, as_text
from tests.support.services.hook import Hook
from tests.unit.notify.destinations import DOWN, WEBHOOK, alerts, config, groups, never_arrived


class Terse(Hook):
    """Refuses what comes too often without saying for how long, and always refuses some groups."""

    never: tuple[str, ...] = ()

    def too_often(self, _wait_s: float):
        return as_text(429, "limit reached")

    def answer(self, call):
        return self.too_often(0) if call.json()["groupLabels"]["i"] in self.never else super().answer(call)


@pytest.mark.parametrize("rate", [Rate(120, 60), Rate(1, 5, burst=60)], ids=["period", "bucket"])
def test_a_critical_alert_stays_first_while_a_service_refuses_without_naming_a_time(rate) -> None:
    with Nodes(config(WEBHOOK)) as nodes:
        hook = nodes.serve("chat", Terse)
        hook.rates = (rate,)
        nodes.post(*alerts(400, severity="warning"))
        for number in range(1000, 1010):
            nodes.pass_s(16.3)
            nodes.post(*alerts(1, number, severity="critical"))
        nodes.pass_s(200)
        arrived_s = dict(zip(groups(hook), (arrival.at_s for arrival in hook.arrived), strict=True))
        for place in range(10):
            posted_s, critical_s = 16.3 * (place + 1), arrived_s[1000 + place]
            passing = [at_s for number, at_s in arrived_s.items() if number < 1000 and posted_s < at_s]
            assert not passing or critical_s - min(passing) < (11 if rate.burst else 3)


def test_a_critical_alert_that_alone_is_refused_as_too_many_holds_others_up_for_seconds_only() -> None:
    with Nodes(config(WEBHOOK)) as nodes:
        hook = nodes.serve("chat", Terse)
        hook.never = ("g1000g",)
        nodes.post(*alerts(1, 1000, severity="critical"))
        nodes.pass_s(0.5)
        nodes.post(*alerts(50, severity="warning"))
        nodes.pass_s(15)
        assert len(hook.arrived) == 50


class Small(Hook):
    def answer(self, call):
        return as_text(413, "too large") if len(call.json()["alerts"]) > 5 else super().answer(call)


@pytest.mark.parametrize("size", [1, 3])
def test_a_storm_that_begins_and_ends_between_two_flushes_does_not_block_its_group(size) -> None:
    one_group = config(WEBHOOK, "1m").replace("group_by: [i]", "group_by: []")
    with Nodes(one_group, size) as nodes:
        hook = nodes.serve("chat", Small)
        nodes.post(*alerts(1))
        nodes.pass_s(10)
        nodes.post(*alerts(20, 100))
        nodes.pass_s(10)
        nodes.post(*alerts(20, 100), ends_in_s=0)
        nodes.post(*alerts(1, 1))
        nodes.pass_s(120)
        assert hook.texts == ["firing g0g", "firing g0g g1g"]


@pytest.mark.parametrize("size", [1, 3])
def test_a_group_that_was_too_large_for_a_service_is_notified_again_when_its_storm_is_over(size) -> None:
    one_group = config(WEBHOOK, "1m").replace("group_by: [i]", "group_by: []")
    with Nodes(one_group, size) as nodes:
        hook = nodes.serve("chat", Small)
        nodes.post(*alerts(1))
        nodes.pass_s(10)
        nodes.post(*alerts(20, 100))
        nodes.pass_s(120)
        for ended in (alerts(10, 100), alerts(20, 100)):
            nodes.post(*ended, ends_in_s=0)
            nodes.pass_s(120)
        nodes.post(*alerts(20, 100), ends_in_s=0)
        nodes.post(*alerts(1, 1))
        nodes.pass_s(120)
        assert hook.texts == ["firing g0g", "firing g0g g1g"]


@pytest.mark.parametrize("rate", [Rate(1, 86_400), Rate(1, 5, burst=60)], ids=["quota", "bucket"])
def test_retries_that_alertmanager_would_not_make_are_too_few_for_a_ban(rate) -> None:
    """The server ntfy.sh bans an address after 500 refusals in 30 minutes."""
    with Nodes(config(WEBHOOK, "1h")) as nodes:
        hook = nodes.serve("chat", Terse)
        hook.rates = (rate,)
        nodes.post(*alerts(70, severity="warning"))
        nodes.pass_s(1)
        nodes.post(*alerts(400, 100, severity="warning"), *alerts(1, 1000, severity="critical"))
        nodes.pass_s(1800)
        first_attempts = 400 + 1
        assert len(hook.refused) - first_attempts < 400


@pytest.mark.parametrize(
    ("severity", "refused", "size"),
    [("critical", 1, 1), ("warning", 2, 1), ("critical", 8, 1), ("warning", 8, 1), ("critical", 2, 3)],
)
def test_groups_that_alone_are_refused_as_too_many_keep_no_others_out(severity, refused, size) -> None:
    with Nodes(config(WEBHOOK), size) as nodes:
        hook = nodes.serve("chat", Terse)
        hook.never = tuple(f"g{number}g" for number in range(1000, 1000 + refused))
        nodes.post(*alerts(refused, 1000, severity=severity))
        for wave in range(3):
            nodes.pass_s(133)
            nodes.post(*alerts(20, 21 * wave, severity="warning"))
            nodes.post(*alerts(1, 21 * wave + 20, severity="critical"))
            nodes.pass_s(11)
            assert 21 * wave + 20 in groups(hook)
            nodes.pass_s(20)
            assert sorted(groups(hook)) == list(range(21 * wave + 21))


class Unconfirming(Hook):
    """Takes every message, but while ``trouble`` is set the answer does not get back."""

    trouble = ""

    def answer(self, call):
        taken = super().answer(call)
        if self.trouble == "reset":
            raise HttpError("the server closed the connection", lost=True)
        return as_text(504, "gateway timeout") if self.trouble else taken


@pytest.mark.parametrize("size", [1, 3])
@pytest.mark.parametrize("trouble", ["gateway", "reset"])
def test_a_program_that_may_have_got_an_alert_gets_its_resolution_once(trouble, size, tmp_path) -> None:
    with Nodes(config(WEBHOOK, "40s"), size).with_histories(tmp_path) as nodes:
        hook = nodes.serve("chat", Unconfirming)
        hook.trouble = trouble
        nodes.post(*alerts(1))
        nodes.pass_s(20)
        nodes.post(*alerts(1), ends_in_s=0)
        nodes.pass_s(228)  # No two nodes then retry together, which would cause a duplicate.
        hook.trouble, unconfirmed = "", len(hook.texts)
        nodes.pass_s(300)
        assert hook.texts[unconfirmed:] == ["resolved g0g"]
        assert set(never_arrived(nodes)) == {"g0g"}


def test_a_program_that_has_refused_an_alert_gets_no_resolution() -> None:
    with Nodes(config(WEBHOOK, "40s")) as nodes:
        hook = nodes.serve("chat", Hook)
        hook.outage = DOWN
        nodes.post(*alerts(1))
        nodes.pass_s(20)
        nodes.post(*alerts(1), ends_in_s=0)
        nodes.pass_s(200)
        hook.outage = None
        nodes.pass_s(600)
        assert hook.texts == []
