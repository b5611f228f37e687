"""Skips the flushes that would notify nothing, which are nearly all flushes of a day."""

from collections import defaultdict
from collections.abc import Callable, Iterable, Sequence
from copy import replace
from typing import Final

from amfast.config.types import InhibitRule
from amfast.dispatch.dispatcher import Dispatcher
from amfast.dispatch.flush import Flush
from amfast.dispatch.group import Group
from amfast.dispatch.route import Route
from amfast.matching.matcher_index import MatcherIndex
from amfast.model.labels import Labels, label_values
from amfast.model.timestamp import NS
from amfast.notify.pipeline import Pipeline
from amfast.runtime.clock import Clock

GroupKey = tuple[Route, tuple[str, ...]]
"""A group's route and the values of its group labels."""
NEVER_US: Final = 1 << 60
FAR_NS: Final = 10 * 365 * 24 * 3600 * NS
"""No replay lasts this long."""


class Skipping:
    """Puts off a group's next flush until its pipeline may decide otherwise, or until a silence or an alert changes.

    That is an alert of the group, or one that may inhibit such an alert.
    """

    def __init__(self, clock: Clock, to_monotonic_us: Callable[[int], int]) -> None:
        self._clock = clock
        self._to_monotonic_us = to_monotonic_us
        self.has_repeats = True
        """Without this, a group is flushed only until each of its alerts was notified once."""
        self.is_reloading = True
        """While this is set, groups of two configurations may flush, and nothing is skipped."""

    def follow(self, dispatcher: Dispatcher, rules: Sequence[InhibitRule]) -> None:
        """Begin anew, with the groups of another configuration."""
        self.is_reloading = False
        self._dispatcher = dispatcher
        self._rules = rules
        self._sources: MatcherIndex[int] = MatcherIndex()
        self._targets: MatcherIndex[int] = MatcherIndex()
        for number, rule in enumerate(rules):
            self._sources.add(number, rule.source)
            self._targets.add(number, rule.target)
        self._inhibited: dict[tuple[int, tuple[str, ...]], dict[GroupKey, None]] = defaultdict(dict)
        """The groups with targets of a rule, by the rule's number and the values of its ``equal`` labels."""
        self._skipping: dict[GroupKey, Group] = {}
        self._changed_us = -1

    async def on_concluded(self, group: Group, flush: Flush) -> None:
        """Skip the group's flushes until the next time at which one may notify."""
        if self.is_reloading or group.is_halted:
            return
        pipeline, alerts = self._dispatcher.pipeline_of(group.route), flush.alerts
        if not isinstance(pipeline, Pipeline):
            return  # No other kind says when it may notify next, so none of its flushes is skipped.
        if self.has_repeats:
            change_ns = await pipeline.next_change_ns(flush, alerts)
        elif all(
            delivery.record(flush).notified_or_due.issuperset(alerts.firing)
            for delivery in pipeline.deliveries
        ):
            change_ns = None
        else:
            change_ns = await pipeline.next_change_ns(replace(flush, repeat_interval_ns=FAR_NS), alerts)
        if self._changed_us >= flush.began_us:
            return  # An alert has changed during the flush, which may not have seen it.
        if change_ns is None and not self.has_repeats:
            group.timer.forget_asked()  # It would look for the end of a mute, and none ends any more.
        # The flush before the change is made as well if the two times differ only by rounding.
        until_us = NEVER_US
        if change_ns is not None:
            until_us = self._to_monotonic_us(change_ns) - 2
        if group.due_us is not None and until_us > group.due_us:
            self._skipping[group.route, group.values] = group
            group.timer.skip_until(until_us)

    def on_change(self, labels: Labels) -> None:
        """Flush the groups to which a change of this alert may matter, at their next regular time."""
        keys = dict.fromkeys(
            (route, route.group_values(labels)) for route in self._dispatcher.root.match(labels)
        )
        for number in self._targets.matching(labels):
            self._inhibited[number, label_values(labels, self._rules[number].equal)] |= keys
        for number in self._sources.matching(labels):
            keys |= self._inhibited.get((number, label_values(labels, self._rules[number].equal)), {})
        self._wake(keys)

    def wake_all(self) -> None:
        """Flush all groups at their next regular time, as after a change of the silences."""
        self._wake(tuple(self._skipping))

    def _wake(self, keys: Iterable[GroupKey]) -> None:
        self._changed_us = now_us = self._clock.monotonic_us()
        for key in keys:
            if (group := self._skipping.pop(key, None)) is not None and not group.is_flushing:
                group.timer.skip_until(now_us)
