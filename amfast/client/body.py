"""The body of a request, which may be too large to be in memory whole."""

from collections.abc import Callable, Iterator

from amfast.runtime.slices import STEP_BYTES


class StreamedBody:
    """A body that is written while the server takes it. ``write`` gives the same ``length`` bytes at each call."""

    def __init__(self, length: int, write: Callable[[], Iterator[bytes]]) -> None:
        self._length = length
        self.write = write

    def __len__(self) -> int:
        return self._length

    def __bytes__(self) -> bytes:
        return b"".join(self.write())


Body = bytes | StreamedBody


def chunks_of(body: Body) -> Iterator[bytes]:
    """Return a body in pieces of about ``STEP_BYTES``."""
    if isinstance(body, StreamedBody):
        return body.write()
    return (body[start : start + STEP_BYTES] for start in range(0, len(body), STEP_BYTES))
