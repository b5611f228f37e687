"""Caches parsed heads of HTTP requests by their bytes, without the digits of ``Content-Length``.

A client sends the same head with every request, except for those digits. The cache keeps what the full parser made of a
head once. It parses nothing itself: a head is found only if all its other bytes are the same and the length is written
in the shortest way. Everything else is left to the full parser.
"""

from typing import Self, final

@final
class Head:
    """A cached head, with the meaning that the caller gave it."""

    @property
    def before(self) -> bytes:
        """The bytes of the head up to the digits, or all of them if it has no length."""

    @property
    def after(self) -> bytes:
        """The bytes of the head after the digits, including the empty line."""

    @property
    def meaning(self) -> object: ...

@final
class Heads:
    """A bounded cache of heads of at most 4 KiB each, which evicts the least recently used ones first."""

    def __new__(cls, heads_max: int) -> Self: ...
    def __init__(self, heads_max: int) -> None: ...
    def __len__(self) -> int: ...
    @property
    def body_at(self) -> int:
        """The offset of the body of the request whose head was found last."""

    @property
    def body_bytes(self) -> int:
        """The length of that request's body, which has at most eight digits."""

    def find(self, data: bytearray, start: int, end: int, last: Head | None) -> Head | None:
        """Return the cached head that begins at ``start``, or None. ``last`` is tried first.

        Raises ValueError unless start and end lie in the data.
        """

    def cut(self, data: bytearray, start: int, end: int) -> tuple[bytes, bytes, bytes] | None:
        """Split the head at ``start`` into the bytes before the digits of its length, the digits, and the rest.

        The last two are empty if it has no length. None if it is not whole, longer than 4 KiB, has several lengths,
        or is written in an unusual way.
        Raises ValueError unless start and end lie in the data.
        """

    def learn(self, before: bytes, after: bytes, meaning: object) -> Head:
        """Cache the meaning of a head that :meth:`cut` has split and the full parser has accepted."""
