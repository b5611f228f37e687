"""Causes entries in the history of a node, and reads them."""

import random

from amfast.model.silence import MatcherSpec, Silence
from amfast.model.timestamp import NS
from tests.support.histories import Entry, NodeWithHistory

HOUR_S = 3600


def silence(node: NodeWithHistory, name: str, value: str, hours: float = 1) -> str:
    now_ns = node.clock.now_ns()
    ends_ns = now_ns + int(hours * HOUR_S) * NS
    wish = Silence("", ((MatcherSpec(0, name, value),),), now_ns, ends_ns, 0, "ops", "node drain", {})
    return node.app.silences.set(wish)


def kinds(entries: list[Entry]) -> list[str]:
    return [entry["event"] for entry in entries]


def long_text(size: int, seed: int) -> str:
    """A text that cannot be compressed much."""
    return random.Random(seed).randbytes(size // 2).hex()


def instances(entry: Entry) -> list[str]:
    return sorted(one["labels"]["instance"] for one in entry["alerts"])
