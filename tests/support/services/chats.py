"""Mocks of Discord, Mattermost, Rocket.Chat and Webex. Each class names the sources of its limits."""

import json
from collections.abc import Callable
from math import ceil
from typing import Any

from tests.support.recording_server import Reply
from tests.support.services.base import Call, Rate, Refusal, Service, as_json, as_text, whole_seconds
from tests.support.virtual import START_NS


class DiscordService(Service):
    """Webhooks, one for each path.

    - discord.com/developers/docs/resources/message: the lengths, which do not count blanks at either end.
    - discord.com/developers/docs/resources/webhook: without ``wait=true``, a message that is not saved gets no error.
    - discord/discord-api-docs, issue 367: 5 requests in 2 s for a webhook, and 30 a minute for its channel.
    """

    rates = (Rate(5, 2.0), Rate(30, 60.0))
    saves = True
    """A test clears this to have Discord lose the messages that it has accepted."""

    def answer(self, call: Call) -> Reply:
        message, waits = call.json(), call.query.get("wait") == "true"
        self.keep_rate(call.path)
        limited = [(message.get("content", ""), 2000)]
        for embed in message.get("embeds", ()):
            limited += [(embed.get("title", ""), 256), (embed.get("description", ""), 4096)]
        invalid = as_json(400, {"message": "Invalid Form Body", "code": 50035})
        if any(len(text.strip()) > most for text, most in limited):
            raise Refusal("size", invalid)
        if "discord" in message.get("username", "").lower():
            raise Refusal("content", invalid)
        if not any(text.strip() for text, _ in limited):
            raise Refusal("content", as_json(400, {"message": "Cannot send an empty message", "code": 50006}))
        if not self.saves:
            raise Refusal(
                "down", as_json(500, {"message": "Internal Server Error"}) if waits else as_text(204)
            )
        self.arrive(call.path, [text for text, _ in limited], message)
        return as_json(200, {"id": str(len(self.arrived)), **message}) if waits else as_text(204)

    def too_often(self, wait_s: float) -> Reply:
        body = {"message": "You are being rate limited.", "retry_after": round(wait_s, 3), "global": False}
        return as_json(429, body, {"Retry-After": str(whole_seconds(wait_s))})


class MattermostService(Service):
    """Incoming webhooks of a server with the default settings, under which no rate is enforced.

    - The server's source, ``model/config.go``: ``MaximumPayloadSizeBytes`` is 300,000.
    - Mattermost's documentation of incoming webhooks: a text of more than 16,383 characters becomes several posts.
    - The server's source, ``app/post.go`` and ``app/webhook.go``: persistent notifications need one to five mentioned
      users. A webhook reports that with the status 500, and without the reason.
    """

    def answer(self, call: Call) -> Reply:
        if len(call.body) > 300_000:
            raise Refusal("size", as_json(413, {"message": "Request body too large.", "status_code": 413}))
        message = call.json()
        text, attachments = message.get("text", ""), message.get("attachments", ())
        if not (text or attachments):
            raise Refusal("content", as_json(400, {"message": "No text specified.", "status_code": 400}))
        mentions = " ".join(filter(None, [text, *_attached(attachments)])).count("@")
        if message.get("priority", {}).get("persistent_notifications") and not 1 <= mentions <= 5:
            error = {
                "id": "web.incoming_webhook.general.app_error",
                "message": "Failed to handle the payload.",
            }
            raise Refusal("content", as_json(500, error | {"status_code": 500}))
        channel = message.get("channel", call.path)
        while len(text) > 16_383:
            self.arrive(channel, [text[:16_383]], message)
            text = text[16_383:]
        self.arrive(channel, [text, *_attached(attachments)], message)
        return as_text(200, "ok")


