"""Whether a password is that of a hash by bcrypt, which takes a processor for a long time, by intent."""

from __future__ import annotations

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
"""What of a password goes into a hash by bcrypt."""


class Passwords:
    """Asks bcrypt in a thread, once at a time, and remembers its last answers.

    What is remembered cannot be turned into a password again: ``secret`` is random, and never told.
    """

    def __init__(self, secret: bytes) -> None:
        self._secret = secret
        self._right: dict[bytes, None] = {}
        self._wrong: dict[bytes, None] = {}
        self._turn = asyncio.Lock()

    def digest(self, *texts: bytes) -> bytes:
        """The same for the same texts only, and without meaning for anybody else."""
        found = blake2b(key=self._secret, digest_size=32)
        for text in texts:
            found.update(b"%d:" % len(text) + text)
        return found.digest()

    def remembered(self, password: bytes, hashed: str) -> bool | None:
        """What was found last time; None if that is not known any more."""
        question = self.digest(password, hashed.encode())
        return True if question in self._right else False if question in self._wrong else None

    async def check(self, password: bytes, hashed: str) -> bool:
        """Whether it is the right one. Who asks what somebody before has asked has the same answer.

        Nothing is done for those who give up while they wait for their turn.
        """
        await self._turn.acquire()
        found = self.remembered(password, hashed)
        if found is not None:
            self._turn.release()
            return found
        try:
            answer = _in_thread(password, hashed)
        except RuntimeError:  # there is no thread to spare
            self._turn.release()
            raise
        answer.add_done_callback(partial(self._answered, self.digest(password, hashed.encode())))
        return await asyncio.shield(answer)

    def _answered(self, question: bytes, answer: asyncio.Future[bool]) -> None:
        answers = self._right if answer.result() else self._wrong
        if len(answers) >= REMEMBERED_MAX:
            del answers[next(iter(answers))]
        answers[question] = None
        self._turn.release()


def _in_thread(password: bytes, hashed: str) -> asyncio.Future[bool]:
    """Ask in a thread that ends with the process: a hash may say that it wants hours."""
    loop = asyncio.get_running_loop()
    answer: asyncio.Future[bool] = loop.create_future()

    def ask() -> None:
        is_right = False
        try:
            is_right = _is_right(password, hashed)
        finally:
            with suppress(RuntimeError):  # the loop was closed meanwhile
                loop.call_soon_threadsafe(answer.set_result, is_right)

    Thread(target=ask, name="password", daemon=True).start()
    return answer


def _is_right(password: bytes, hashed: str) -> bool:
    """As Go's bcrypt: the version in the hash says nothing, and what is damaged fits no password."""
    if not HASH.fullmatch(hashed):
        return False
    _, _, cost, rest = hashed.split("$")
    return bcrypt.checkpw(password[:_USED_BYTES], f"$2b${cost}${rest}".encode())
