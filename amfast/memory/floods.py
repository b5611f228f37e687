"""Remembers whose alerts were refused for lack of memory, and words that for the log, the health check and explain."""

import logging
from collections.abc import Iterator
from typing import Final

from msgspec import Struct

from amfast.memory.budget import MemoryBudget
from amfast.memory.shares import Level
from amfast.model.goquote import quote
from amfast.model.health_check import FLOOD_CHARS_MAX, FLOOD_LASTS_MS, Flood
from amfast.model.labels import Labels
from amfast.model.metric import Family
from amfast.runtime.clock import Clock

FLOODS_MAX: Final = 20
"""Further floods are counted together, so that they cannot fill the log or the metrics."""
KEPT_US: Final = 86_400 * 1_000_000
"""Explain names a flood for this long, as people ask the next morning why they were not paged."""
_LOG_AGAIN_US: Final = 60_000_000
_MANY_NAMES: Final = "many names"


class _Refusals(Struct):
    """The refusals of one flood."""

    alertname: str
    """This is empty if its alerts have many names."""
    count: int = 0
    last_us: int = 0
    logged_us: int | None = None


class Floods:
    """The floods of the last day, each under the words that describe its alerts."""

    def __init__(self, budget: MemoryBudget, clock: Clock, log: logging.Logger) -> None:
        self._budget = budget
        self._clock = clock
        self._log = log
        self._by_description: dict[str, _Refusals] = {}

    def note(self, labels: Labels, level: Level) -> str:
        """Count a refused alert, and return the ``alertname`` of its flood, if that has one.

        ``level`` says what the alerts of the flood have in common.
        """
        now_us = self._clock.monotonic_us()
        alertname = labels.get("alertname", "")[:FLOOD_CHARS_MAX] if level is Level.NAME else ""
        if alertname:
            description = f"alertname={quote(alertname)}"
        elif level is Level.NOTHING:
            description = _MANY_NAMES
        else:
            description = f"the labels {', '.join(labels)[:FLOOD_CHARS_MAX]}"
        if description not in self._by_description:
            if not self._has_room(now_us):
                description, alertname = _MANY_NAMES, ""
            self._by_description.setdefault(description, _Refusals(alertname))
        refusals = self._by_description[description]
        refusals.count += 1
        refusals.last_us = now_us
        if refusals.logged_us is None or now_us - refusals.logged_us >= _LOG_AGAIN_US:
            refusals.logged_us = now_us
            attrs = {"flood": description, "refused": refusals.count, "remedy": self._remedy()}
            self._log.error("Memory is short, so new alerts of a flood are refused", extra={"attrs": attrs})
        return alertname

    def _has_room(self, now_us: int) -> bool:
        """Whether another flood can be named, if need be in the place of one that is over."""
        if len(self._by_description) < FLOODS_MAX:
            return True
        description, oldest = min(self._by_description.items(), key=lambda item: item[1].last_us)
        if now_us - oldest.last_us < FLOOD_LASTS_MS * 1000:
            return False
        del self._by_description[description]
        return True

    def _remedy(self) -> str:
        limit = self._budget.limit
        return (
            "correct the rule that makes them, or drop them with alert_relabel_configs; "
            f"or give the node more than the {limit.limit_bytes >> 20} MiB of {limit.source}"
        )

    def _recent(self) -> dict[str, _Refusals]:
        since_us = self._clock.monotonic_us() - KEPT_US
        return {text: each for text, each in self._by_description.items() if each.last_us > since_us}

    def reported(self) -> tuple[Flood, ...]:
        """The floods as the health check and explain show them."""
        now_us = self._clock.monotonic_us()
        return tuple(
            Flood(refusals.alertname, description, self._remedy(), (now_us - refusals.last_us) // 1000)
            for description, refusals in self._recent().items()
        )

    def metrics(self) -> Iterator[Family]:
        yield Family(
            "amfast_flood_refused_alerts_total",
            "counter",
            "New alerts that were refused for lack of memory, by the alertname or the labels of their flood.",
            [((each.alertname or text,), float(each.count)) for text, each in self._recent().items()],
            ("flood",),
        )
