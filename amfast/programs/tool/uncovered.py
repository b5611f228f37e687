"""Says why matchers find no alert, because a typing error in one of them would otherwise go unnoticed."""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from typing import Final

from amfast.cli.near import near_names
from amfast.matching.matcher import Matcher, MatchType, written
from amfast.model.labels import Labels
from amfast.model.notification import receiver_seen
from amfast.programs.tool import folding, formats
from amfast.programs.tool.call import Call

_NAMES_SHOWN: Final = 3
_PROOF_BYTES: Final = 256 << 10
"""A longer list proves that there are such alerts, and its rest is not fetched."""
_SAMPLE_BYTES: Final = 1 << 20
"""Near names are looked for in this much of a list, which is one or two thousand alerts."""


def warn_if_uncovered(matchers: Sequence[Matcher], call: Call, *, begins_later: bool) -> None:
    """Warn if no alert of the node fulfils the matchers of a new silence.

    A silence that begins later is meant for alerts to come, so it gets a warning only if there are near names.
    """
    if reasons := why_no_alert(matchers, call, needs_near=begins_later):
        warning = "Warning: the silence is made, but it covers none of the alerts that the node has now."
        call.caution(formats.lines([warning, *reasons]))


def why_no_alert(matchers: Sequence[Matcher], call: Call, *, needs_near: bool = False) -> list[str]:
    """Indented lines that say why no alert of the node fulfils the matchers; none if one does.

    With ``needs_near`` there are lines only if there are near names.
    """
    with formats.optional():
        if _may_have_alert(matchers, call):
            return []
        alerts, is_all = _first_alerts([], call, _SAMPLE_BYTES)
        unmet = [
            matcher
            for matcher in matchers
            if not any(map(matcher.matches_labels, alerts))
            and (is_all or not _may_have_alert([matcher], call))
        ]
        if not is_all and 0 < len(unmet) < len(matchers):
            # What was meant is most likely among the alerts that fulfil the other matchers.
            met = [matcher for matcher in matchers if matcher not in unmet]
            alerts += _first_alerts(met, call, _SAMPLE_BYTES)[0]
        meant = {matcher: " or ".join(_near(matcher, alerts)) for matcher in unmet}
        if any(meant.values()) or not needs_near:
            if not meant:
                return ["  Each matcher fits some alert, but no alert fits all of them."]
            return [_no_alert_has(matcher, suggestion) for matcher, suggestion in meant.items()]
    return []


def _no_alert_has(matcher: Matcher, suggestion: str) -> str:
    line = f"  No alert has {folding.folded(str(matcher))}."
    if suggestion:
        line += f" Did you mean {suggestion}?"
    return formats.printable(line)


def why_no_receiver(pattern: str, call: Call) -> list[str]:
    """An indented line that names the node's receivers, if a regular expression matches none of them."""
    with formats.optional():
        names = []
        if pattern:
            names = [receiver["name"] for receiver in call.api.get("/receivers")]
        if names and not any(map(Matcher(MatchType.REGEXP, "receiver", pattern).matches, names)):
            message = f"  No receiver matches {pattern}. There are: {', '.join(names)}."
            if pattern in names:
                message += (
                    f" The flag takes a regular expression: write --receiver='{receiver_seen(pattern)}'."
                )
            return [formats.printable(message)]
    return []


def _may_have_alert(matchers: Sequence[Matcher], call: Call) -> bool:
    """False if it is certain that no alert fulfils the matchers. Raises AmfastError.

    The API's filters take a little more than a silence does, so the alerts that come are checked again.
    """
    alerts, is_all = _first_alerts(matchers, call, _PROOF_BYTES)
    return not is_all or any(all(matcher.matches_labels(labels) for matcher in matchers) for labels in alerts)


def _first_alerts(matchers: Sequence[Matcher], call: Call, bytes_max: int) -> tuple[list[Labels], bool]:
    """The labels of the first alerts that pass a filter, and whether those are all. Raises AmfastError."""
    query = [("filter", str(matcher)) for matcher in matchers]
    alerts, is_all = call.api.first_items("/alerts", query, bytes_max)
    return [alert["labels"] for alert in alerts], is_all


def _near(matcher: Matcher, alerts: Sequence[Labels]) -> Iterator[str]:
    """Matchers like this one that some alert fulfils."""
    values = sorted({labels[matcher.name] for labels in alerts if matcher.name in labels})
    if matcher.type is MatchType.EQUAL:
        for value in near_names(matcher.value, values, _NAMES_SHOWN):
            yield written(MatchType.EQUAL, matcher.name, value)
    variants = []
    if matcher.type is MatchType.EQUAL and ("*" in matcher.value or "|" in matcher.value):
        with suppress(ValueError):  # It may be no regular expression after all.
            variants.append(Matcher(MatchType.REGEXP, matcher.name, _for_wildcards(matcher.value)))
    if matcher.type is MatchType.REGEXP:
        with suppress(ValueError):  # An expression must match the whole value, which people forget.
            variants.append(Matcher(MatchType.REGEXP, matcher.name, f".*(?:{matcher.value}).*"))
    if not values:
        names = sorted({name for labels in alerts for name in labels})
        variants += (Matcher(matcher.type, name, matcher.value) for name in near_names(matcher.name, names))
    yield from (str(variant) for variant in variants if any(map(variant.matches_labels, alerts)))


def _for_wildcards(value: str) -> str:
    return value if ".*" in value else value.replace("*", ".*")
