"""Sends notifications to Mattermost."""

from __future__ import annotations

from typing import Any, Final

from amfast.config.receivers.mattermost import MattermostAttachment, MattermostConfig, MattermostPriority
from amfast.receivers.requests import Request, cut_to_chars, filled, json_body
from amfast.receivers.sender import Messenger
from amfast.receivers.texts import Texts

_TEXT_CHARS: Final = 16383
_STANDARD: Final = "standard"
_URGENT: Final = "urgent"
_PRIORITIES: Final = (_STANDARD, "important", _URGENT)


class Mattermost(Messenger[MattermostConfig]):
    """Posts to one incoming webhook."""

    def request(self, texts: Texts) -> Request:
        config = self.config
        url = self.secret_url(config.webhook_url, config.webhook_url_file, "webhook_url_file")
        return Request(url, json_body(message(config, texts)))


def message(config: MattermostConfig, texts: Texts) -> dict[str, Any]:
    """Build the message. Its text goes into an attachment, unless the configuration has attachments of its own."""
    text = texts.text
    own = config.attachments
    found = filled(
        text=cut_to_chars(text(config.text), _TEXT_CHARS) if own else "",
        channel=text(config.channel),
        username=text(config.username),
        icon_url=text(config.icon_url),
        icon_emoji=text(config.icon_emoji),
        attachments=[_attachment(one, texts) for one in own or (config,)],
        type=text(config.type),
    )
    if config.props is not None and config.props.card:
        found["props"] = filled(card=text(config.props.card))
    if config.priority is not None and config.priority.priority:
        found["priority"] = _priority(config.priority, texts)
    return found


def _attachment(config: MattermostConfig | MattermostAttachment, texts: Texts) -> dict[str, Any]:
    text = texts.text
    fields = [
        filled(title=text(one.title), value=text(one.value))
        | ({} if one.short is None else {"short": one.short})
        for one in config.fields
    ]
    return filled(
        fallback=text(config.fallback),
        color=text(config.color),
        pretext=text(config.pretext),
        text=text(config.text),
        author_name=text(config.author_name),
        author_link=text(config.author_link),
        author_icon=text(config.author_icon),
        title=text(config.title),
        title_link=text(config.title_link),
        fields=fields,
        thumb_url=text(config.thumb_url),
        footer=text(config.footer),
        footer_icon=text(config.footer_icon),
        image_url=text(config.image_url),
    )


def _priority(config: MattermostPriority, texts: Texts) -> dict[str, Any]:
    """Build the priority, without the options that Mattermost refuses for its level."""
    level = texts.text(config.priority).lower()
    if level not in _PRIORITIES:
        level = _STANDARD
    return filled(
        priority=level,
        requested_ack=config.requested_ack and level != _STANDARD,
        persistent_notifications=config.persistent_notifications and level == _URGENT,
    )
