"""Says who may have memory once it is short.

Far from its limit a node keeps no accounts. Near it, two parts ask before they take memory: ``memory/admission.py``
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

**A name may be shared.** If KubePodCrashLooping runs away in one namespace, the same alert in another is no part of the
flood. So a large account learns the labels that most of its alerts have, and an alert that differs in one of those gets
an account of its own.

Critical alerts have their own accounts and reserves on each level, so no flood of warnings can touch them.

An example with a capacity of 256 MiB, where the reserve of level 1 is 15 MiB. The rule SlowRequests has added 40 MiB
when the line is reached, so its further alerts are refused. DiskFull then fires on 3,000 hosts. Its first six alerts
are charged to level 2 or 3, and the others take 4 MiB of the 7.5 MiB that its account may hold. NodeDown could still
take 5.5 MiB.
"""

from __future__ import annotations

from collections import Counter
from enum import IntEnum
from itertools import islice
from typing import Final

from amfast.memory.budget import MemoryBudget
from amfast.model.labels import Labels
from amfast.model.named_tuple import NamedTuple
from amfast.model.severity import is_critical

FIRST_BYTES: Final = 8 << 10
"""An account is judged on the next level until it holds this much, which is some six alerts."""
CRITICAL_FACTOR: Final = 1.5
"""The reserves of critical alerts are larger by this factor."""
LARGE_BYTES: Final = 128 << 10
"""An account of a name that holds this much begins to learn its usual labels."""
SAMPLE_ALERTS: Final = 64
"""The usual labels are worked out anew from each so many alerts."""
_LABELS_MAX: Final = 32
"""Only the first labels of an alert are sampled, as it may have thousands."""


class Level(IntEnum):
    """What the alerts of an account have in common."""

    NAME = 0
    LABEL_NAMES = 1
    NOTHING = 2


class Reserves(NamedTuple):
    """The reserve of each :class:`Level`, as a part of the capacity."""

    name: float
    label_names: float
    nothing: float


class _Accounts(NamedTuple):
    """An alert's account on each level. A hash stands for it, so that a flood of long names takes no memory here."""

    name: int
    label_names: int
    critical: bool


class _Charge(NamedTuple):
    """What one alert or flush holds."""

    accounts: _Accounts
    size: int
    level: Level
    """It counts in its accounts up to this level, and the reserve of this level has given ``spent`` bytes of it."""
    spent: int


class _UsualLabels:
    """Learns the labels that three in four alerts of a name have, in every sample."""

    def __init__(self) -> None:
        self.labels: Labels = {}
        self._sample: Counter[tuple[str, str]] = Counter()
        self._sampled = 0
        self._has_learned = False

    def learn(self, labels: Labels) -> None:
        self._sample.update(islice(labels.items(), _LABELS_MAX))
        self._sampled += 1
        if self._sampled < SAMPLE_ALERTS:
            return
        usual = {pair for pair, count in self._sample.items() if 4 * count >= 3 * SAMPLE_ALERTS}
        # A sender goes through its series in order, so one sample may have only one instance.
        self.labels = dict(sorted(usual & self.labels.items() if self._has_learned else usual))
        self._sample.clear()
        self._sampled, self._has_learned = 0, True


class Shares:
    """Divides the reserves behind one line."""

    def __init__(self, budget: MemoryBudget, reserves: Reserves) -> None:
        self._budget = budget
        self._reserves = reserves
        self._held: Counter[int] = Counter()
        """The bytes that each account holds."""
        self._spent: Counter[tuple[Level, bool]] = Counter()
        """The bytes that were taken from each reserve, by level and by whether the alerts are critical."""
        self._spent_by_label_names: Counter[int] = Counter()
        """Those of the first level again, by the accounts of the second."""
        self._usual: dict[int, _UsualLabels] = {}
        """By the large accounts of the first level."""
        self._charges: dict[object, _Charge] = {}
        self._last_accounts = _Accounts(0, 0, critical=False)
        """The charges of a flood share one of these."""

    def _accounts_of(self, labels: Labels) -> _Accounts:
        critical = is_critical(labels)
        name = _name_account(labels, critical=critical)
        if (usual := self._usual.get(name)) is not None and not usual.labels.items() <= labels.items():
            name = hash((name, *map(labels.get, usual.labels)))
        accounts = _Accounts(name, hash((critical, *labels)), critical)
        if accounts != self._last_accounts:
            self._last_accounts = accounts
        return self._last_accounts

    def account_of(self, labels: Labels) -> int:
        """A number that stands for an alert's account on the first level."""
        return self._accounts_of(labels).name

    def _level_of(self, accounts: _Accounts, size: int) -> Level:
        for level in (Level.NAME, Level.LABEL_NAMES):
            if self._held[accounts[level]] + size > FIRST_BYTES:
                return level
        return Level.NOTHING

    def refusing_level(self, labels: Labels, size: int) -> Level | None:
        """The level at which an alert cannot have so many bytes of a reserve; None if they are granted."""
        accounts = self._accounts_of(labels)
        level = self._level_of(accounts, size)
        reserve = self._reserves[level] * (CRITICAL_FACTOR if accounts.critical else 1)
        left = self._budget.part(reserve) - self._spent[level, accounts.critical]
        if self._held[accounts[level]] + size > left:
            return level
        # Without this, a flood of a hundred names would take all but a hundredth of the reserve.
        if level is Level.NAME and self._spent_by_label_names[accounts.label_names] > 2 * left:
            return Level.LABEL_NAMES
        return None

    def charge(self, holder: object, labels: Labels, size: int, *, is_from_reserve: bool) -> None:
        """Add bytes to what an alert or a flush holds."""
        spent = size if is_from_reserve else 0
        if (earlier := self._charges.get(holder)) is not None:
            self._book(earlier, -1)
            size, spent = size + earlier.size, spent + earlier.spent
        accounts = self._accounts_of(labels)
        charge = self._charges[holder] = _Charge(accounts, size, self._level_of(accounts, size), spent)
        self._book(charge, 1)
        # What the reserve admits says nothing of the flood: a second outage would make it unlearn its labels.
        name = _name_account(labels, critical=accounts.critical)
        if self._held[name] > LARGE_BYTES and (not is_from_reserve or name == accounts.name):
            if name not in self._usual:
                self._usual[name] = _UsualLabels()
            self._usual[name].learn(labels)

    def release(self, holder: object) -> None:
        """Take back all that a holder was charged, if anything."""
        if (charge := self._charges.pop(holder, None)) is not None:
            self._book(charge, -1)
            if charge.accounts.name not in self._held:
                self._usual.pop(charge.accounts.name, None)

    def _book(self, charge: _Charge, sign: int) -> None:
        accounts = charge.accounts
        for account in accounts[: charge.level + 1]:
            _add(self._held, account, sign * charge.size)
        if charge.spent:
            self._spent[charge.level, accounts.critical] += sign * charge.spent
            if charge.level is Level.NAME:
                _add(self._spent_by_label_names, accounts.label_names, sign * charge.spent)

    def clear(self) -> None:
        """Close all accounts."""
        for book in (self._held, self._spent, self._spent_by_label_names, self._usual, self._charges):
            book.clear()


def _name_account(labels: Labels, *, critical: bool) -> int:
    return hash((labels.get("alertname"), critical))


def _add(amounts: Counter[int], account: int, size: int) -> None:
    """Change an account, and close it when it is empty."""
    amounts[account] += size
    if not amounts[account]:
        del amounts[account]
