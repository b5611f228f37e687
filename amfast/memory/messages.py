"""Says how long the texts of a message may be. A message whose text would be longer lists fewer alerts."""

from __future__ import annotations

import sys
from collections.abc import Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from typing import Final

from amfast.memory import FEW_CHARS
from amfast.memory.budget import MemoryBudget
from amfast.memory.estimates import BYTES_PER_CHAR, MESSAGE_BYTES
from amfast.model.flush_alerts import Alerts

_UNLIMITED: Final = nullcontext(sys.maxsize)


def claim_for_message(
    budget: MemoryBudget | None, alerts: Alerts, *, is_fitted: bool
) -> AbstractContextManager[int]:
    """Set memory aside for a message about some alerts. The context gives how many characters a text may have.

    A message ``is_fitted`` if its service has a limit, so that it does not grow with its alerts.
    """
    if budget is None or (text_bytes := alerts.text_bytes()) <= FEW_CHARS:
        return _UNLIMITED
    wanted_bytes = BYTES_PER_CHAR * text_bytes
    return _claim(budget, min(wanted_bytes, MESSAGE_BYTES) if is_fitted else wanted_bytes)


@contextmanager
def _claim(budget: MemoryBudget, wanted_bytes: int) -> Iterator[int]:
    affordable_chars = max(budget.affordable_bytes() // BYTES_PER_CHAR, FEW_CHARS)
    with budget.claim(wanted_bytes):
        yield affordable_chars
