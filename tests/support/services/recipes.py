"""Mocks of Gotify and Google Chat, which the manual reaches with a webhook's ``payload``.

Sources:

- gotify/server, the model of a message in its API: ``message`` is required, ``title`` is a text, ``priority`` a whole
  number and ``extras`` an object. The token of an application goes in ``X-Gotify-Key``.
- developers.google.com/workspace/chat/api/reference/rest/v1/spaces.messages and its method ``create``: the fields of a
  message, and its size of at most 32,000 bytes.
"""

from tests.support.recording_server import Reply
from tests.support.services.base import Call, Refusal, Service, as_json

TOKEN = "tk_0123456789abcdefghijklmnopqrs"


class GotifyService(Service):
    """A server with one application."""

    def answer(self, call: Call) -> Reply:
        if call.path != "/message":
            raise Refusal("content", as_json(404, {"error": "Not Found", "errorCode": 404}))
        if call.headers.get("x-gotify-key") != TOKEN:
            raise Refusal("auth", as_json(401, {"error": "Unauthorized", "errorCode": 401}))
        message, types = call.json(), {"message": str, "title": str, "priority": int, "extras": dict}
        if not message.get("message") or any(
            type(message.get(name, kind())) is not kind for name, kind in types.items()
        ):
            raise Refusal("content", as_json(400, {"error": "Bad Request", "errorCode": 400}))
        self.arrive("application", [message.get("title"), message["message"]], message)
        return as_json(200, {"id": len(self.arrived), **message})


class GoogleChatService(Service):
    """The webhooks of spaces, for messages that have only a text."""

    def answer(self, call: Call) -> Reply:
        message, invalid = call.json(), as_json(400, {"error": {"code": 400, "status": "INVALID_ARGUMENT"}})
        if call.query.get("token") != TOKEN:
            raise Refusal("auth", as_json(401, {"error": {"code": 401, "status": "UNAUTHENTICATED"}}))
        if len(call.body) > 32_000:
            raise Refusal("size", invalid)
        if set(message) != {"text"} or not isinstance(message["text"], str) or not message["text"]:
            raise Refusal("content", invalid)
        self.arrive(call.path, [message["text"]], message)
        return as_json(200, {"name": f"spaces/S/messages/{len(self.arrived)}", **message})
