"""Tells a flood from other alerts: an account may hold half of the reserve that the others have left.

So the first flood leaves half of the reserve, and a second one a quarter. An account that was large before it needed
the reserve gets nothing of it.

**Who an account stands for depends on the flood.** Most floods have one ``alertname``. But each alert of a flood may
have a new name, or even new label names. So there are three levels, each with a reserve of its own:

1. the alerts of one ``alertname``;
2. the first few alerts of every name, by the names of their labels;
3. the first few alerts of every set of label names, all together.

**A name may be shared.** If KubePodCrashLooping runs away in one namespace, the same alert in another is no part of the
flood. So a large account learns the labels that most of its alerts have, and an alert that differs in one of those gets
an account of its own.

Critical alerts have their own accounts and reserves on each level, so no flood of warnings can touch them.
"""

from collections import Counter
from enum import IntEnum
from itertools import islice
from typing import NamedTuple

from amfast.memory import CRITICAL_FACTOR, FIRST_BYTES, FIRST_RESERVE, MEASURED_BYTES, RESERVE, SAMPLE_ALERTS
from amfast.memory.budget import MemoryBudget
from amfast.model.labels import Labels
from amfast.model.severity import is_critical


class Level(IntEnum):
    """What the alerts of an account have in common."""

    NAME = 0
    LABEL_NAMES = 1
    NOTHING = 2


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
        self._sample.update(islice(labels.items(), SAMPLE_ALERTS))  # An alert may have thousands.
        self._sampled += 1
        if self._sampled < SAMPLE_ALERTS:
            return
        usual = {pair for pair, count in self._sample.items() if 4 * count >= 3 * SAMPLE_ALERTS}
        # A sender goes through its series in order, so one sample may have only one instance.
        self.labels = dict(sorted(usual & self.labels.items() if self._has_learned else usual))
        self._sample.clear()
        self._sampled, self._has_learned = 0, True


class Shares:
    """Divides the reserves among alerts, or among flushes."""

    def __init__(self, budget: MemoryBudget) -> None:
        self._budget = budget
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

    def account_of(self, labels: Labels, level: Level | None) -> int:
        """A number for an alert's account on a level, or else on that on which it is judged."""
        accounts = self._accounts_of(labels)
        return accounts[self._level_of(accounts) if level is None else level]

    def _level_of(self, accounts: _Accounts) -> Level:
        for level in (Level.NAME, Level.LABEL_NAMES):
            if self._held[accounts[level]] >= FIRST_BYTES:
                return level
        return Level.NOTHING

    def refusing_level(self, labels: Labels, size: int) -> Level | None:
        """The level at which an alert cannot have so many bytes of a reserve; None if they are granted."""
        accounts = self._accounts_of(labels)
        level = self._level_of(accounts)
        reserve = (RESERVE if level is Level.NAME else FIRST_RESERVE) * (
            CRITICAL_FACTOR if accounts.critical else 1
        )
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
        charge = self._charges[holder] = _Charge(accounts, size, self._level_of(accounts), spent)
        self._book(charge, 1)
        # What the reserve admits says nothing of the flood: a second outage would make it unlearn its labels.
        name = _name_account(labels, critical=accounts.critical)
        if self._held[name] > MEASURED_BYTES and (not is_from_reserve or name == accounts.name):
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
