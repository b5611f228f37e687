"""The keys ``matchers``, ``match`` and ``match_re``, which routes and inhibition rules share."""

import re
from collections.abc import Iterable

from amfast.config.containers import Pairs, entries
from amfast.config.nodes import Mapping, Scalar
from amfast.config.schema import YamlCursor
from amfast.matching.matcher import Matcher, MatchType, matcher_order
from amfast.matching.slips import slip_in_name, slip_in_value

_CLASSIC_NAME = re.compile(r"[a-zA-Z_][a-zA-Z0-9_]*")


def check_match(cursor: YamlCursor, side: str, match: Pairs, match_re: Pairs) -> None:
    """Check the names in ``match`` and ``match_re``, whose keys begin with ``side``.

    The classic rules hold in every mode.
    """
    for name, _ in (*match, *match_re):
        if not _CLASSIC_NAME.fullmatch(name):
            cursor.refuse(f"invalid label name {name!r} in {side}match or {side}match_re")
    warn_of_values(cursor, f"{side}match")
    warn_of_values(cursor, f"{side}match_re")


def warn_of_names(cursor: YamlCursor, key: str, names: Iterable[str]) -> None:
    """Warn of the label names under a key of a block that no alert has."""
    for slip in filter(None, map(slip_in_name, names)):
        cursor.at_key(key, cursor.values[key]).warn(f"no alert has such a label, as {slip}")


def warn_of_values(cursor: YamlCursor, key: str) -> None:
    """Warn of the values that no label has, in a map from label names under a key of a block."""
    node = cursor.values.get(key)
    if not isinstance(node, Mapping) or key in cursor.invalid_keys:
        return
    for entry in entries(cursor.at_key(key, node)):
        if isinstance(value := entry.node, Scalar) and (
            slip := slip_in_value(value.text, is_quoted=not value.plain, is_expression=key.endswith("_re"))
        ):
            entry.warn(f"does not work, as {slip}")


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
