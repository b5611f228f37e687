"""Has a thread read the regular expressions of large silences, so that the event loop can go on meanwhile.

A silence mutes nothing until it is read, which may take half a second. So flushes wait for it.
"""

from collections.abc import Callable
from functools import partial
from typing import Final

from amfast._ext.codec.silence_records import SilenceRecord
from amfast.matching.matcher import Matcher, MatchType
from amfast.matching.matcher_index import MatcherSets
from amfast.matching.regex import CompileBudget, may_be_large
from amfast.model.silence import Silence
from amfast.model.silence_limits import MATCHERS_MAX
from amfast.runtime.gate import Gate
from amfast.runtime.slices import RunInThread

SMALL_BYTES_MAX: Final = 16 << 10
"""The size up to which a silence is read on the event loop, which takes a few milliseconds at most."""


class LargeSilences:
    """Knows which silences are still to be read, and has them read one after the other."""

    def __init__(
        self, get: Callable[[str], Silence | None], take: Callable[[str, MatcherSets | Exception], object]
    ) -> None:
        """``get`` gives a stored silence by its id, and ``take`` gets what was read, or why it cannot be read."""
        self._get = get
        self._take = take
        self._unread: dict[str, None] = {}
        self._are_read = Gate()
        self.on_unread: Callable[[], object] | None = None
        """This is called to have :meth:`read_all` run. While it is None, a silence is read at once."""

    def add(self, silence_id: str) -> None:
        """Have a silence read that was just stored."""
        if self.on_unread is None:
            silence = self._get(silence_id)
            if silence is not None:
                self._take(silence_id, read(silence))
            return
        is_first = not self._unread
        self._unread[silence_id] = None
        if is_first:
            self._are_read.clear()
            self.on_unread()

    @property
    def are_read(self) -> bool:
        """Whether no silence is still to be read."""
        return not self._unread

    async def wait_read(self) -> None:
        """Return when all silences are read."""
        if self._unread:
            await self._are_read.wait()

    async def read_all(self, run: RunInThread) -> None:
        """Read in a thread whatever is there to be read."""
        while self._unread:
            silence_id = next(iter(self._unread))
            silence = self._get(silence_id)
            if silence is None:
                del self._unread[silence_id]
                continue
            sets_or_error = await run(partial(read, silence))
            latest = self._get(silence_id)
            if latest is None or latest.matcher_sets == silence.matcher_sets:
                del self._unread[silence_id]
                if latest is not None:
                    self._take(silence_id, sets_or_error)
        self._are_read.set()


def is_large(record: SilenceRecord) -> bool:
    """Whether it may take milliseconds to read the expressions of a silence."""
    data = record.data
    return len(data) > SMALL_BYTES_MAX or (b"{" in data and may_be_large(data.decode("latin-1")))


def read(silence: Silence) -> MatcherSets | Exception:
    """The matchers of a silence, or why it has none. Any failure is logged, and then the silence mutes nothing."""
    try:
        return compile_sets(silence)
    except Exception as error:  # noqa: BLE001 - the caller logs it
        return error


def compile_sets(silence: Silence) -> tuple[tuple[Matcher, ...], ...]:
    """The matchers of a silence. Raises ValueError or MatcherError if they are too many, too large or wrong."""
    if sum(len(specs) for specs in silence.matcher_sets) > MATCHERS_MAX:
        raise ValueError(f"there are more than {MATCHERS_MAX}")
    budget = CompileBudget()
    sets = []
    for specs in silence.matcher_sets:
        matchers = []
        for spec in specs:
            matcher = Matcher(MatchType(spec.type), spec.name, spec.pattern)
            budget.take(matcher.pattern)
            matchers.append(matcher)
        if matchers:
            sets.append(tuple(matchers))
    return tuple(sets)
