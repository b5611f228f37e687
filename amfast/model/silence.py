"""The silence as it is stored, gossiped and listed."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal, NamedTuple

from amfast.model.labels import Labels

SilenceState = Literal["active", "pending", "expired"]


class MatcherSpec(NamedTuple):
    """A matcher as it is stored and gossiped. Its pattern may have come from a peer and need not compile."""

    type: int
    """0 ``=``, 1 ``=~``, 2 ``!=``, 3 ``!~``: the numbers of the wire (docs/alertmanager/storage.md, Messages)."""
    name: str
    pattern: str


@dataclass(frozen=True, slots=True)
class Silence:
    """One silence. The matchers of a set must all match, and one set suffices. Times are nanoseconds since 1970."""

    id: str
    matcher_sets: tuple[tuple[MatcherSpec, ...], ...]
    starts_at_ns: int
    ends_at_ns: int
    updated_at_ns: int
    created_by: str
    comment: str
    annotations: Labels
    unknown: bytes = b""
    """Fields of newer versions, kept as they came so that they survive our own writing."""

    def state(self, now_ns: int) -> SilenceState:
        """The state of the silence at a time.

        A silence that is begun or expired at once gets the time of the update as its start or end. That time
        counts as passed, even if it lies in the future because the clock was ahead and has been corrected.
        """
        if now_ns < self.starts_at_ns != self.updated_at_ns:
            return "pending"
        return "active" if now_ns < self.ends_at_ns != self.updated_at_ns else "expired"


class SilenceNotFound(Exception):  # noqa: N818 - it is an answer more than an error
    """No silence has the id that was asked for."""


class SilenceRefused(Exception):  # noqa: N818
    """A silence cannot be stored. The text of the error is meant for the client that sent it."""
