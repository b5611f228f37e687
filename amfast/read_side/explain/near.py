"""Finds the labels that somebody may have meant, if no alert has the ones that were given."""

from collections.abc import Iterable
from itertools import islice
from typing import Final

from amfast.alerts.store import AlertStore
from amfast.cli.near import near_names
from amfast.model.labels import Labels
from amfast.runtime.clock import Clock
from amfast.runtime.slices import STEP_ITEMS

_GIVEN_MAX: Final = 5
_KNOWN_MAX: Final = 2000
"""Of each label, and of the names of labels, at most so many are compared, as a comparison is slow."""
_SHOWN: Final = 3


async def near_labels(
    typed: Labels, store: AlertStore, past_alerts: Iterable[Labels], clock: Clock
) -> tuple[tuple[str, str], ...]:
    """Suggest labels of stored or past alerts that are spelt like those typed labels that no alert has."""
    wrong = dict(islice(typed.items(), _GIVEN_MAX))
    values: dict[str, set[str]] = {name: set() for name in wrong}
    names: set[str] = set()

    def note(alerts: Iterable[Labels]) -> None:
        for labels in alerts:
            if len(names) < _KNOWN_MAX:
                names.update(labels)
            for name in wrong.keys() & labels.keys():
                if labels[name] == wrong[name]:
                    del wrong[name]
                elif len(values[name]) < _KNOWN_MAX:
                    values[name].add(labels[name])

    note(past_alerts)
    start = -1
    while start and wrong:
        start, batch = store.table.having([], max(start, 0), STEP_ITEMS)
        note(alert.labels for alert in batch)
        await clock.pause()
    suggestions = []
    for name, value in wrong.items():
        if values[name]:
            suggestions += [(name, near_value) for near_value in await _near(value, values[name], clock)]
        else:
            suggestions += [(near_name, value) for near_name in await _near(name, names, clock)]
    return tuple(suggestions[:_SHOWN])


async def _near(typed: str, candidates: set[str], clock: Clock) -> list[str]:
    """The nearest names, found in steps."""
    names = sorted(candidates)
    step = 20
    best: list[str] = []
    for start in range(0, len(names), step):
        best = near_names(typed, [*best, *names[start : start + step]], _SHOWN)
        await clock.pause()
    return best
