"""The keys ``matchers``, ``match`` and ``match_re``, which routes and inhibition rules share."""

from __future__ import annotations

from amfast.config.containers import Pairs
from amfast.config.schema import YamlCursor
from amfast.matching.matcher import Matcher, MatchType, matcher_order
from amfast.model.lazy_regex import lazy_regex

_CLASSIC_NAME = lazy_regex(r"[a-zA-Z_][a-zA-Z0-9_]*")


def check_match(cursor: YamlCursor, side: str, match: Pairs, match_re: Pairs) -> None:
    """Check the names in ``match`` and ``match_re``, whose keys begin with ``side``.

    The classic rules hold in every mode.
    """
    for name, _ in (*match, *match_re):
        if not _CLASSIC_NAME.fullmatch(name):
            cursor.refuse(f"invalid label name {name!r} in {side}match or {side}match_re")


def united(match: Pairs, match_re: Pairs, matchers: tuple[Matcher, ...]) -> tuple[Matcher, ...]:
    """The matchers of all three keys, sorted."""
    if not (match or match_re):
        return matchers  # these are sorted already
    union = [
        *(Matcher(MatchType.EQUAL, name, value) for name, value in match),
        *(Matcher(MatchType.REGEXP, name, f"^(?:{value})$") for name, value in match_re),
        *matchers,
    ]
    return tuple(sorted(union, key=matcher_order))
