"""Measures how fast one node takes and lists the alerts. It runs apart from the outage, whose costs it would blur."""

import time
from http import HTTPStatus
from itertools import batched
from statistics import median
from typing import Final

from msgspec import Struct

from amfast.model.errors import AmfastError
from amfast.programs.load.client import LoadConnection
from amfast.programs.load.outage.alerts import NumberedAlerts
from amfast.programs.load.outage.generator import BATCH
from amfast.programs.load.outage.preparation import after_the_run, stamp_in
from amfast.programs.load.outage.scenario import OutageScenario
from amfast.programs.load.target import POST_TAIL, Target

_LISTS: Final = 3
_SHARE_OF_A_PHASE: Final = 1 / 60
"""Before each list, the alerts are repeated for so long."""
_PATIENCE: Final = 3
"""A list may take so many times the timeout of a request."""


class Intake(Struct, frozen=True):
    new_per_s: float
    repeated_per_s: float
    list_s: float


async def intake_of(target: Target, alerts: NumberedAlerts, scenario: OutageScenario) -> Intake:
    """Ask as one Prometheus does, a request at a time. Only the time until each answer counts. Raises AmfastError."""
    first_end = after_the_run(scenario)
    starts_at = stamp_in(0)
    bodies = [
        b"[%b]" % b",".join([alerts.json(number, starts_at, first_end) for number in batch])
        for batch in batched(range(scenario.alerts), BATCH, strict=False)
    ]
    connection = LoadConnection(target, _PATIENCE * scenario.timeout_s)

    async def seconds_for(*parts: bytes) -> float:
        await connection.open()
        answer = await connection.ask(parts)
        if answer.status != HTTPStatus.OK:
            raise AmfastError(f"a node does not take or list the alerts: {answer.problem or answer.status}")
        return answer.took_ns / 1e9

    async def post_all() -> float:
        old, new = first_end.encode(), after_the_run(scenario).encode()
        took_s = 0.0
        for body in bodies:
            renewed = body.replace(old, new)
            took_s += await seconds_for(target.post_head() + b"%d%b" % (len(renewed), POST_TAIL), renewed)
        return took_s

    try:
        new_s = await post_all()
        repeats_s, lists_s = [], []
        for _ in range(_LISTS):
            until_s = time.monotonic() + _SHARE_OF_A_PHASE * min(scenario.phase_s, OutageScenario().phase_s)
            repeats_s.append(await post_all())
            while time.monotonic() < until_s:
                repeats_s.append(await post_all())
            lists_s.append(await seconds_for(target.get("/api/v2/alerts")))
    finally:
        connection.close()
    return Intake(scenario.alerts / new_s, scenario.alerts / median(repeats_s), median(lists_s))
