"""Finds matchers that cover some alerts, and as few others as matchers can."""

import re
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from typing import Final, NamedTuple

from amfast.matching.matcher import MatchType
from amfast.model.labels import Labels
from amfast.model.silence import MatcherSpec

ALERTS_MAX: Final = 200
"""One silence lists the values of at most this many alerts, so that its expressions stay quick to read."""
CHARS_MAX: Final = 12_000
"""A silence for several alerts lists at most this many characters."""
_SEPARATE: Final = ("alertname", "severity")
"""Alerts that differ in these labels never share a silence, or Go members would mute a worse severity too."""
_ALWAYS_NAMED: Final = (*_SEPARATE, "instance")
"""If the alerts lack one of these labels, the matchers say so, so that Go members mute none that has it."""
_SPECIAL: Final = re.compile(r"[\\.+*?()|\[\]{}^$]")


class CoveredAlerts(NamedTuple):
    """Some alerts with the same label names, and the values that they have for each."""

    alerts: Sequence[Labels]
    values: Mapping[str, Sequence[str]]

    def matchers(self) -> tuple[MatcherSpec, ...]:
        """One matcher for each label."""
        matchers = []
        for name, values in self.values.items():
            if len(values) == 1:
                matchers.append(MatcherSpec(int(MatchType.EQUAL), name, values[0]))
            else:
                pattern = "|".join(_SPECIAL.sub(r"\\\g<0>", label_value) for label_value in values)
                matchers.append(MatcherSpec(int(MatchType.REGEXP), name, pattern))
        return tuple(matchers)

    def covers(self, labels: Labels) -> bool:
        """Whether the matchers take an alert."""
        return all(labels.get(name, "") in values for name, values in self.values.items())


def coverages(alerts: Sequence[Labels], avoided: Sequence[Labels] = ()) -> Iterator[CoveredAlerts]:
    """Divide alerts among silences. No combination of values covers one of the ``avoided``."""
    alike: dict[tuple[object, ...], list[Labels]] = defaultdict(list)
    for labels in alerts:
        alike[*map(labels.get, _SEPARATE), *sorted(labels)].append(labels)
    for similar_alerts in alike.values():
        similar_alerts.sort(key=lambda labels: sorted(labels.items()))
        for start in range(0, len(similar_alerts), ALERTS_MAX):
            yield from _divided(similar_alerts[start : start + ALERTS_MAX], avoided)


def _divided(alerts: Sequence[Labels], avoided: Sequence[Labels]) -> Iterator[CoveredAlerts]:
    names = sorted({*alerts[0], *_ALWAYS_NAMED})
    whole = CoveredAlerts(
        alerts, {name: sorted({labels.get(name, "") for labels in alerts}) for name in names}
    )
    covered = list(filter(whole.covers, avoided))
    chars = sum(
        len(label_value) for values in whole.values.values() if len(values) > 1 for label_value in values
    )
    if len(alerts) == 1 or not (covered or chars > CHARS_MAX):
        yield whole
        return
    half = len(alerts) // 2
    yield from _divided(alerts[:half], covered)
    yield from _divided(alerts[half:], covered)
