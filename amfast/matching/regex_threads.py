"""Searches that take long, in threads: the event loop goes on meanwhile."""

from __future__ import annotations

import asyncio
import os
from _thread import allocate_lock, start_new_thread
from collections import OrderedDict, deque
from collections.abc import Callable
from contextlib import suppress
from threading import Lock, get_ident
from typing import Final, TypeVar
from weakref import WeakKeyDictionary

from amfast.runtime.clock import Clock

T = TypeVar("T")

STEPS_MAX: Final = 4_000_000_000
"""Of the program that are looked at, one after the other: half a minute at worst."""
WAIT_MAX_S: Final = 10.0
"""For which a flush waits to hear whether a silence or another alert mutes its alerts. Then they are notified."""
SOON_S: Final = 0.002
"""For which somebody in haste waits all the same, where nothing else is searched for."""
AGAIN_S: Final = 0.0005
"""For which the event loop waits where it is asked again and again."""
COMPARED_CHARS: Final = 8 << 20
"""Of long values, that the event loop looks at in one of its turns: a millisecond. Threads do the rest."""
AT_A_TIME: Final = 2 if (os.cpu_count() or 1) > 2 else 1  # noqa: PLR2004
"""Searches, each in a thread of its own. One core is left to the event loop."""
_REMEMBERED: Final = 16_384
"""Answers. One question may need many of them, and is asked until all are there."""
_HELD_CHARS_MAX: Final = 64 << 20
"""Of values that wait to be searched."""
_ASK_AGAIN_S: Final = 1.0
"""After which the search that somebody waits for may be over, or no longer needed, while others go on."""
_LOOK_EVERY_S: Final = 0.005

Search = Callable[[str, int], bool]
"""Finds something in a value, within so many steps."""
_Key = tuple[int, int, int, int]
_MANY: Final = -1
"""In place of the length of a pattern, for a search that is worth no wait."""


class LongSearchError(Exception):
    """It takes long to find out what was asked. Ask again with :meth:`RegexThreads.patiently`."""


class UnfinishedError(LongSearchError):
    """This turn of the event loop has no time for the rest. Ask again, and it goes on."""


class _Search:
    """One that was asked for."""

    __slots__ = ("_goes_on", "chars", "error", "search", "value")

    def __init__(self, search: Search, value: str, chars: int) -> None:
        self.search = search
        self.value = value
        self.chars = chars
        """Those that it keeps in memory, and the one before it does not."""
        self.error: Exception | None = None
        """Why nobody knows, as where there was no memory. Who asks again has it tried again."""
        self._goes_on = allocate_lock()  # there may be thousands, and an Event takes ten times as long
        self._goes_on.acquire()

    def wait(self, at_most_s: float = -1) -> None:
        """Return when it is over, or after a while."""
        if self._goes_on.acquire(timeout=at_most_s):
            self._goes_on.release()

    def end(self) -> None:
        self._goes_on.release()


