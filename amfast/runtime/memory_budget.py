"""Says how much memory is free, and who may have it once it is short.

Far from its limit a node keeps no accounts. Near it, two parts ask before they take memory: ``alerts/admission.py``
for a new alert, and ``dispatch/flush_gate.py`` for a flush. Each has a line, which is a part of the capacity that has
to stay free. While that much is free, everybody is served. Beyond its line each has a small reserve, which
:class:`Shares` divides so that no flood can use it up.

**An account may hold half of the reserve that the others have left.** So the first flood leaves half of the reserve,
and a second one a quarter. An account that was large before the line was reached gets nothing more.

**Who an account stands for depends on the flood.** Most floods have one ``alertname``. But each alert of a flood may
have a new name, or even new label names. So there are three levels, each with a reserve of its own:

1. the alerts of one ``alertname``;
2. the first few alerts of every name, by the names of their labels;
3. the first few alerts of every set of label names, all together.

Critical alerts have their own accounts and reserves on each level, so no flood of warnings can touch them.

An example with a capacity of 256 MiB, where the reserve of level 1 is 15 MiB. The rule SlowRequests has added 40 MiB
when the line is reached, so its further alerts are refused. DiskFull then fires on 3,000 hosts. Its first six alerts
are charged to level 2 or 3, and the others take 4 MiB of the 7.5 MiB that its account may hold. NodeDown could still
take 5.5 MiB.
"""

from __future__ import annotations

from collections import Counter
from enum import IntEnum
from typing import Final

from amfast.model.labels import Labels
from amfast.model.named_tuple import NamedTuple
from amfast.model.severity import urgency_of
from amfast.runtime.clock import Clock
from amfast.runtime.memory_limit import Memory, MemoryLimit

LIMIT_HOLDS_US: Final = 1_000_000
"""The limit, and what other processes take of it, are read again after this time."""
FIRST_BYTES: Final = 8 << 10
"""An account is judged on the next level until it holds this much, which is some six alerts."""
LAST_LINE: Final = 0.05
"""With less than this part free, the estimates have failed. No account then outgrows its first bytes."""
_NO_LIMIT: Final = MemoryLimit(1 << 62, 0, "")


class MemoryBudget:
    """The latest measurement of the node's memory. Without ``memory`` there is no limit, as in a replay."""

    def __init__(self, memory: Memory | None, clock: Clock) -> None:
        self._memory = memory
        self._clock = clock
        self._limit_until_us: int | None = None
        self.limit = _NO_LIMIT
        self.own_bytes = 0
        self.free_bytes = _NO_LIMIT.capacity_bytes

    @property
    def has_limit(self) -> bool:
        return self.limit is not _NO_LIMIT

    def measure(self) -> None:
        """Bring the figures up to date."""
        if self._memory is None:
            return
        now_us = self._clock.monotonic_us()
        if self._limit_until_us is None or now_us >= self._limit_until_us:
            self.limit = self._memory.limit() or _NO_LIMIT
            self._limit_until_us = now_us + LIMIT_HOLDS_US
        self.own_bytes = self._memory.own_bytes()
        self.free_bytes = self.limit.capacity_bytes - self.own_bytes

    def part(self, fraction: float) -> int:
        """A part of the capacity, in bytes."""
        return int(max(self.limit.capacity_bytes, self.own_bytes) * fraction)


class Level(IntEnum):
    """What the alerts of an account have in common."""

    NAME = 0
    LABEL_NAMES = 1
    NOTHING = 2


def is_critical(labels: Labels) -> bool:
    return urgency_of(labels.get("severity", "")) == 0


def _accounts_of(labels: Labels, *, critical: bool) -> tuple[int, int, int]:
    """An alert's account on each level. A hash stands for it, so that a flood of long names takes no memory here."""
    return hash((labels.get("alertname"), critical)), hash((critical, *labels)), int(critical)


class _Charge(NamedTuple):
    """What one alert or flush holds."""

    size: int
    level: Level
    """It counts in its accounts up to this level, and the reserve of this level has given ``spent`` bytes of it."""
    spent: int


class Shares:
    """Divides the reserves behind one line. ``reserves`` has them by level, as parts of the capacity."""

    def __init__(self, budget: MemoryBudget, reserves: tuple[float, float, float]) -> None:
        self._budget = budget
        self._reserves = reserves
        self._held: Counter[int] = Counter()
        """The bytes that each account holds."""
        self._spent: Counter[tuple[Level, bool]] = Counter()
        """The bytes that were taken from each reserve, by level and by whether the alerts are critical."""
        self._spent_by_label_names: Counter[int] = Counter()
        """Those of the first level again, by the accounts of the second."""
        self._charges: dict[object, _Charge] = {}

    def refusing_level(self, labels: Labels, size: int) -> Level | None:
        """The level at which an alert cannot have so many bytes of a reserve; None if they are granted."""
        critical = is_critical(labels)
        accounts = _accounts_of(labels, critical=critical)
        level = self._level_of(accounts, size)
        budget = self._budget
        left = budget.part(self._reserves[level]) - self._spent[level, critical]
        if self._held[accounts[level]] + size > left:
            return level
        if level is not Level.NAME:
            return None
        if budget.free_bytes < budget.part(LAST_LINE):
            return level
        # Without this, a flood of a hundred names would take all but a hundredth of the reserve.
        return (
            Level.LABEL_NAMES if self._spent_by_label_names[accounts[Level.LABEL_NAMES]] > 2 * left else None
        )

    def _level_of(self, accounts: tuple[int, int, int], size: int) -> Level:
        for level in (Level.NAME, Level.LABEL_NAMES):
            if self._held[accounts[level]] + size > FIRST_BYTES:
                return level
        return Level.NOTHING

    def charge(self, holder: object, labels: Labels, size: int, *, is_from_reserve: bool) -> None:
        """Add bytes to what an alert or a flush holds."""
        spent = size if is_from_reserve else 0
        if (earlier := self._charges.get(holder)) is not None:
            self.release(holder, labels)
            size, spent = size + earlier.size, spent + earlier.spent
        critical = is_critical(labels)
        accounts = _accounts_of(labels, critical=critical)
        charge = self._charges[holder] = _Charge(size, self._level_of(accounts, size), spent)
        self._book(charge, accounts, 1, critical=critical)

    def __contains__(self, holder: object) -> bool:
        return holder in self._charges

    def release(self, holder: object, labels: Labels) -> None:
        """Take back all that a holder was charged, under the same labels."""
        critical = is_critical(labels)
        self._book(self._charges.pop(holder), _accounts_of(labels, critical=critical), -1, critical=critical)

    def _book(self, charge: _Charge, accounts: tuple[int, int, int], sign: int, *, critical: bool) -> None:
        for account in accounts[: charge.level + 1]:
            _add(self._held, account, sign * charge.size)
        if charge.spent:
            self._spent[charge.level, critical] += sign * charge.spent
            if charge.level is Level.NAME:
                _add(self._spent_by_label_names, accounts[Level.LABEL_NAMES], sign * charge.spent)

    def clear(self) -> None:
        """Close all accounts."""
        for book in (self._held, self._spent, self._spent_by_label_names, self._charges):
            book.clear()


def _add(amounts: Counter[int], account: int, size: int) -> None:
    """Change an account, and close it when it is empty."""
    amounts[account] += size
    if not amounts[account]:
        del amounts[account]
