"""Makes up alerts for the user's routes and inhibition rules, if there are no saved ones."""

import re
from collections.abc import Callable, Iterator, Sequence
from itertools import chain, cycle, islice
from typing import Final

from amfast.config.types import InhibitRule
from amfast.matching.matcher import Matcher, MatchType
from amfast.matching.regex import literals_of
from amfast.matching.samples import ANY_VALUE, samples
from amfast.programs.load.outage.alerts import GENERATOR_URL, OutageAlerts, annotations_of
from amfast.programs.load.outage.routes import Branch
from amfast.programs.load.outage.saved_alerts import AlertPattern

_CAUSES: Final = 300
"""The alerts of one cause differ only in their instance and pod, so most files make about as many groups."""
_USUAL: Final = OutageAlerts("test")
_PLAINER: Final[Sequence[tuple[str, str | Callable[[re.Match[str]], str]]]] = (
    (r"\(\?[ims]+\)|^\^|\$$", ""),
    (r"\\[dw]", "1"),
    (r"\[\^[^]]*\]", "x"),
    (r"\[(\w)[^]]*\]", r"\1"),
    (r"(?<!\\)\.", "x"),
    (r"(?<![\\(])[*+?]", ""),
    (r"(\w)\{(\d{1,2})[,\d]*\}", lambda match: match[1] * int(match[2])),
    *[(r"(?<!\\)\((?:\?:)?([^()|]*)[^()]*\)", r"\1")] * 3,
)
"""These steps turn a usual regular expression into texts that it may match."""


def fitting_alerts(root: Branch, rules: Sequence[InhibitRule], count: int) -> list[AlertPattern]:
    """The routes get equal shares. Each rule with ``equal`` gets a source, and a target that it inhibits."""
    branches = list(root.all())
    matched = {matcher.name for branch in branches for matcher in branch.matchers}
    grouping = {name for branch in branches for name in branch.group_by or ()}
    # An early route with env!=prod takes all that has no env.
    negative = list(
        dict.fromkeys(matcher for branch in branches for matcher in branch.matchers if matcher.negative)
    )
    seeds = [
        (branch, seed)
        for branch in branches
        for seed in islice(
            (seed for seed in _seeds(branch.needed, negative) if branch in root.taking(seed)), 1
        )
    ] or [(root, {})]
    causes = []
    for cause, (branch, seed) in enumerate(islice(cycle(seeds), max(_CAUSES, len(seeds)))):
        usual = {name: f"{name}-{cause % 7}" for name in sorted(grouping)} | _USUAL.labels(cause)
        if branch not in root.taking(usual | seed):
            usual = {name: value for name, value in usual.items() if name not in matched}
        causes.append(({"alertname": ANY_VALUE} | usual, seed))
    for index, rule in enumerate(rules):
        if rule.equal:
            usual = _USUAL.labels(index) | dict.fromkeys(rule.equal, f"inhibition-{index}")
            causes += [
                (usual, seed) for side in (rule.source, rule.target) for seed in islice(_seeds(side), 1)
            ]
    patterns = []
    for number, (usual, seed) in enumerate(islice(cycle(causes), count)):
        own = _USUAL.labels(number)
        varied = {name: own[name] for name in ("instance", "pod") if name not in matched}
        patterns.append(AlertPattern(usual | varied | seed, annotations_of(number), GENERATOR_URL))
    return patterns


def _seeds(matchers: Sequence[Matcher], avoided: Sequence[Matcher] = ()) -> Iterator[dict[str, str]]:
    """Labels that fulfil the matchers, and then also fail the ``avoided`` ones. They have no other names."""
    guesses = [
        [Matcher(MatchType.EQUAL, matcher.name, value)]
        for matcher in matchers
        if matcher.type is MatchType.REGEXP
        for value in _guesses(matcher.value)
    ]
    names = {matcher.name for matcher in (*matchers, *avoided)}
    for sample in chain(samples(matchers, guesses), samples(matchers, [*guesses, avoided])):
        yield {name: value for name, value in sample.items() if name in names}


def _guesses(expression: str) -> Sequence[str]:
    for part, plainer in _PLAINER:
        expression = re.sub(part, plainer, expression)
    return literals_of(expression) or ()