class RegexThreads:
    """Those of a process. They begin when there is something to search for, and end when all is found."""

    def __init__(self) -> None:
        self.corrected = 0
        """Grows when something was found after somebody had gone on without it."""
        self.unanswered = 0
        """How often somebody in haste was told that a value does not match as nobody knew yet."""
        self.hasty: int | None = None
        """The thread for which what is not known soon does not match, until :attr:`corrected`."""
        self.event_loop: int | None = None
        """The thread that gets a LongSearchError for it unless it is :attr:`hasty`. Others wait."""
        self._compared = 0
        """Characters in this turn of the event loop."""
        self._turn_of: asyncio.AbstractEventLoop | None = None
        self._known: OrderedDict[_Key, bool | ValueError] = OrderedDict()
        self._under_way: dict[_Key, _Search] = {}
        self._waiting: deque[tuple[_Key, _Search]] = deque()
        self._latest = ""
        """The value that is to be searched last."""
        self._held_chars = 0
        self._threads = 0
        self._left = 0
        """How often somebody has gone on without an answer."""
        self._told = 0
        """How often that was when nothing was under way."""
        self._lock = Lock()
        self._turns: WeakKeyDictionary[asyncio.AbstractEventLoop, asyncio.Lock] = WeakKeyDictionary()

    @property
    def are_under_way(self) -> bool:
        """Whether something is being searched for."""
        return bool(self._under_way)

    def known(self, pattern: str, value: str) -> bool | None:
        """What a search found in a value, if there was one lately."""
        known = self._known.get(_key(pattern, value)) if self._known else None
        return known if isinstance(known, bool) else None

    def may_compare(self, chars: int) -> bool:
        """Whether so many characters of a long value may be looked at here: the event loop does it for a while."""
        if get_ident() != self.event_loop or not self._is_in_turn():
            return True
        self._compared += chars
        return self._compared <= COMPARED_CHARS

    @property
    def is_spent(self) -> bool:
        """Whether this turn of the event loop has had its share of long searches."""
        return get_ident() == self.event_loop and self._is_in_turn() and self._compared > COMPARED_CHARS

    def _is_in_turn(self) -> bool:
        """Whether an event loop runs here. Then :meth:`_end_turn` is called when this turn of it is over."""
        try:
            loop = asyncio.get_running_loop()
        except RuntimeError:
            return False
        if self._turn_of is not loop:
            self._turn_of, self._compared = loop, 0
            loop.call_soon(self._end_turn)
        return True

    def _end_turn(self) -> None:
        self._compared = 0
        self._turn_of = None
        self._start()

    def remember(self, pattern: str | int, value: str, *, is_match: bool) -> None:
        """Know what was found elsewhere."""
        with self._lock:
            self._keep(_key(pattern, value), is_match)

    def matches(self, pattern: str | int, value: str, search: Search, chars: int | None = None) -> bool:
        """What a search finds in a value. Raises what it raises.

        ``chars`` are those that it looks at, if it is quick enough to be done here while there are few. A search for
        many patterns has a number in place of a text, which no other has.
        """
        key = _key(pattern, value)
        found = self._known.get(key)
        if found is None:
            if chars is not None and key not in self._under_way and self.may_compare(chars):
                found = search(value, STEPS_MAX)
                self.remember(pattern, value, is_match=found)
            else:
                found = self._ask(key, value, search)
        if isinstance(found, ValueError):
            raise found.with_traceback(None)
        return found

    def _ask(self, key: _Key, value: str, search: Search) -> bool | ValueError:
        thread = get_ident()
        if thread in (self.hasty, self.event_loop):
            return self._ask_soon(key, value, search, is_hasty=self.hasty == thread)
        while (found := self._known.get(key)) is None:
            one = self._under_way.get(key) or self._begin(key, value, search)
            self._start()
            one.wait()
            if one.error is not None:
                raise one.error
        return found

    def _ask_soon(self, key: _Key, value: str, search: Search, *, is_hasty: bool) -> bool | ValueError:
        one = self._under_way.get(key)
        if one is not None and not is_hasty:
            self._start()
            one.wait(AGAIN_S)
        if one is None and self._held_chars < _HELD_CHARS_MAX:
            one = self._begin(key, value, search)
        is_alone = is_hasty and len(self._under_way) == 1 and key[1] != _MANY
        if one is not None and is_alone and self.may_compare(COMPARED_CHARS):  # once in a turn
            self._start()
            one.wait(SOON_S)
        elif not self._is_in_turn():
            self._start()
        self._left += 1  # before the last look, or a search that ends now would not tell of it
        found = self._known.get(key)
        if found is None:
            if not is_hasty:
                raise LongSearchError
            self.unanswered += 1
            return False
        return found

    async def patiently(self, ask: Callable[[], T], clock: Clock) -> T:
        """What is answered once all searches are over that keep the event loop from it."""
        with suppress(LongSearchError):
            return ask()
        turn = self._turns.setdefault(asyncio.get_running_loop(), asyncio.Lock())
        async with turn:  # or many would ask one after the other, and nobody else would have a turn
            while True:
                await clock.sleep(0)
                try:
                    return ask()
                except UnfinishedError:
                    pass
                except LongSearchError:
                    await self.settled(clock)

    def _begin(self, key: _Key, value: str, search: Search) -> _Search:
        one = _Search(search, value, 0 if value is self._latest else len(value))
        self._latest = value
        self._under_way[key] = one
        if one.chars:
            with self._lock:
                self._held_chars += one.chars
        self._waiting.append((key, one))
        return one

    def _start(self) -> None:
        """Have threads do what waits. On the event loop that begins when all is there, as they take turns with it."""
        with self._lock:
            new = min(AT_A_TIME - self._threads, len(self._waiting))
            self._threads += new
        for _ in range(new):
            start_new_thread(self._search_all, ())  # threading's would wait until it runs

    def _search_all(self) -> None:
        while True:
            with self._lock:
                if not self._waiting:
                    self._latest = ""
                    self._threads -= 1
                    return
                key, one = self._waiting.popleft()
            self._search(key, one)

    def _search(self, key: _Key, one: _Search) -> None:
        found: bool | ValueError | None = None
        try:
            found = one.search(one.value, STEPS_MAX)
        except ValueError as error:
            found = error
        except Exception as error:  # noqa: BLE001 - it is for who asked
            one.error = error
        with self._lock:  # who has not seen the answer before hears that there is one
            if found is not None:
                self._keep(key, found)
            self._held_chars -= one.chars
            left = self._left
            self.corrected += left != self._told
            self._under_way.pop(key, None)  # two threads may have asked at one time
            if not self._under_way:
                self._told = left
                self._latest = ""
        one.value = ""  # or it would be in memory until this thread has another turn
        one.end()

    def _keep(self, key: _Key, found: bool | ValueError) -> None:
        self._known[key] = found
        if len(self._known) > _REMEMBERED:
            self._known.popitem(last=False)

    async def settled(self, clock: Clock, at_most_s: float = _ASK_AGAIN_S) -> None:
        """Return when no search is under way, or after a while."""
        until_us = clock.monotonic_us() + int(at_most_s * 1e6)
        while self._under_way and clock.monotonic_us() < until_us:
            await clock.sleep(_LOOK_EVERY_S)


def _key(pattern: str | int, value: str) -> _Key:
    """What names the two, which may have mebibytes. Nobody can make two texts that have one hash in this process."""
    return hash(pattern), len(pattern) if isinstance(pattern, str) else _MANY, hash(value), len(value)


searches: Final = RegexThreads()
