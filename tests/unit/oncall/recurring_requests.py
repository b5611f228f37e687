"""Asks simulated nodes for recurring silences. Virtual time begins on Friday, 2027-01-15, at 08:00 UTC."""

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from amfast.model.silence import REPEAT, UNTIL
from tests.support.nodes import Nodes

CONFIG = "{route: {receiver: page}, receivers: [{name: page}]}"
RUNS_NOW = "daily 07:00-08:01 UTC"
RESTORE = [{"name": "job", "value": "restore", "isRegex": False}]
Json = dict[str, Any]
PUT_OFF = {"startsAt": "2027-01-15T10:00:00Z", "endsAt": "2027-01-15T11:00:00Z"}


def wish(repeat: str = RUNS_NOW, until: str = "2027-06-30") -> Json:
    matchers = [{"name": "job", "value": "backup", "isRegex": False}]
    annotations = {REPEAT: repeat, UNTIL: until}
    return {"matchers": matchers, "createdBy": "ada", "comment": "", "annotations": annotations}


def post(nodes: Nodes, silence: Json) -> str:
    status, answer = nodes.request("POST", "/silences", silence)
    assert status == 200, answer
    return answer["silenceID"]


def coming(nodes: Nodes) -> list[Json]:
    silences = nodes.request("GET", "/silences")[1]
    return [silence for silence in silences if silence["status"]["state"] != "expired"]


def move_next(nodes: Nodes, starts: str, ends: str) -> None:
    post(nodes, coming(nodes)[-1] | {"startsAt": f"2027-01-{starts}:00Z", "endsAt": f"2027-01-{ends}:00Z"})


@contextmanager
def other_cluster() -> Iterator[Nodes]:
    """All simulated nodes draw the same IDs, so this one first uses up those that an importing node will draw."""
    with Nodes(CONFIG) as nodes:
        for _ in range(5):
            nodes.expire(post(nodes, wish() | PUT_OFF | {"annotations": {}}))
        yield nodes
