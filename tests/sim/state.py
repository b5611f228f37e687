"""The smallest replicated state: values by key, of which the last one written counts."""

from collections.abc import Callable, Iterator

import msgpack  # type: ignore[import-untyped]


class LastWriterWins:
    """Values with a timestamp. The later one counts. ``on_news`` is called with each key that a merge has changed."""

    def __init__(self, on_news: Callable[[str], None]) -> None:
        self.values: dict[str, tuple[int, bytes]] = {}
        self._on_news = on_news

    def put(self, key: str, stamp: int, value: bytes) -> bytes:
        """Write a value, and return the record for the other nodes."""
        self.values[key] = (stamp, value)
        return _encode({key: (stamp, value)})

    def marshalling(self) -> Iterator[bytes]:
        """Yield all records, in the order of the keys."""
        yield _encode(dict(sorted(self.values.items())))

    def merge(self, data: bytes) -> int:
        """Merge the records that are newer, and return their number. Raises ValueError."""
        changed = 0
        for key, (stamp, value) in msgpack.unpackb(data).items():
            if key not in self.values or stamp > self.values[key][0]:
                self.values[key] = (stamp, value)
                self._on_news(key)
                changed += 1
        return changed


def _encode(values: dict[str, tuple[int, bytes]]) -> bytes:
    packed: bytes = msgpack.packb(values)
    return packed
