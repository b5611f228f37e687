"""Integrations that send several messages over one kept connection, to a server on loopback."""

import asyncio
import random

import pytest

from amfast.client.http import NetworkClient
from amfast.config.kinds import Secret
from amfast.config.receivers.discord import DiscordConfig
from amfast.config.receivers.incidentio import IncidentioConfig
from amfast.config.url import Url
from amfast.daemon.loop_clock import LoopClock
from amfast.model.notification import Integration, NotifyError
from amfast.receivers.discord import Discord
from amfast.receivers.incidentio import Incidentio
from tests.support.alerts import alert
from tests.support.http import at_once, notification
from tests.support.templates import renderer

NOTIFICATION = notification(alert(alertname="X"))


def sent(kind: str, *statuses: int) -> tuple[list[bytes], list[str]]:
    """Send a message for each status. Return the bodies that the server got, and the result of each attempt."""
    bodies: list[bytes] = []

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        for status in statuses:
            head = await reader.readuntil(b"\r\n\r\n")
            length = int(head.partition(b"Content-Length: ")[2].partition(b"\r\n")[0])
            bodies.append(await reader.readexactly(length))
            writer.write(b"HTTP/1.1 %d X\r\nContent-Length: 9\r\n\r\nTOKEN: no" % status)
        await reader.read()
        writer.close()

    async def attempt(integration: Integration) -> str:
        try:
            await integration.notify(NOTIFICATION)
        except NotifyError as error:
            return str(error)
        return "yes"

    async def main() -> list[str]:
        server = await asyncio.start_server(serve, "127.0.0.1", 0)
        url = f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}/TOKEN"
        client = NetworkClient(LoopClock(), random.Random(1), {})
        integration: Integration
        if kind == "discord":
            config = DiscordConfig(webhook_url=Secret(url))
            integration = Discord(config, 0, client, renderer(), at_once)
        else:
            source = IncidentioConfig(url=Url(url), alert_source_token=Secret("TOKEN"))
            integration = Incidentio(source, 0, client, renderer(), at_once)
        async with server:
            results = [await attempt(integration) for _ in statuses]
            await client.close()
        return results

    return bodies, asyncio.run(asyncio.wait_for(main(), 20))


@pytest.mark.parametrize("kind", ["discord", "incidentio"])
def test_a_message_is_the_same_on_a_new_and_on_a_kept_connection(kind: str) -> None:
    bodies, results = sent(kind, 200, 202, 200)
    assert results == ["yes"] * 3
    assert len(bodies) == 3
    assert len(set(bodies)) == 1


@pytest.mark.parametrize("kind", ["discord", "incidentio"])
def test_a_message_that_is_refused_is_sent_once_and_its_error_shows_no_secret(kind: str) -> None:
    bodies, results = sent(kind, 200, 400)
    assert results == ["yes", "unexpected status code 400: <secret>: no"]
    assert len(bodies) == 2
