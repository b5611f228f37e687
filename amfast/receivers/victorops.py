"""Sends incidents to VictorOps, which is now called Splunk On-Call."""

from typing import Final
from urllib.parse import quote

from amfast.client.answers import Answer
from amfast.config.receivers.common import default
from amfast.config.receivers.victorops import VictoropsConfig
from amfast.model.notification import NotifyError
from amfast.receivers.fallback_texts import FallbackTexts
from amfast.receivers.limits import Limit, utf8_bytes
from amfast.receivers.pager import Pager, with_error_messages_only
from amfast.receivers.payload import body_text, json_object, shown
from amfast.receivers.requests import Request, below, in_order, json_body
from amfast.receivers.simplified import Simplified
from amfast.template.quoting import bytes_of

_STATE_MESSAGE: Final = Limit(20_480, utf8_bytes)
_MESSAGE: Final = default("victorops.default.state_message")
_NAME: Final = default("victorops.default.entity_display_name")
_TYPES: Final = ("INFO", "WARNING", "CRITICAL")
_IN_PATH: Final = "$&+,/:;=@"
"""Go does not escape these characters in a path."""
_NO_TEAM: Final = "default"


class Victorops(Pager[VictoropsConfig]):
    """Notifies one team."""

    async def page(self, fallback: FallbackTexts) -> None:
        config = self.config
        team = fallback.word(self.config.routing_key)
        key = self.secret(config.api_key, config.api_key_file, "api_key_file")
        body = json_body(in_order(message(config, fallback)))

        def request(team: str) -> Request:
            return Request(below(config.api_url, quote(bytes_of(f"{key}/{team}"), safe=_IN_PATH)), body)

        def simplified() -> Simplified:
            routing_key = team if team.strip() else _NO_TEAM
            return Simplified(request(routing_key), f"with the routing_key {_NO_TEAM}")

        await self.insist(fallback, request(team), simplified)

    async def ask(self, request: Request) -> Answer:
        """Make a request, and raise NotifyError if the answer reports a failure under the status 200.

        Only the word "failure" counts: a relay may have other words for success, and retries would page again and
        again.
        """
        answer = await super().ask(request)
        may_have_failed = answer.status == 200 and b"failure" in answer.body  # noqa: PLR2004 - other codes are clear
        if may_have_failed and json_object(answer).get("result") == "failure":
            reason = shown(body_text(with_error_messages_only(answer)))
            raise NotifyError(f"not taken: {reason}", retry=True, reason="serverError", suspect="routing")
        return answer


def message(config: VictoropsConfig, fallback: FallbackTexts) -> dict[str, str]:
    """Build the fields of the message."""
    kind = fallback.word(config.message_type)
    if not fallback.texts.is_firing:
        kind = "RECOVERY"
    elif kind not in _TYPES:
        kind = "CRITICAL"
    return {
        "message_type": kind,
        "entity_id": fallback.texts.group_hash,
        "entity_display_name": fallback.text(config.entity_display_name, instead=_NAME),
        "state_message": fallback.fitted(config.state_message, _STATE_MESSAGE, _MESSAGE),
        "monitoring_tool": fallback.text(config.monitoring_tool),
        **{name: fallback.text(value) for name, value in config.custom_fields},
    }
