"""Makes up alerts that fulfil some matchers, to try routes with."""

from collections.abc import Iterator, Sequence
from typing import Final

from amfast.matching.matcher import Matcher, MatchType
from amfast.matching.regex import literals_of
from amfast.model.labels import Labels

ANY_VALUE: Final = "Example"


def samples(required: Sequence[Matcher], other_lists: Sequence[Sequence[Matcher]]) -> Iterator[Labels]:
    """Different alerts that fulfil the ``required`` matchers, the plainest first.

    The rest differ from it in one label, or in the labels that one list of the ``other_lists`` spells out. For
    ``severity=page`` beside ``env!=dev``, one sample has no ``env`` and another has ``env=dev``.
    """
    values = _values_by_name(required, other_lists)
    if not all(values.values()):
        return
    plainest = {name: choices[0] for name, choices in values.items()}
    changes = [{name: value} for name, choices in values.items() for value in choices]
    changes += [
        {
            matcher.name: value
            for matcher in matchers
            for value in spelled_out(matcher)[:1]
            if value in values[matcher.name]
        }
        for matchers in other_lists
    ]
    for pairs in dict.fromkeys(tuple(change.items() - plainest.items()) for change in changes):
        yield {name: value for name, value in sorted((plainest | dict(pairs)).items()) if value}


def _values_by_name(
    required: Sequence[Matcher], other_lists: Sequence[Sequence[Matcher]]
) -> dict[str, list[str]]:
    """For each label, the values worth trying that the ``required`` matchers allow. Every alert has a name."""
    values = {"alertname": [ANY_VALUE]}
    for matcher in (*required, *(matcher for matchers in other_lists for matcher in matchers)):
        values.setdefault(matcher.name, [""]).extend(spelled_out(matcher))
    return {
        name: [
            value
            for value in dict.fromkeys((*choices, ANY_VALUE))
            if all(matcher.matches(value) for matcher in required if matcher.name == name)
            and (value or name != "alertname")
        ]
        for name, choices in values.items()
    }


def spelled_out(matcher: Matcher) -> tuple[str, ...]:
    """The values that a matcher names. For a pattern such as ``prod-.*`` that is one with a word for the wildcard."""
    if matcher.type in (MatchType.EQUAL, MatchType.NOT_EQUAL):
        return (matcher.value,)
    return literals_of(matcher.value.replace(".*", ANY_VALUE).replace(".+", ANY_VALUE)) or ()
