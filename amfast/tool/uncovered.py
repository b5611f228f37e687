"""Says why matchers find no alert, because a typing error in one of them would otherwise go unnoticed."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from typing import Final

from amfast.cli.near import near_names
from amfast.matching.matcher import Matcher, MatchType, written
from amfast.model.errors import AmfastError
from amfast.model.notification import receiver_seen
from amfast.tool import formats
from amfast.tool.call import Call

_NAMES_SHOWN: Final = 3


def warn_if_uncovered(matchers: Sequence[Matcher], call: Call, *, begins_later: bool) -> None:
    """Warn if no alert of the node fulfils the matchers of a new silence.

    A silence that begins later is meant for alerts to come, so it gets a warning only if there are near names.
    """
    if reasons := why_no_alert(matchers, call, needs_near=begins_later):
        warning = "Warning: the silence is made, but it covers none of the alerts that the node has now."
        call.warn(formats.lines([warning, *reasons]))


def why_no_alert(matchers: Sequence[Matcher], call: Call, *, needs_near: bool = False) -> list[str]:
    """Indented lines that say why no alert of the node fulfils the matchers; none if one does.

    With ``needs_near`` there are lines only if there are near names.
    """
    # The command has its result already, and keeps it even if the alerts may not be read.
    with suppress(AmfastError), formats.expected():
        alerts = [alert["labels"] for alert in call.api.get("/alerts", _filters(matchers))]
        if any(all(matcher.matches_labels(labels) for matcher in matchers) for labels in alerts):
            return []
        alerts = [alert["labels"] for alert in call.api.get("/alerts")]
        unmet = [one for one in matchers if not any(map(one.matches_labels, alerts))]
        meant = {one: " or ".join(_near(one, alerts)) for one in unmet}
        if any(meant.values()) or not needs_near:
            return [
                formats.printable(f"  No alert has {matcher}." + (f" Did you mean {near}?" if near else ""))
                for matcher, near in meant.items()
            ] or ["  Each matcher fits some alert, but no alert fits all of them."]
    return []


def why_no_receiver(pattern: str, call: Call) -> list[str]:
    """An indented line that names the node's receivers, if a regular expression matches none of them."""
    with suppress(AmfastError), formats.expected():
        names = [receiver["name"] for receiver in call.api.get("/receivers")] if pattern else []
        if names and not any(map(Matcher(MatchType.REGEXP, "receiver", pattern).matches, names)):
            said = f"  No receiver matches {pattern}. There are: {', '.join(names)}."
            if pattern in names:
                said += f" The flag takes a regular expression: write --receiver='{receiver_seen(pattern)}'."
            return [formats.printable(said)]
    return []


def _filters(matchers: Sequence[Matcher]) -> list[tuple[str, str]]:
    """The API's filters differ from a silence for missing labels, so those that an empty value fulfils are left out."""
    return [("filter", str(matcher)) for matcher in matchers if not matcher.matches("")]


def _near(matcher: Matcher, alerts: Sequence[Mapping[str, str]]) -> Iterator[str]:
    """Matchers like this one that some alert fulfils."""
    values = sorted({labels[matcher.name] for labels in alerts if matcher.name in labels})
    if matcher.type is MatchType.EQUAL:
        for value in near_names(matcher.value, values, _NAMES_SHOWN):
            yield written(MatchType.EQUAL, matcher.name, value)
    others = []
    if matcher.type is MatchType.EQUAL and ("*" in matcher.value or "|" in matcher.value):
        with suppress(ValueError):  # It may be no regular expression after all.
            others.append(Matcher(MatchType.REGEXP, matcher.name, _for_wildcards(matcher.value)))
    if matcher.type is MatchType.REGEXP:
        with suppress(ValueError):  # An expression must match the whole value, which people forget.
            others.append(Matcher(MatchType.REGEXP, matcher.name, f".*(?:{matcher.value}).*"))
    if not values:
        names = sorted({name for labels in alerts for name in labels})
        others += (Matcher(matcher.type, name, matcher.value) for name in near_names(matcher.name, names))
    yield from (str(other) for other in others if any(map(other.matches_labels, alerts)))


def _for_wildcards(value: str) -> str:
    return value if ".*" in value else value.replace("*", ".*")
