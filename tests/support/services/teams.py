"""Mocks of the two ways into Microsoft Teams.

Sources:

- learn.microsoft.com, Limits and specifications for Microsoft Teams: a message may have about 28 KB.
- learn.microsoft.com, Create and send messages, Rate limiting for connectors: 4 requests a second and 60 in 30 s. The
  refusal is a text under the status 200. The table's longer periods, from 100 an hour on, are not enforced here.
- MicrosoftDocs/msteams-docs, issues 1810 and 7425: the words of the refusals, which have no ``Retry-After``.
"""

from typing import Any

from tests.support.recording_server import Reply
from tests.support.services.base import Call, Rate, Refusal, Service, as_text


def failed(status: int) -> Reply:
    """Return a connector's refusal."""
    why = f"Microsoft Teams endpoint returned HTTP error {status} with ContextId tcid=0"
    return as_text(200, f"Webhook message delivery failed with error: {why}")


class ConnectorService(Service):
    """Connectors, one for each path. They take message cards and adaptive cards."""

    rates = (Rate(4, 1.0), Rate(60, 30.0))
    bytes_max = 28 << 10
    """Users have reported refusals from 14,000 bytes on, so a test may lower this."""

    def answer(self, call: Call) -> Reply:
        card = call.json()
        if not (card.get("text") or card.get("summary") or card.get("attachments")):
            raise Refusal("content", as_text(400, "Summary or Text is required."))
        self.keep_rate(call.path)
        if len(call.body) > self.bytes_max:
            raise Refusal("size", failed(413))
        self.arrive(call.path, [card.get("title"), card.get("text"), *_blocks(card)], card)
        return as_text(200, "1")

    def too_often(self, _wait_s: float) -> Reply:
        return failed(429)


class WorkflowService(Service):
    """Workflows, one for each path. They answer before they post, so every answer is 202.

    The reference of the Teams connector gives the Flow bot 25 posts in 300 s. A workflow retries a throttled post a few
    times; this one drops it at once, which is the stricter reading.
    """

    rates = (Rate(25, 300.0),)

    def answer(self, call: Call) -> Reply:
        card = call.json()
        if len(call.body) > 28 << 10:
            raise Refusal("size", as_text(202))
        if not _blocks(card):
            raise Refusal("content", as_text(202))
        self.keep_rate(call.path)
        self.arrive(call.path, _blocks(card), card)
        return as_text(202)

    def too_often(self, _wait_s: float) -> Reply:
        return as_text(202)


def _blocks(message: dict[str, Any]) -> list[str]:
    return [block["text"] for one in message.get("attachments", ()) for block in one["content"]["body"]]
