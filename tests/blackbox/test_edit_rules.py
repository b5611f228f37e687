"""Each rule for edits accepts a record that is right, and notices when it is doctored."""

from copy import replace

import pytest

from tests.blackbox.plan import Downtime, Edit, Outlet, Receiver, Route, Server, Setup, Silence
from tests.blackbox.record import Request
from tests.blackbox.spans import Span
from tests.blackbox.story import FLUSH_S, Story

EDIT_S = 300
OTHER = Outlet(Server("other", "slack"), send_resolved=False)
REGROUPED = (Route("ops", "ops", ("instance",)),)


class EditedStory(Story):
    """An alert fires from 100 s to 600 s, and has opened the incident ``old``. The configuration changes at 300 s."""

    def __init__(self, kind: str = "pagerduty", nodes: int = 1) -> None:
        super().__init__(kind)
        self.record.setup = Setup(nodes, self.record.setup.routed, routes=(Route("ops", "ops"),))
        self.alert = self.fires(end_s=600)
        self.hears(FLUSH_S, "firing")

    def edit(self, **changes: object) -> None:
        setup = replace(self.record.setup, **changes)
        self.record.edits += [Edit(EDIT_S + node, node, setup) for node in range(setup.nodes)]

    def hears(self, at_s: float, status: str, incident: str = "old", receiver: str = "ops") -> None:
        self.gets(at_s, self.alert, status)
        self.record.requests[-1].incident, self.record.requests[-1].receiver = incident, receiver


@pytest.mark.parametrize(("at_s", "rules"), [(360, set()), (362, {"informed"})])
def test_a_destination_that_is_inserted_hears_of_what_fires_at_the_next_flush(
    at_s: float, rules: set[str]
) -> None:
    story = EditedStory()
    story.edit(routed=(Receiver("ops", "ops", (OTHER, story.outlet)),))
    story.hears(610, "resolved")
    assert story.broken() == {"informed"}
    story.record.requests.append(Request(at_s, 0, OTHER, (story.alert,), (), "accepted"))
    story.record.requests[-1].receiver = "ops"
    assert story.broken() == rules


def test_a_repeat_is_owed_and_is_no_duplicate() -> None:
    story = EditedStory()
    story.record.setup = replace(story.record.setup, repeat_interval_s=300)
    story.hears(610, "resolved")
    assert story.broken() == {"informed"}
    story.hears(420, "firing")
    assert story.broken() == set()


@pytest.mark.parametrize(
    ("nodes", "duplicates", "rules"), [(1, 0, set()), (1, 1, {"single"}), (3, 1, set()), (3, 2, {"single"})]
)
def test_only_an_edit_that_rolls_may_cost_a_duplicate(nodes: int, duplicates: int, rules: set[str]) -> None:
    story = EditedStory(nodes=nodes)
    story.edit(routed=(Receiver("ops-2", "ops", (story.outlet,)),), routes=(Route("ops-2", "ops"),))
    for number in range(duplicates):
        story.hears(EDIT_S + 10 + number, "firing")
    story.hears(610, "resolved")
    assert story.broken() == rules


def test_a_second_resolution_is_a_duplicate() -> None:
    story = EditedStory(nodes=3)
    story.hears(610, "resolved")
    story.hears(625, "resolved")
    assert story.broken() == {"single"}


@pytest.mark.parametrize("kind", ["pagerduty", "webhook"])
def test_a_destination_is_notified_again_in_another_receiver(kind: str) -> None:
    story = EditedStory(kind)
    routed = (*story.record.setup.routed, Receiver("night", "ops", (story.outlet,)))
    story.edit(routed=routed, routes=(Route("night", "ops"),))
    story.hears(610, "resolved")
    assert story.broken() == {"informed"}


@pytest.mark.parametrize(
    ("at_s", "rules"), [(310, {"closed"}), (605, set()), (662, {"closed"}), (None, {"closed"})]
)
def test_the_incident_of_an_old_group_is_closed_when_its_alert_has_ended(
    at_s: float | None, rules: set[str]
) -> None:
    story = EditedStory()
    story.edit(routes=REGROUPED)
    story.hears(EDIT_S + 1, "firing", "new")
    story.hears(610, "resolved", "new")
    if at_s is not None:
        story.hears(at_s, "resolved")
    assert story.broken() == rules


def test_a_group_with_a_new_key_is_notified_again() -> None:
    story = EditedStory()
    story.edit(routes=REGROUPED)
    story.hears(605, "resolved")
    assert story.broken() == {"informed"}


def test_an_incident_may_stay_open_if_its_destination_has_left_the_file() -> None:
    story = EditedStory()
    assert story.broken() == {"closed"}
    story.edit(routed=(Receiver("ops", "ops", ()),))
    assert story.broken() == set()


@pytest.mark.parametrize(("at_s", "rules"), [(790, set()), (805, {"closed"})])
def test_a_node_that_has_started_may_first_wait_for_the_alerts(at_s: float, rules: set[str]) -> None:
    story = EditedStory()
    story.record.downtimes.append(Downtime(0, Span(580, 590)))
    story.hears(at_s, "resolved")
    assert story.broken() == rules


@pytest.mark.parametrize(("kind", "rules"), [("pagerduty", {"closed"}), ("webhook", set())])
def test_a_silence_holds_back_only_the_resolution_of_a_webhook(kind: str, rules: set[str]) -> None:
    story = EditedStory(kind)
    story.record.silences.append(Silence("instance", story.alert.name, Span(400)))
    assert story.broken() == rules


@pytest.mark.parametrize(("is_edited", "rules"), [(False, set()), (True, {"closed"})])
def test_only_a_group_that_a_route_still_makes_may_resolve_beside_a_silenced_alert(
    is_edited: bool, rules: set[str]
) -> None:
    story = EditedStory()
    story.record.silences.append(Silence("instance", story.alert.name, Span(200)))
    if is_edited:
        story.edit(routes=REGROUPED)
    story.hears(400, "resolved")
    assert story.broken() == rules
