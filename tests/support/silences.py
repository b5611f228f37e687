"""Builds a store of silences on a virtual clock, and silences for it."""

import itertools
import logging
from copy import replace

from amfast.model.silence import MatcherSpec, Silence
from amfast.mute.silences import SilenceLimits, Silences
from tests.support.virtual import VirtualClock

HOUR_NS = 3600 * 10**9
JOB_A = (MatcherSpec(0, "job", "a"),)


def build(
    clock: VirtualClock, changes: list[bytes] | None = None, *, retention_ns: int = HOUR_NS, **limits: int
) -> Silences:
    ids = (f"id-{number}" for number in itertools.count(1))
    silences = Silences(
        clock=clock,
        retention_ns=retention_ns,
        new_id=lambda: next(ids),
        log=logging.getLogger("test"),
        limits=SilenceLimits(**limits),
    )
    if changes is not None:
        silences.on_change = changes.append
    return silences


def wish(clock: VirtualClock, starts_s: float = 0, ends_s: float = 60, **fields: object) -> Silence:
    """A silence as a client asks for it, times relative to now."""
    now_ns = clock.now_ns()
    silence = Silence(
        "", (JOB_A,), now_ns + int(starts_s * 1e9), now_ns + int(ends_s * 1e9), 0, "me", "why", {}
    )
    return replace(silence, **fields)  # type: ignore[arg-type]
