"""Makes silences with regular expressions as people write them. Each mutes some of the alerts."""

import asyncio
import json
import time
from typing import Final

from amfast.model.errors import AmfastError
from amfast.programs.load.batch import stamp
from amfast.programs.load.client import LoadConnection
from amfast.programs.load.plan import Plan
from amfast.programs.load.shape import instance_of
from amfast.programs.load.target import POST_TAIL, Target

_PATH: Final = "/api/v2/silences"
_MOST_S: Final = 3600.0
"""The duration of silences if the end of the run is unknown."""
_SLACK_S: Final = 60.0
_OK: Final = 200


async def silence(plan: Plan, target: Target) -> None:
    """Set all silences at one node, which sends them to the others. They end soon after the run.

    Raises AmfastError and OSError.
    """
    connection = LoadConnection(target, plan.timeout_s)
    head = target.post_head(_PATH)
    until_ns = time.time_ns() + int(((plan.duration_s or _MOST_S) + _SLACK_S) * 1e9)
    try:
        for number in range(plan.silences):
            await connection.open()
            body = silence_json(number, plan, until_ns)
            answer = await connection.ask((head + b"%d" % len(body) + POST_TAIL, body))
            if answer.status != _OK:
                raise AmfastError(f"{target} takes no silences: {answer.problem or answer.status}")
            await asyncio.sleep(0)
    finally:
        connection.close()


def silence_json(number: int, plan: Plan, until_ns: int) -> bytes:
    """The JSON of one silence. The silences are spread evenly over the alerts."""
    return json.dumps(
        {
            "matchers": [
                {"name": "instance", "value": expression(number, plan), "isRegex": True},
                {"name": "alertname", "value": "ServiceObjective.*", "isRegex": True},
            ],
            "startsAt": stamp(time.time_ns()),
            "endsAt": stamp(until_ns),
            "createdBy": "amfast-load",
            "comment": f"load test, silence {number}",
        }
    ).encode()


def expression(number: int, plan: Plan) -> str:
    """The beginning of an address, its end, or two addresses. Like most people, it leaves most dots unescaped."""
    first = number * plan.alerts // plan.silences
    address, _, port = instance_of(first).partition(":")
    next_address = instance_of(first + 1).partition(":")[0]
    return (f"{address}.*", f".*{address}:{port}", f"({address}|{next_address}):[0-9]+")[number % 3]
