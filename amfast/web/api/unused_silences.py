"""``/api/v2/silences/unused``: the silences that cover nothing, and why the node may be wrong about that."""

from collections.abc import Iterator
from typing import Final

from amfast.model.health_check import HealthCheckResult
from amfast.model.silence import REPEAT, Silence
from amfast.runtime.clock import Clock
from amfast.runtime.slices import batches
from amfast.web.json_out import json_response
from amfast.web.message import Response, WebRequest
from amfast.web.ports import AlertFilter, Ports

RESENT_NS: Final = 180 * 10**9
"""Prometheus sends its alerts again within this time, with its usual settings."""
_LACKING_ALERTS: Final = frozenset({"lost", "members", "noAnswer", "sharing", "alerts", "flood", "refused"})
"""With problems of these kinds, an alert may fire that this node has not got."""


async def get_unused(ports: Ports, clock: Clock, _request: WebRequest) -> Response:
    """Name the silences, so that a client does not take one that this node lacks for unused."""
    health = await ports.health_check()
    candidates: list[str] = []
    for batch in batches(ports.silences.list()):
        now_ns = clock.now_ns()
        candidates += [silence.id for silence in batch if _is_for_now(silence, now_ns)]
        await clock.pause()
    await ports.silences.wait_indexed()
    counts = await ports.reader.counts_by_silence(AlertFilter())
    unused = [silence_id for silence_id in candidates if silence_id not in counts]
    doubts = _doubts(health, ports.status.uptime.ns or 0)
    return json_response(200, {"doubts": list(doubts), "silenceIDs": unused})


def _is_for_now(silence: Silence, now_ns: int) -> bool:
    """Planned and recurring silences are for alerts to come, and an acknowledgement bridges the gaps of its own."""
    is_active = silence.starts_at_ns <= now_ns < silence.ends_at_ns
    return is_active and REPEAT not in silence.annotations and not silence.is_acknowledgement


def _doubts(health: HealthCheckResult, started_ns: int) -> Iterator[str]:
    if health.now_ns - started_ns < RESENT_NS:
        yield "the node has just started, and Prometheus may not have sent it all alerts yet"
    yield from (problem.text for problem in health.problems if problem.kind in _LACKING_ALERTS)
