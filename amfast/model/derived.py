"""Values by name, each of which is made again only when its source has changed."""

from collections.abc import Callable, Mapping
from itertools import compress
from operator import ne


class Derived[Source, Value]:
    """Holds one value for each of the latest sources. Nobody changes the mappings that it takes and gives."""

    def __init__(self) -> None:
        self._sources: Mapping[str, Source] = {}
        self._values: Mapping[str, Value] = {}

    def of(self, sources: Mapping[str, Source], make: Callable[[str], Value]) -> Mapping[str, Value]:
        """Return the values in the order of the sources. It is the same object for as long as those are."""
        if sources is self._sources:
            return self._values
        if list(sources) != list(self._sources):
            self._values = {name: make(name) for name in sources}
        elif changed := list(
            compress(sources, map(ne, sources.values(), self._sources.values(), strict=True))
        ):
            self._values = {**self._values, **{name: make(name) for name in changed}}
        self._sources = sources
        return self._values
