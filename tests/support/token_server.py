"""A server of OAuth 2.0 tokens on virtual time."""

import random
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from amfast.client.answers import Answer
from amfast.client.tokens import Tokens
from amfast.config.http import HttpConfig
from tests.support.virtual import VirtualClock

JSON = {"content-type": "application/json"}


@dataclass
class Server:
    """Answers a second after it was asked, the last answer again and again."""

    clock: VirtualClock
    answers: Sequence[Answer]
    asked: list[tuple[bytes, bool]] = field(default_factory=list)
    """The bodies, and whether a name and a password stood in the head."""

    async def post(self, _url: str, _headers: Mapping[str, str], body: bytes, config: HttpConfig) -> Answer:
        self.asked.append((body, config.basic_auth is not None))
        await self.clock.sleep(1)
        return self.answers[min(len(self.asked), len(self.answers)) - 1]

    def tokens(self) -> Tokens:
        return Tokens(self.post, self.clock, random.Random(1))
