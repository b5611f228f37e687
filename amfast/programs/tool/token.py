"""Fetches OAuth 2 tokens for requests to a node (``oauth2`` of an ``http_config``)."""

import asyncio
import os
import random
from collections.abc import Mapping

from amfast.client.answers import Answer
from amfast.client.errors import HttpError
from amfast.client.http import NetworkClient
from amfast.client.tokens import Tokens
from amfast.config.http import HttpConfig, OAuth2
from amfast.daemon.loop_clock import LoopClock
from amfast.model.errors import AmfastError
from amfast.programs.tool.formats import printable


def fetch(config: OAuth2, timeout_s: float) -> str:
    """The value of the header ``Authorization``. Raises AmfastError."""
    try:
        return asyncio.run(_fetch(config, timeout_s))
    except HttpError as error:
        raise AmfastError(printable(str(error))) from None


async def _fetch(oauth2: OAuth2, timeout_s: float) -> str:
    clock = LoopClock()
    rng = random.Random()  # noqa: S311 - for the number of a request
    client = NetworkClient(clock, rng, os.environ)

    async def post(url: str, headers: Mapping[str, str], body: bytes, config: HttpConfig) -> Answer:
        return await client.request(
            "POST", url, headers=headers, body=body, timeout_s=timeout_s, config=config
        )

    try:
        return await Tokens(post, clock, rng).authorization(oauth2, None)
    finally:
        await client.close()
