"""Long searches on virtual time."""

from collections.abc import Callable, Iterable

import pytest

from amfast._ext.matching.regex_search import Regex
from amfast.matching import search_thread
from amfast.matching.regex import Pattern
from amfast.web.message import Part


class HeldSearches:
    """Stands in for the threads of searches, which end only after :meth:`release`.

    A long search anywhere else would hold the event loop, and fails the test.
    """

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.begun = 0
        self._held: list[Callable[[], None]] | None = []
        self._is_in_thread = False
        search_to_end = Pattern._search_to_end

        def checked(pattern: Pattern, program: Regex, value: str) -> bool:
            assert self._is_in_thread, "a long search holds the event loop"
            return search_to_end(pattern, program, value)

        monkeypatch.setattr(Pattern, "_search_to_end", checked)
        monkeypatch.setattr(search_thread, "_begin", self._start)

    def _start(self, target: Callable[[], None]) -> None:
        self.begun += 1
        if self._held is None:
            self._run(target)
        else:
            self._held.append(target)

    def _run(self, target: Callable[[], None]) -> None:
        self._is_in_thread = True
        try:
            target()
        finally:
            self._is_in_thread = False

    def release(self) -> None:
        """Let the searches end that have begun, and all later ones at once."""
        held, self._held = self._held or [], None
        for target in held:
            self._run(target)


async def joined(parts: Iterable[Part]) -> bytes:
    """The text of an answer in parts, as the server would send it."""
    text = b""
    for part in parts:
        if isinstance(part, bytes):
            text += part
        else:
            await part()
    return text
