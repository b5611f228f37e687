"""Checks passwords against bcrypt hashes, which is slow by design."""

import asyncio
from contextlib import suppress
from functools import partial
from hashlib import blake2b
from threading import Thread
from typing import Final

import bcrypt

from amfast.config.web_config import HASH

REMEMBERED_MAX: Final = 100
_USED_BYTES: Final = 72
"""bcrypt hashes only this many bytes of a password."""


class Passwords:
    """Runs one bcrypt check at a time in a thread, and caches the latest results.

    The cache reveals no password, because its keys are hashed with the random ``secret``.
    """

    def __init__(self, secret: bytes) -> None:
        self._secret = secret
        self._right: dict[bytes, None] = {}
        self._wrong: dict[bytes, None] = {}
        self._lock = asyncio.Lock()

    def digest(self, *texts: bytes) -> bytes:
        """Return a keyed hash of the texts."""
        hasher = blake2b(key=self._secret, digest_size=32)
        for text in texts:
            hasher.update(b"%d:" % len(text) + text)
        return hasher.digest()

    def remembered(self, password: bytes, hashed: str) -> bool | None:
        """Return the cached result of a check, or None if there is none."""
        cache_key = self.digest(password, hashed.encode())
        if cache_key in self._right:
            return True
        return False if cache_key in self._wrong else None

    async def check(self, password: bytes, hashed: str) -> bool:
        """Return whether the password is right. Requests with the same password share one result.

        A caller that is cancelled while it waits for the lock causes no check.
        """
        await self._lock.acquire()
        is_right = self.remembered(password, hashed)
        if is_right is not None:
            self._lock.release()
            return is_right
        try:
            answer = _in_thread(password, hashed)
        except RuntimeError:  # The system could not start a thread.
            self._lock.release()
            raise
        answer.add_done_callback(partial(self._answered, self.digest(password, hashed.encode())))
        return await asyncio.shield(answer)

    def _answered(self, cache_key: bytes, answer: asyncio.Future[bool]) -> None:
        answers = self._right if answer.result() else self._wrong
        if len(answers) >= REMEMBERED_MAX:
            del answers[next(iter(answers))]
        answers[cache_key] = None
        self._lock.release()


def _in_thread(password: bytes, hashed: str) -> asyncio.Future[bool]:
    """Run the check in a daemon thread, because the cost factor of a hash may demand hours."""
    loop = asyncio.get_running_loop()
    answer: asyncio.Future[bool] = loop.create_future()

    def ask() -> None:
        is_right = False
        try:
            is_right = _is_right(password, hashed)
        finally:
            with suppress(RuntimeError):  # The loop was closed meanwhile.
                loop.call_soon_threadsafe(answer.set_result, is_right)

    Thread(target=ask, name="password", daemon=True).start()
    return answer


def _is_right(password: bytes, hashed: str) -> bool:
    """Check as Go's bcrypt does: the version in the hash is ignored, and a damaged hash matches no password."""
    if not HASH.fullmatch(hashed):
        return False
    _, _, cost, rest = hashed.split("$")
    return bcrypt.checkpw(password[:_USED_BYTES], f"$2b${cost}${rest}".encode())
