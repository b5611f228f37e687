"""For each kind of integration: which keys of the user's may stay, and what takes the place of the destination.

A key that is not named here never reaches a node. So name only what shapes a message, and nothing that a node
connects to, reads or signs in with.
"""

from typing import Final

from msgspec import Struct


class StandIn(Struct, frozen=True):
    kept: str
    """The names of the keys, besides ``send_resolved``."""
    destination: dict[str, object]
    """``{url}`` and ``{mail}`` stand for the tool's receiver, and ``{number}`` tells the integrations apart."""


_KEY: Final = "load-test-{number}"
_URL: Final = "{url}"
_ATTACHMENT: Final = "channel color title title_link text fields icon_url image_url thumb_url"

STAND_INS: Final = {
    "discord": StandIn("content title message username avatar_url", {"webhook_url": _URL}),
    "email": StandIn(
        "headers html text threading",
        {
            "to": "team-{number}@example.invalid",
            "from": "load-test@example.invalid",
            "smarthost": "{mail}",
            "require_tls": False,
        },
    ),
    "incidentio": StandIn("max_alerts metadata", {"url": _URL, "alert_source_token": _KEY}),
    "jira": StandIn("project summary description labels priority issue_type fields", {"api_url": _URL}),
    "mattermost": StandIn(
        f"{_ATTACHMENT} username fallback pretext author_name author_link author_icon footer footer_icon "
        "icon_emoji attachments type props priority",
        {"webhook_url": _URL},
    ),
    "msteams": StandIn("title summary text", {"webhook_url": _URL}),
    "msteamsv2": StandIn("title text", {"webhook_url": _URL}),
    "opsgenie": StandIn(
        "message description source details entity responders actions tags note priority update_alerts",
        {"api_url": _URL, "api_key": _KEY},
    ),
    "pagerduty": StandIn(
        "client client_url description details images links source severity class component group",
        {"url": _URL, "routing_key": _KEY},
    ),
    "rocketchat": StandIn(
        f"{_ATTACHMENT} message_text short_fields emoji link_names actions",
        {"api_url": _URL, "token": _KEY, "token_id": _KEY},
    ),
    "slack": StandIn(
        f"{_ATTACHMENT} username pretext message_text short_fields footer fallback callback_id icon_emoji "
        "link_names mrkdwn_in actions",
        {"api_url": _URL},
    ),
    "telegram": StandIn(
        "message disable_notifications parse_mode chat_id",
        {"api_url": _URL, "bot_token": "{number}:load-test"},
    ),
    "victorops": StandIn(
        "message_type state_message entity_display_name monitoring_tool custom_fields",
        {"api_url": _URL, "api_key": _KEY, "routing_key": _KEY},
    ),
    "webex": StandIn("message", {"api_url": _URL, "room_id": _KEY}),
    "webhook": StandIn("max_alerts payload", {"url": _URL}),
    "wechat": StandIn(
        "message message_type",
        {"api_url": _URL, "api_secret": _KEY, "corp_id": _KEY, "agent_id": "1", "to_user": _KEY},
    ),
}

AS_SLACK: Final = {"pushover": ("title", "message"), "sns": ("subject", "message")}
"""Pushover's address is fixed, and the library of AWS looks for credentials on the network by itself.

So these two keys of theirs are rendered as the title and the text of a message to Slack.
"""
