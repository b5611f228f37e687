"""Sends notifications to Mattermost."""

import re
from collections.abc import Iterable
from typing import Any, Final

from amfast.config.receivers.common import default
from amfast.config.receivers.mattermost import MattermostAttachment, MattermostConfig, MattermostPriority
from amfast.model.notification import NotifyError
from amfast.receivers.chat import Chat, NoticeText, shown_of_post
from amfast.receivers.fallback_texts import FallbackTexts
from amfast.receivers.foreign_text import without_markdown
from amfast.receivers.limits import Limit, markdown_note
from amfast.receivers.markups import COMMONMARK
from amfast.receivers.pager import check_accepted
from amfast.receivers.payload import json_object
from amfast.receivers.requests import Request, filled, json_body
from amfast.receivers.simplified import resent

_TEXT: Final = default("mattermost.default.text")
_TITLE: Final = default("mattermost.default.title")
_POST: Final = Limit(16_383, note=markdown_note)
_BYTES: Final = 300_000
"""This is the default of the server's ``MaximumPayloadSizeBytes``."""
_MOST: Final = Limit(_BYTES, note=markdown_note)
_LEAST: Final = Limit(100)
"""With this limit for its attachments' texts, a message shows how much room the rest of it takes."""
_VISIBLE: Final = ("pretext", "text", "title", "fields", "image_url")
_STANDARD: Final = "standard"
_URGENT: Final = "urgent"
_PRIORITIES: Final = (_STANDARD, "important", _URGENT)
_PERSISTENT: Final = "persistent_notifications"
_NOT_POSTED: Final = 500
"""Mattermost has this status in its body, and no reason, for persistent notifications that it does not allow."""
_WEBHOOK: Final = re.compile(r"/hooks/[a-z0-9]{26}$")
"""The URL of a webhook of Mattermost itself ends like this."""


class Mattermost(Chat[MattermostConfig]):
    """Posts to one incoming webhook."""

    defuse = without_markdown

    def shown(self, fallback: FallbackTexts) -> Iterable[str]:
        return shown_of_post(_fitted_message(self.config, fallback)[0])

    async def announce(self, fallback: FallbackTexts, notice: NoticeText) -> None:
        config = self.config
        url = self.secret_url(config.webhook_url, config.webhook_url_file, "webhook_url_file")
        text = notice.fitted(_POST, COMMONMARK)
        first = config.attachments[0] if config.attachments else config
        attachment = notice.attachment(text, fallback.word(first.title_link)) | {
            "fallback": notice.headline()
        }
        post = _addressed(config, fallback) | {"attachments": [attachment]}
        if config.attachments and not _WEBHOOK.search(url):
            post["text"] = (
                text  # The messages have a text beside their attachments, and an imitator may read only that.
            )
        check_accepted(await self.ask(Request(url, json_body(post))))

    async def page(self, fallback: FallbackTexts) -> None:
        config = self.config
        url = self.secret_url(config.webhook_url, config.webhook_url_file, "webhook_url_file")
        post, body = _fitted_message(config, fallback)
        answer = await self.ask(Request(url, body))
        try:
            check_accepted(answer)
        except NotifyError as error:
            is_persistent = _PERSISTENT in post.get("priority", ())
            if not is_persistent or json_object(answer).get("status_code") != _NOT_POSTED:
                raise
            del post["priority"][_PERSISTENT]
            check_accepted(await self.ask(Request(url, json_body(post))))
            fallback.note(resent(error, f"without {_PERSISTENT}, which need a few mentioned users"))


def _fitted_message(config: MattermostConfig, fallback: FallbackTexts) -> tuple[dict[str, Any], bytes]:
    """Return the message and its JSON, whose size the server accepts."""
    post = message(config, fallback, _MOST)
    body = json_body(post)
    if len(body) > _BYTES:
        room = _BYTES - len(json_body(message(config, fallback, _LEAST)))
        share = max(_LEAST.most, room // max(1, len(config.attachments)))
        limit = Limit(share, lambda text: len(json_body(text)), markdown_note)
        post = message(config, fallback, limit)
        body = json_body(post)
    return post, body


def message(config: MattermostConfig, fallback: FallbackTexts, limit: Limit) -> dict[str, Any]:
    """Build the message. Its text goes into an attachment, unless the configuration has attachments of its own.

    ``limit`` is that of each attachment's text.
    """
    text = ""
    if config.attachments:
        text = fallback.fitted(config.text, _POST, _TEXT)
    blocks = config.attachments or (config,)
    attachments = [_attachment(block, fallback, limit) for block in blocks]
    shown = text or attachments[0].get("title", "")
    visible = (str(attachment.get(name, "")) for attachment in attachments for name in _VISIBLE)
    if not (shown.strip() or any(map(str.strip, visible))):
        attachments[0]["title"] = fallback.instead_of_blank(_TITLE)
    post = filled(
        text=text, **_addressed(config, fallback), attachments=attachments, type=fallback.word(config.type)
    )
    if config.props is not None and config.props.card:
        post["props"] = filled(card=fallback.fitted(config.props.card, _POST))
    if config.priority is not None and config.priority.priority:
        post["priority"] = _priority(config.priority, fallback)
    return post


def _addressed(config: MattermostConfig, fallback: FallbackTexts) -> dict[str, Any]:
    """Render where a message goes, and as whose it appears."""
    word = fallback.word
    return filled(
        channel=word(config.channel),
        username=word(config.username),
        icon_url=word(config.icon_url),
        icon_emoji=word(config.icon_emoji),
    )


def _attachment(
    config: MattermostConfig | MattermostAttachment, fallback: FallbackTexts, limit: Limit
) -> dict[str, Any]:
    text, fitted, word = fallback.text, fallback.fitted, fallback.word
    fields = []
    for field in config.fields:
        rendered = filled(title=text(field.title), value=fitted(field.value, _POST))
        if field.short is not None:
            rendered["short"] = field.short
        fields.append(rendered)
    return filled(
        fallback=fitted(config.fallback, _POST),
        color=word(config.color),
        pretext=fitted(config.pretext, _POST),
        text=fitted(config.text, limit, _TEXT),
        author_name=text(config.author_name),
        author_link=word(config.author_link),
        author_icon=word(config.author_icon),
        title=fitted(config.title, _POST, _TITLE),
        title_link=word(config.title_link),
        fields=fields,
        thumb_url=word(config.thumb_url),
        footer=text(config.footer),
        footer_icon=word(config.footer_icon),
        image_url=word(config.image_url),
    )


def _priority(config: MattermostPriority, fallback: FallbackTexts) -> dict[str, Any]:
    """Build the priority, without the options that Mattermost refuses for its level."""
    level = fallback.loudness(config.priority).lower()
    if level not in _PRIORITIES:
        level = _STANDARD
    return filled(
        priority=level,
        requested_ack=config.requested_ack and level != _STANDARD,
        persistent_notifications=config.persistent_notifications and level == _URGENT,
    )
