"""Limits how long matching may hold the event loop."""

from typing import Final

QUICK_STEPS: Final = 50_000
"""The engine takes this many steps in half a millisecond. Other work is charged by the steps that take as long."""


class OverBudgetError(Exception):
    """Matching takes more steps than the caller has allowed. Only a caller that passes a budget gets this."""


class Budget:
    """The steps that a caller still allows."""

    __slots__ = ("left",)

    def __init__(self, steps: int | None = None) -> None:
        self.left = QUICK_STEPS if steps is None else steps

    def spend(self, steps: int) -> None:
        """Take steps for work that is about to be done. Raises OverBudgetError if there are not enough."""
        if steps > self.left:
            raise OverBudgetError
        self.left -= steps
