"""Keeps account, for each receiver, of what it must be notified of, and of what it must not be notified of twice."""

from collections import defaultdict
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field

Group = tuple[str, str]
"""A receiver, and the key of a group."""


@dataclass
class Account:
    """What a receiver was notified of, for one group."""

    firing: frozenset[str] = frozenset()
    """The firing alerts of the last notification."""
    resolved: frozenset[str] = frozenset()
    burning: set[str] = field(default_factory=set)
    """The alerts that were notified as firing, and not as resolved since."""
    waiting: set[str] = field(default_factory=set)
    """The alerts notified as firing whose resolution some group still has to notify."""
    tried: frozenset[str] = frozenset()
    """The alerts that were sent as firing, but not delivered."""


class Accounts:
    """The accounts of all receivers and groups."""

    def __init__(self) -> None:
        self._accounts: defaultdict[Group, Account] = defaultdict(Account)

    def has_reason(self, group: Group, firing: Collection[str], resolved: Collection[str]) -> bool:
        """Whether a notification has anything that was not notified before."""
        before = self._accounts[group]
        if not before.firing.issuperset(firing):
            return True
        if not before.tried.isdisjoint(resolved):
            return True
        # A reload may have renamed the group in which the alert was tried.
        ended = frozenset(resolved) - before.resolved
        if any(
            receiver == group[0] and other.tried & ended for (receiver, _), other in self._accounts.items()
        ):
            return True
        if not firing:
            return not before.burning.isdisjoint(resolved)
        return not before.resolved.issuperset(resolved)

    def note_attempt(self, group: Group, firing: Collection[str]) -> None:
        """Note a notification that may not be delivered. If its alerts end, the receiver may be told so."""
        self._accounts[group].tried |= frozenset(firing)

    def note_unconfirmed(self, group: Group, resolved: Collection[str]) -> None:
        """Note resolutions that may have arrived although their attempt fails. A relapse is news then."""
        self._accounts[group].firing -= frozenset(resolved)

    def record(self, group: Group, firing: Collection[str], resolved: Collection[str]) -> None:
        """Note a notification that was delivered."""
        account = self._accounts[group]
        account.firing, account.resolved = frozenset(firing), frozenset(resolved)
        account.tried = account.tried.difference(firing, resolved)
        account.burning = account.burning.difference(resolved).union(firing)
        account.waiting = account.waiting.difference(resolved).union(firing)

    def forget_others(self, routed: Mapping[str, Collection[Group]]) -> None:
        """A configuration routes alerts to these groups, so other groups can no longer notify their resolution."""
        for group, account in self._accounts.items():
            account.waiting = {name for name in account.waiting if group in routed[name]}

    def missing(
        self, firing: Collection[str], routed: Mapping[str, Collection[Group]]
    ) -> set[tuple[Group, str]]:
        """The groups and alerts whose firing or resolution is still to be notified, if only these fire."""
        begun = {(group, name) for name in firing for group in routed[name]}
        known = {(group, name) for group, account in self._accounts.items() for name in account.burning}
        waiting = {(group, name) for group, account in self._accounts.items() for name in account.waiting}
        return (begun - known) | (waiting - begun)
