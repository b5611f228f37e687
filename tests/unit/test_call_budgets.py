"""Common work stays as cheap as it is, by a measure that does not depend on the machine's speed."""

import json

import pytest

from tests.support.call_budgets import TABLE, WORK


@pytest.mark.parametrize("work", WORK, ids=lambda work: work.replace(" ", "-"))
def test_work_takes_at_most_a_tenth_more_calls_than_recorded(work):
    assert 0 < WORK[work]() <= 1.1 * json.loads(TABLE.read_text())[work], (
        "make it cheaper, or run python -m tests.support.call_budgets and give the reason in the commit"
    )
