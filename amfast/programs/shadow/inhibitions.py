"""Says when Alertmanager may have lost an inhibition that amfast keeps.

For each rule and each set of ``equal`` labels, Alertmanager before 0.34.1 remembers one source: the one that ends
last. It then inhibits nothing if that source has ended. Nor does it inhibit if the source and the target both match
both sides of the rule. Either lasts until another source is repeated.

For example, kube-prometheus-stack mutes ``InfoInhibitor`` by a rule without ``source_matchers``, so every alert is a
source. A new ``InfoInhibitor`` ends later than ``Watchdog``, takes its place, and is notified.
"""

import re
from bisect import bisect_right
from collections import defaultdict
from collections.abc import Sequence
from functools import cache
from operator import attrgetter
from typing import Final

from amfast.config.types import InhibitRule
from amfast.matching.matcher import Matcher
from amfast.matching.matcher_index import fulfils_any
from amfast.model.labels import Labels
from amfast.model.span import Span
from amfast.model.timestamp import NS
from amfast.programs.shadow.observed import WatchedFiring

_ENDED_SOURCE_NS: Final = 1800 * NS
"""Prometheus repeats a resolution for 15 minutes. Up to 15 minutes later, Alertmanager drops what it had remembered."""


def remembers_one_source(version: str) -> bool:
    """Whether a node that reports this version loses inhibitions in that way."""
    numbers = tuple(map(int, re.findall(r"[0-9]{1,9}", version)[:3]))
    return "+amfast" not in version and numbers < (0, 34, 1)


class RememberedSources:
    """Knows the inhibition rules and all firings of a run."""

    def __init__(self, rules: Sequence[InhibitRule], firings: Sequence[WatchedFiring]) -> None:
        self._rules = rules
        self._firings = firings
        self._misleading = cache(self._find_misleading)

    def may_mislead(self, labels: Labels, at_ns: int) -> bool:
        """Whether Alertmanager may have remembered a source at that time that does not inhibit this target."""
        for number, rule in enumerate(self._rules):
            if _fulfils(labels, rule.target):
                by_equal = self._misleading(number, _fulfils(labels, rule.source))
                spans = by_equal.get(_equal_values(rule, labels), [])
                begun = bisect_right(spans, at_ns, key=attrgetter("since_ns"))
                if begun and at_ns <= spans[begun - 1].until_ns:
                    return True
        return False

    def is_always_muted(self, labels: Labels) -> bool:
        """Whether nobody wants to hear of an alert: its severity says so, and any other alert inhibits it.

        The rule alone is not enough, as a team may have forgotten its source, and relies on the pages that get through.
        """
        without_source = (rule for rule in self._rules if not (rule.source or rule.equal))
        return labels.get("severity") == "none" and any(
            _fulfils(labels, rule.target) for rule in without_source
        )

    def _find_misleading(self, number: int, is_for_source: bool) -> dict[tuple[str, ...], list[Span]]:
        """By equal labels, the spans with such a source, in their order. None ends before an earlier one.

        ``is_for_source`` says whether the target in question matches the source side too.
        """
        rule = self._rules[number]
        by_equal = defaultdict(list)
        for firing in self._firings:
            if _fulfils(firing.labels, rule.source):
                misleads_while_firing = is_for_source and _fulfils(firing.labels, rule.target)
                begin = firing.arrived if misleads_while_firing else firing.ended
                span = Span(begin.since_ns, firing.ended.until_ns + _ENDED_SOURCE_NS)
                by_equal[_equal_values(rule, firing.labels)].append(span)
        for spans in by_equal.values():
            spans.sort()
            for later in range(1, len(spans)):
                until_ns = max(spans[later].until_ns, spans[later - 1].until_ns)
                spans[later] = spans[later]._replace(until_ns=until_ns)
        return by_equal


def _fulfils(labels: Labels, matchers: Sequence[Matcher]) -> bool:
    return fulfils_any((matchers,), labels, None)


def _equal_values(rule: InhibitRule, labels: Labels) -> tuple[str, ...]:
    return tuple(labels.get(name, "") for name in rule.equal)
