"""Works out when each alert of a group is old enough for a receiver with ``min_age`` (docs/on-call.md)."""

from __future__ import annotations

from collections.abc import Collection, Generator
from itertools import pairwise

from amfast.dispatch.flush import Ages, spacing_ns
from amfast.model.flush_alerts import Alerts
from amfast.runtime.slices import STEP_ITEMS


def young_alerts(
    alerts: Alerts, muted: frozenset[int], before: Ages, min_age_ns: int, now_ns: int
) -> Generator[None, None, tuple[dict[int, int], Ages]]:
    """Give, by hash, when each firing alert that is too young will be due, and what the group has to remember.

    ``alerts`` fire and are not muted. The hashes of the group's other firing alerts are ``muted``.
    """
    apart_ns, hashes = spacing_ns(min_age_ns), alerts.hashes
    counted: dict[int, tuple[int, int]] = {}
    of_age_ns: dict[int, int] = {}
    received_ns: dict[int, int] | None = None
    for start in range(0, len(alerts), STEP_ITEMS):
        for position, starts_ns in enumerate(alerts.starts_ns(start, STEP_ITEMS), start):
            one, since_ns = hashes[position], starts_ns
            known = before.counted.get(one)
            if known is not None and starts_ns <= known[0]:  # With a later start it has fired anew.
                counted[one], since_ns = known, known[1]
            elif one in before.muted:
                counted[one], since_ns = (starts_ns, now_ns), now_ns
            elif starts_ns > now_ns:
                # It was posted with an end and no start. A restart must not begin its count anew.
                if received_ns is None:
                    received_ns = yield from _received_ns(alerts.without(alerts.begun_before(now_ns + 1)))
                since_ns = min(received_ns[one], now_ns)
                counted[one] = starts_ns, since_ns
            if since_ns + min_age_ns > now_ns - 2 * apart_ns:
                of_age_ns[one] = since_ns + min_age_ns
        yield
    due_ns = _spaced(set(of_age_ns.values()), apart_ns)
    young = {one: due_ns[at_ns] for one, at_ns in of_age_ns.items() if due_ns[at_ns] > now_ns}
    return young, Ages(muted, counted)


def _received_ns(alerts: Alerts) -> Generator[None, None, dict[int, int]]:
    """By hash, when the cluster last received each alert."""
    received_ns = {}
    for alert_hash, alert in zip(alerts.hashes, alerts, strict=True):
        received_ns[alert_hash] = alert.updated_at.ns
        if len(received_ns) % STEP_ITEMS == 0:
            yield
    return received_ns


def _spaced(times_ns: Collection[int], apart_ns: int) -> dict[int, int]:
    """Put off each time that follows another closely, or every alert of a storm would have its own notification.

    The result depends on nothing but the times, so all nodes and explain come to the same.
    """
    due_ns = {one: one for one in times_ns}
    for earlier, later in pairwise(sorted(times_ns)):
        if later - earlier < apart_ns:
            due_ns[later] = later + -later % apart_ns
    return due_ns
