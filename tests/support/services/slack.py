"""A mock of Slack's incoming webhooks, ``chat.postMessage`` and ``chat.update``.

Sources:

- api.slack.com/docs/rate-limits: one message a second for each channel, short bursts, 429 with ``Retry-After``. The
  size of a burst is not published, so the 3 here is an assumption.
- The same page: each method has its own limit. ``chat.update`` has 50 a minute at least, for the whole workspace.
- api.slack.com/changelog/2018-04-truncating-really-long-messages: ``text`` is truncated at 40,000 characters.
- StackStorm/hubot-stackstorm, issue 108: the text of an attachment is truncated at 8,000 bytes. Slack documents no
  limit for it.
- openobserve/openobserve, issue 13742: ``invalid_attachments`` for a link or an image whose URL Slack does not take.
  Which URLs those are is not published; here they are those of other schemes than HTTP.
"""

from typing import Any

from tests.support.recording_server import Reply
from tests.support.services.base import Call, Rate, Refusal, Service, as_json, as_text, whole_seconds

GONE = "#gone"
"""This channel does not exist."""


def _urls(message: dict[str, Any]) -> list[str]:
    attachments = message.get("attachments", ())
    buttons = [button for attachment in attachments for button in attachment.get("actions", ())]
    names = ("url", "title_link", "image_url", "thumb_url")
    return [part[name] for part in (*attachments, *buttons) for name in names if name in part]


class SlackService(Service):
    """A workspace. Every path outside ``/api/`` is the webhook of a channel of its own, unless a message names one."""

    rates = (Rate(1, 1.0, burst=3),)
    rates_of_edits = (Rate(50, 60.0),)

    def answer(self, call: Call) -> Reply:
        message, is_api = call.json(), call.path.startswith("/api/")

        def refusal(status: int, error: str) -> Reply:
            return as_json(200, {"ok": False, "error": error}) if is_api else as_text(status, error)

        if is_api and not call.headers.get("authorization", "").startswith("Bearer "):
            raise Refusal("auth", refusal(403, "not_authed"))
        if not message:
            raise Refusal("content", refusal(400, "invalid_payload"))
        channel = message.get("channel") or ("" if is_api else call.path)
        if not channel or message.get("channel") == GONE:
            raise Refusal("content", refusal(404, "channel_not_found"))
        if not (message.get("text") or message.get("attachments")):
            raise Refusal("content", refusal(400, "no_text"))
        if not all(url.startswith("http") for url in _urls(message)):
            raise Refusal("content", refusal(400, "invalid_attachments"))
        if call.path == "/api/chat.update":
            self.keep_rate(call.path, self.rates_of_edits)
        else:
            self.keep_rate(channel)
        self.arrive(channel, self._texts(message), message)
        if not is_api:
            return as_text(200, "ok")
        stamp = message.get("ts", f"{len(self.arrived)}.000100")
        return as_json(200, {"ok": True, "channel": channel, "ts": stamp, "message": message})

    def too_often(self, wait_s: float) -> Reply:
        after = {"Retry-After": str(whole_seconds(wait_s))}
        if self.calls[-1].path.startswith("/api/"):
            return as_json(429, {"ok": False, "error": "ratelimited"}, after)
        return as_text(429, "rate_limited", after)

    def _texts(self, message: dict[str, Any]) -> list[str | None]:
        texts: list[str | None] = [self.truncated(message.get("text", ""), 40_000)]
        for one in message.get("attachments", ()):
            text = self.truncated(one.get("text", ""), 8000, in_bytes=True)
            fields = [field.get(name) for field in one.get("fields", ()) for name in ("title", "value")]
            texts += [one.get("pretext"), one.get("title"), text, *fields, one.get("footer")]
        return texts
