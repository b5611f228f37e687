"""Messages that are sent without a task, to a server on loopback."""

from __future__ import annotations

import asyncio
import random

import pytest

from amfast.client.http import NetworkClient
from amfast.config.kinds import Secret
from amfast.config.receivers.discord import DiscordConfig
from amfast.config.receivers.incidentio import IncidentioConfig
from amfast.config.url import Url
from amfast.daemon.loop_clock import LoopClock
from amfast.model.notification import NotifyError, PromptIntegration
from amfast.receivers.discord import Discord
from amfast.receivers.incidentio import Incidentio
from tests.support.alerts import alert
from tests.support.http import at_once, notification
from tests.support.templates import renderer

TOLD = notification(alert(alertname="X"))


def sent(kind: str, *statuses: int) -> tuple[list[bytes], list[str]]:
    """What came to a server, and what became of each message, of which all but the first need no task."""
    bodies: list[bytes] = []

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        for status in statuses:
            head = await reader.readuntil(b"\r\n\r\n")
            length = int(head.partition(b"Content-Length: ")[2].partition(b"\r\n")[0])
            bodies.append(await reader.readexactly(length))
            writer.write(b"HTTP/1.1 %d X\r\nContent-Length: 9\r\n\r\nTOKEN: no" % status)
        await reader.read()
        writer.close()

    async def attempt(integration: PromptIntegration, *, is_first: bool) -> str:
        ended: asyncio.Future[bool] = asyncio.get_running_loop().create_future()
        begun = integration.begin(TOLD, 5.0, ended.set_result)
        assert (begun is None) is is_first
        if begun is not None and await ended:
            return "yes"
        try:
            await integration.notify(TOLD, begun)
        except NotifyError as error:
            return str(error)
        return "yes"

    async def main() -> list[str]:
        server = await asyncio.start_server(serve, "127.0.0.1", 0)
        url = f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}/TOKEN"
        client = NetworkClient(LoopClock(), random.Random(1), {})
        integration: PromptIntegration
        if kind == "discord":
            config = DiscordConfig(webhook_url=Secret(url))
            integration = Discord(config, 0, client, renderer(), at_once)
        else:
            source = IncidentioConfig(url=Url(url), alert_source_token=Secret("TOKEN"))
            integration = Incidentio(source, 0, client, renderer(), at_once)
        async with server:
            said = [await attempt(integration, is_first=not number) for number in range(len(statuses))]
            await client.close()
        return said

    return bodies, asyncio.run(asyncio.wait_for(main(), 20))


@pytest.mark.parametrize("kind", ["discord", "incidentio"])
def test_a_message_is_the_same_with_and_without_a_task(kind: str) -> None:
    bodies, said = sent(kind, 200, 202, 200)
    assert said == ["yes"] * 3
    assert len(bodies) == 3
    assert len(set(bodies)) == 1


@pytest.mark.parametrize("kind", ["discord", "incidentio"])
def test_a_message_that_is_refused_is_not_sent_again_to_hear_why(kind: str) -> None:
    bodies, said = sent(kind, 200, 400)
    assert said == ["yes", "unexpected status code 400: <secret>: no"]
    assert len(bodies) == 2
