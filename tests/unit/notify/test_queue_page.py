"""The docstring of ``amfast.notify.queue`` is true: its constants and tests exist, and its numbers are right."""

import re
from pathlib import Path

from amfast.model.pace import Pace, Rate
from amfast.notify import queue
from amfast.notify.queue import limits, outage, rate_period, tickets, traffic, urgency
from amfast.notify.sending import back_off
from tests.support.virtual import VirtualClock, run_virtual
from tests.unit.notify.permits import Sender

PAGE = queue.__doc__ or ""
CONSTANT = r"_?[A-Z][A-Z_]+"


def test_the_constants_on_the_page_have_the_values_that_it_gives():
    modules = (limits, tickets, outage, rate_period, traffic, urgency, back_off)
    values = {name: value for module in modules for name, value in vars(module).items()}
    stated = {name: float(value) for name, value in re.findall(rf"``({CONSTANT})`` = (\d+(?:\.\d+)?)", PAGE)}
    named = re.findall(rf"``({CONSTANT})``", PAGE)
    assert stated == {name: values[name] / (1e6 if name.endswith("_US") else 1) for name in named}


def test_every_limit_is_on_the_page():
    names = [name for module in (limits, traffic) for name in vars(module) if re.fullmatch(CONSTANT, name)]
    assert [name for name in names if f"``{name}``" not in PAGE] == []


def test_the_tests_on_the_page_exist():
    sources = "".join(path.read_text() for path in Path(__file__).parent.glob("test_*.py"))
    named = re.findall(r"``(test_\w+)``", PAGE)
    assert named
    assert [name for name in named if f"def {name}(" not in sources] == []


def test_the_table_of_capacities_is_right():
    rows = re.findall(r"(?m) ([\d.]+) {2,}(\d+) +(\d+)$", PAGE)
    assert len(rows) == 5
    for reserves, *capacities in rows:
        rates = Rate(25, 300), Rate(5, 300)
        assert [str(rate_period.capacity_beside(rate, float(reserves))) for rate in rates] == capacities


def test_example_4_attempts_that_hang():
    async def main(clock: VirtualClock) -> None:
        sender = Sender(clock, Pace(concurrency=2))
        waiting = [sender.wait(until_s=due_s) for due_s in (0, 4, 5, 6)]
        assert [await sender.permit_s(ticket) for ticket in waiting] == [0, 4, 10, 14]

    run_virtual(main)
