"""Remembers for the health check which senders, sidecars and proxies the access rules have refused."""

from typing import Final

from msgspec import Struct

from amfast.runtime.clock import Clock
from amfast.web.message import WebRequest

_REPEATED_US: Final = 300_000_000
"""A client that is still refused tries again within this time."""
_TRIES_OF_A_PROGRAM: Final = 3
_PERSISTS_US: Final = 100_000_000
"""A person who is refused tries a few times in a row. A program is still at it after this time."""
_CLIENTS_MAX: Final = 200


class _RefusedClient(Struct):
    address: str
    user: str | None
    since_us: int
    tries: int = 0
    is_locked_out: bool = False
    excused_by: frozenset[str | None] = frozenset()
    until_us: int = 0


class RefusedPrograms:
    """Tells a program that is locked out from a person who has tried a command. ``subject`` is what they bring."""

    def __init__(self, subject: str, clock: Clock) -> None:
        self._subject = subject
        self._clock = clock
        self._by_sentence: dict[str, _RefusedClient] = {}
        """The client that was refused last comes last."""

    def note(self, request: WebRequest, why: str) -> None:
        now_us = self._clock.monotonic_us()
        address = request.client.address or "a local process"
        sentence = f"{self._subject} from {address} were refused in the last five minutes: {why}"
        client = self._by_sentence.pop(sentence, None)
        if client is None or client.until_us <= now_us:
            client = _RefusedClient(request.client.address, request.user, now_us)
        client.tries += 1
        client.until_us = now_us + _REPEATED_US
        is_prometheus = (request.header(b"user-agent") or "").startswith("Prometheus/")
        persists = client.tries >= _TRIES_OF_A_PROGRAM and now_us - client.since_us >= _PERSISTS_US
        client.is_locked_out |= is_prometheus or persists
        self._by_sentence[sentence] = client
        if len(self._by_sentence) > _CLIENTS_MAX:
            del self._by_sentence[next(iter(self._by_sentence))]

    def note_admitted(self, request: WebRequest) -> None:
        """End the failure of a client that gets in now.

        One without a user is known only by its address, which other programs may share. So each user who gets in
        from there excuses it only once.
        """
        for client in self._by_sentence.values():
            may_be_same = client.user == request.user or (
                client.user is None and request.user not in client.excused_by
            )
            if may_be_same and client.address == request.client.address:
                client.is_locked_out = False
                client.excused_by |= {request.user}

    def forget(self) -> None:
        self._by_sentence.clear()

    def sentences(self, *, is_locked_out: bool) -> list[str]:
        now_us = self._clock.monotonic_us()
        return sorted(
            sentence
            for sentence, client in self._by_sentence.items()
            if now_us < client.until_us and client.is_locked_out == is_locked_out
        )
