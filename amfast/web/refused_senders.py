"""Remembers for the health whose alerts the access rules have refused."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Final

from amfast.runtime.clock import Clock
from amfast.web.message import Request

_REPEATED_US: Final = 300_000_000
"""A sender that is still refused tries again within this time."""
_TRIES_OF_A_PROGRAM: Final = 3
_SENDERS_MAX: Final = 200


@dataclass(slots=True)
class _RefusedSender:
    tries: int = 0
    is_locked_out: bool = False
    until_us: int = 0


class RefusedSenders:
    """Tells a program that is locked out, which loses pages, from a person who has tried a command."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._by_sentence: dict[str, _RefusedSender] = {}
        """The sender that was refused last comes last."""

    def note(self, request: Request, why: str) -> None:
        now_us, address = self._clock.monotonic_us(), request.client.address or "a local process"
        sentence = f"alerts from {address} were refused in the last five minutes: {why}"
        sender = self._by_sentence.pop(sentence, None)
        if sender is None or sender.until_us <= now_us:
            sender = _RefusedSender()
        sender.tries += 1
        sender.until_us = now_us + _REPEATED_US
        is_prometheus = (request.header(b"user-agent") or "").startswith("Prometheus/")
        sender.is_locked_out |= is_prometheus or sender.tries >= _TRIES_OF_A_PROGRAM
        self._by_sentence[sentence] = sender
        if len(self._by_sentence) > _SENDERS_MAX:
            del self._by_sentence[next(iter(self._by_sentence))]

    def sentences(self, *, is_locked_out: bool) -> list[str]:
        now_us = self._clock.monotonic_us()
        return sorted(
            sentence
            for sentence, sender in self._by_sentence.items()
            if now_us < sender.until_us and sender.is_locked_out == is_locked_out
        )
