"""Escalations in two steps whose routes have different hours. The nodes begin at 08:00, and ``day`` ends at 09:00."""

import json

import pytest

from tests.support.escalation import A, got
from tests.support.nodes import Nodes

CHANGE_S = 3600
HOURS = {
    "day": ("07:00", "09:00"),
    "night": ("09:00", "20:00"),
    "long": ("07:00", "23:00"),
    "late": ("07:00", "09:30"),
}


def nodes_with(routes, min_ages):
    """``routes`` has the name of a receiver for each route, and the name of its hours behind an ``@``."""
    parts = [route.split("@") for route in routes.split()]
    names = [name for name, *_ in parts]
    config = {
        "route": {
            "receiver": names[0],
            "group_by": ["alertname"],
            "routes": [
                {"receiver": name, "continue": True, "active_time_intervals": hours} for name, *hours in parts
            ],
        },
        "receivers": [{"name": name, "webhook_configs": [{"url": f"http://{name}/"}]} for name in names],
        "time_intervals": [
            {"name": name, "time_intervals": [{"times": [{"start_time": start, "end_time": end}]}]}
            for name, (start, end) in HOURS.items()
        ],
    }
    extra = {"receivers": {name: {"min_age": min_age} for name, min_age in min_ages.items()}}
    return Nodes(json.dumps(config), 1, " ".join(names), json.dumps(extra))


@pytest.mark.parametrize("chat", ["", "chat"])
def test_a_later_step_with_longer_hours_is_no_relief(chat):
    with nodes_with(f"{chat} pager@night lead@night boss@long", {"lead": "15m", "boss": "2h"}) as nodes:
        nodes.post(A, ends_in_s=9000)
        nodes.until(CHANGE_S + 1500)
        assert got(nodes) == [(CHANGE_S + 900, 1, 0)]


@pytest.mark.parametrize(("hours", "min_age"), [("day", "30m"), ("late", "15m"), ("late", "30m")])
def test_an_escalation_receiver_that_leaves_or_is_of_the_same_step_hands_the_age_over(hours, min_age):
    with nodes_with(f"pager first@{hours} lead@night", {"lead": "15m", "first": min_age}) as nodes:
        nodes.until(CHANGE_S - 600)
        nodes.post(A, ends_in_s=9000)
        nodes.until(CHANGE_S + 1500)
        assert got(nodes) == [(CHANGE_S + 300, 1, 0)]


def test_a_step_for_all_hours_does_not_put_off_the_first_call_to_an_escalation_receiver():
    routes = "pager@day abroad@night second first@day lead@night"
    with nodes_with(routes, {"second": "5m", "first": "15m", "lead": "15m"}) as nodes:
        nodes.until(CHANGE_S - 1000)
        nodes.post(A, ends_in_s=870)
        nodes.until(CHANGE_S + 30)
        nodes.post(A)
        nodes.until(CHANGE_S + 1500)
        assert (got(nodes, "first"), got(nodes)) == ([], [(CHANGE_S + 60, 1, 0)])


def test_the_forecast_for_the_next_region_expects_that_the_present_escalation_receiver_is_called():
    with nodes_with("pager@day abroad@night first@day lead@night", {"first": "15m", "lead": "15m"}) as nodes:
        nodes.post(A, ends_in_s=9000)
        nodes.pass_s(100)
        groups = nodes.get("alerts/groups/summary")["groups"]
        (called_at,) = [group["escalation"]["at"] for group in groups if group["receiver"]["name"] == "lead"]
        nodes.until(CHANGE_S + 1500)
        assert (called_at[:19], got(nodes)) == ("2027-01-15T09:15:00", [(CHANGE_S + 900, 1, 0)])


def test_the_next_pager_gets_its_time_although_the_last_escalation_receiver_stays_a_little_longer():
    with nodes_with("pager@day abroad@night first@late lead@night", {"first": "15m", "lead": "15m"}) as nodes:
        nodes.post(A, ends_in_s=9000)
        nodes.until(CHANGE_S + 1500)
        assert got(nodes) == [(CHANGE_S + 900, 1, 0)]
