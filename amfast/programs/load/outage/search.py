"""Chooses the sizes with which to search for the largest outage that a target passes."""

from collections.abc import Sequence
from math import sqrt
from typing import Final

from amfast.programs.load.outage.flags import ALERTS_MIN
from amfast.programs.load.outage.result import OutageResult

_STRIDE: Final = 4
_CLOSE_ENOUGH: Final = 1.25


def bounds(trials: Sequence[OutageResult]) -> tuple[int | None, int | None]:
    """The largest size that has passed, and the smallest that has failed."""
    return (
        max((trial.alerts for trial in trials if not trial.failures), default=None),
        min((trial.alerts for trial in trials if trial.failures and not trial.stopped), default=None),
    )


def next_size(passed: int | None, failed: int | None, first: int, largest: int) -> int | None:
    """The size of the next trial, or None if the search is over."""
    if passed and failed:
        if failed / passed <= _CLOSE_ENOUGH:
            return None
        # This is the geometric mean, rounded to two digits.
        return int(float(f"{sqrt(passed * failed):.2g}"))
    if passed:
        return min(passed * _STRIDE, largest) if passed < largest else None
    if failed:
        return max(failed // _STRIDE, ALERTS_MIN) if failed > ALERTS_MIN else None
    return min(first, largest)
