"""An alert that is posted with only an end starts at that end, which a default text must not give as its start."""

import re

import pytest

from tests.support.http import notification
from tests.support.services.any_kind import seen_by_people
from tests.support.services.outage import pod

HOURS_AHEAD = 8 * 3600
TIME_OF_DAY = re.compile(r" \d\d:\d\d\b")
WITH_TIMES = pytest.mark.parametrize("kind", ["email", "dingtalk", "feishu", "wecom"])


@WITH_TIMES
@pytest.mark.parametrize("count", [1, 6, 500])
def test_a_start_that_is_hours_ahead_is_not_shown(kind: str, count: int) -> None:
    alerts = [pod(number, starts=HOURS_AHEAD, ends=HOURS_AHEAD) for number in range(count)]
    text = seen_by_people(kind, notification(*alerts))
    assert "7d9c6b-00000" in text
    assert not TIME_OF_DAY.search(text), text


@WITH_TIMES
def test_a_start_from_a_clock_that_is_seconds_ahead_is_shown(kind: str) -> None:
    assert TIME_OF_DAY.search(seen_by_people(kind, notification(pod(0, starts=20, ends=300))))
