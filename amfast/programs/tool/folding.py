"""Shortens matchers for people: folds long ones, and puts those of an acknowledgement into words.

All functions take matchers as text, because that is how the history and new acknowledgements have them.
"""

import re
from collections.abc import Mapping, Sequence
from typing import Any, Final

from amfast.model.silence import ACKNOWLEDGED, NAMED, RELEASED

_QUOTED: Final = r'"(?:[^"\\]|\\.)*"'
_MATCHER: Final = re.compile(
    rf'(?P<name>{_QUOTED}|[^\s{{}},=!~"]+)(?P<operator>=~|!~|!=|=)(?P<value>{_QUOTED})'
)
_VALUE_CHARS_MAX: Final = 100
_FOLDED_CHARS: Final = 40
_LABELS_CHARS_MAX: Final = 60
_NAMES_SHOWN: Final = 3
_LOCATING_LABELS: Final = ("pod", "instance", "host", "hostname", "node", "service", "namespace")
"""These labels say best where an alert is, so they are the last to be left out."""


def folded(matchers: str) -> str:
    """Cut each long value, and say how much there is of it."""
    return _MATCHER.sub(_folded_matcher, matchers)


def _folded_matcher(matcher: re.Match[str]) -> str:
    value = matcher["value"][1:-1]
    if len(value) <= _VALUE_CHARS_MAX:
        return matcher[0]
    # Escaped characters are left out, as they separate no alternatives.
    signs = re.sub(r"\\\\(?:\\\\|.)", "", value)
    is_list = "~" in matcher["operator"] and "|" in signs and signs.count("(") <= 1
    size = f"{signs.count('|') + 1} values" if is_list else f"{len(value)} characters"
    return f'{matcher["name"]}{matcher["operator"]}"{value[:_FOLDED_CHARS]}…" ({size})'


def named_alerts(silence: Mapping[str, Any], *, has_ended: bool) -> set[str]:
    """The fingerprints that an acknowledgement holds for, or all that it had. karma's have none."""
    annotations = silence.get("annotations") or {}
    if ACKNOWLEDGED not in annotations:
        return set()
    released = () if has_ended else annotations.get(RELEASED, "").split()
    return set(annotations.get(NAMED, "").split()).difference(released)


def alerts_of(count: int, matcher_sets: Sequence[str]) -> str:
    """``130 alerts of KubePodCrashLooping``, from the matchers of each silence of an acknowledgement."""
    names = sorted({_labels(matchers).get("alertname", "") for matchers in matcher_sets})
    shown = [name[:_VALUE_CHARS_MAX] for name in names if name][:_NAMES_SHOWN]
    others = " and others" if len(shown) < len(names) else ""
    alerts = "1 alert" if count == 1 else f"{count} alerts"
    return f"{alerts} of {', '.join(shown)}{others}" if shown else alerts


def shared_labels(matcher_sets: Sequence[str]) -> str:
    """The labels besides the name that all alerts of an acknowledgement have, as far as they fit into a column."""
    first, *others = map(_labels, matcher_sets)
    texts = [
        folded(f'{name}="{first[name]}"')
        for name in dict.fromkeys([*_LOCATING_LABELS, *first])
        if name != "alertname"
        and first.get(name)
        and all(labels.get(name) == first[name] for labels in others)
    ]
    count = len(texts)
    while count > 1 and len(" ".join(texts[:count])) > _LABELS_CHARS_MAX:
        count -= 1
    ellipsis = " …" if count < len(texts) else ""
    return " ".join(texts[:count]) + ellipsis


def _labels(matchers: str) -> dict[str, str]:
    return {name: value[1:-1] for name, operator, value in _MATCHER.findall(matchers) if operator == "="}