class RocketchatService(Service):
    """``chat.postMessage`` for a user whose role does not bypass the rate limiter.

    - The server's source, its settings: 10 calls a minute. The minute begins with the first call after the last one.
    - The server's source, ``objectForRateLimitMatch``: calls count by the client's address and the route, not by user.
    - The server's source, ``enforceRateLimit``: every answer to a user has the three headers ``X-RateLimit-``.
      ``Reset`` is the end of the minute, in milliseconds since 1970.
    - The server's source: ``Message_MaxAllowedSize``, 5,000, holds for ``text``. None was found for attachments.
    """

    rates = (Rate(10, 60.0),)
    bytes_max = 1 << 20
    """The server usually stands behind nginx, and this is the default of its ``client_max_body_size``."""

    def __init__(self, now_s: Callable[[], float] | None = None, epoch_s: float = START_NS / 1e9) -> None:
        """``epoch_s`` is the date at which the service's clock shows 0."""
        super().__init__(now_s)
        self._epoch_s = epoch_s
        self._period = 0.0, 0
        """The end of the present period and the number of calls in it. All nodes are behind one address."""

    def answer(self, call: Call) -> Reply:
        if len(call.body) > self.bytes_max:
            raise Refusal("size", as_text(413, "413 Request Entity Too Large"))
        if not (call.headers.get("x-auth-token") and call.headers.get("x-user-id")):
            raise Refusal("auth", as_json(401, {"status": "error", "message": "You must be logged in."}))
        limits = self._count()
        message = call.json()
        if not message.get("channel"):
            raise Refusal("content", as_json(400, {"success": False, "error": "[invalid-channel]"}, limits))
        if len(message.get("text", "")) > 5000:
            raise Refusal(
                "size", as_json(400, {"success": False, "error": "error-message-size-exceeded"}, limits)
            )
        self.arrive(
            message["channel"], [message.get("text"), *_attached(message.get("attachments", ()))], message
        )
        return as_json(200, {"channel": message["channel"], "message": message, "success": True}, limits)

    def _count(self) -> dict[str, str]:
        """Count a call, and return the headers that say what is left. Raises Refusal if nothing was."""
        if not (self._has_clock and self.rates):
            return {}
        now_s, rate = self.now_s(), self.rates[0]
        end_s, calls = self._period
        if end_s <= now_s:
            end_s, calls = now_s + rate.per_s, 0
        self._period = end_s, calls + 1
        limits = {
            "X-RateLimit-Limit": str(rate.count),
            "X-RateLimit-Remaining": str(max(rate.count - calls - 1, 0)),
            "X-RateLimit-Reset": str(ceil((self._epoch_s + end_s) * 1000)),
        }
        if calls >= rate.count:
            status, headers, body = self.too_often(end_s - now_s)
            raise Refusal("rate", (status, headers | limits, body))
        return limits

    def too_often(self, wait_s: float) -> Reply:
        error = (
            f"Error, too many requests. Please slow down. You must wait {whole_seconds(wait_s)} seconds before "
            "trying this endpoint again. [error-too-many-requests]"
        )
        return as_json(429, {"success": False, "error": error})


class WebexService(Service):
    """The API for messages. No rate was found in its documentation.

    - developer.webex.com, Create a Message: 7,439 bytes.
    - The error that bots report: 10,000 characters after encryption. Counting them as JSON is an assumption.
    """

    def answer(self, call: Call) -> Reply:
        if not call.headers.get("authorization", "").startswith("Bearer "):
            raise Refusal("auth", as_json(401, {"message": "The request requires a valid access token."}))
        message = call.json()
        text = message.get("markdown") or message.get("text", "")
        if len(text.encode()) > 7439 or len(json.dumps(text, ensure_ascii=False)) > 10_000:
            raise Refusal("size", as_json(400, {"message": "Message length limited to 7439 characters"}))
        if not (text.strip() and message.get("roomId")):
            raise Refusal("content", as_json(400, {"message": "roomId and a text must not be empty"}))
        self.arrive(message["roomId"], [text], message)
        return as_json(200, {"id": str(len(self.arrived)), **message})


def _attached(attachments: list[dict[str, Any]]) -> list[str | None]:
    texts = [one.get(name) for one in attachments for name in ("pretext", "title", "text")]
    return texts + [field.get("value") for one in attachments for field in one.get("fields", ())]
