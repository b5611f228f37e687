"""Sends notifications to Slack, through an incoming webhook or as an app."""

import logging
import re
from collections.abc import Iterable, Mapping
from typing import Any, Final

from amfast.client.answers import Answer
from amfast.config.receivers.common import default
from amfast.config.receivers.discord import DiscordConfig
from amfast.config.receivers.slack import SlackAction, SlackConfig, SlackConfirm
from amfast.model.notification import FailureReason, Notification, NotifyError
from amfast.receivers.chat import Chat, NoticeText, shown_of_post
from amfast.receivers.fallback_texts import FallbackTexts
from amfast.receivers.foreign_text import widening, without_markdown
from amfast.receivers.limits import Limit, utf8_bytes
from amfast.receivers.markups import DEFINITION, Markup
from amfast.receivers.notifier import hidden
from amfast.receivers.payload import body_text, check_status, json_object, shown
from amfast.receivers.requests import Request, cut_to_chars, filled, json_body
from amfast.receivers.simplified import differences, resent

_UPDATE_URL: Final = "https://slack.com/api/chat.update"
_TITLE: Final = default("slack.default.title")
_TITLE_CHARS: Final = 1024
_MESSAGE_TEXT: Final = Limit(40_000)
_TEXT: Final = Limit(8000, utf8_bytes)
_FIELD: Final = Limit(2000)
"""Slack accepts longer texts than these, and truncates them without an error."""
_NOTICE: Final = Limit(SlackConfig.notice_bytes, utf8_bytes)
"""Slack asks for no more than this."""
_SHOWS_ATTACHMENTS: Final = re.compile(
    r"^https://(?:[\w-]+\.)*(?:slack|slack-gov)\.com/|/hooks/(?:[a-z0-9]{26}|\w{17,24}/\w{48})$"
)
"""These are the URLs of Slack, Mattermost and Rocket.Chat, which show both a text and its attachment.

Any other server may read only one of the two, so it gets a notice in both.
"""
_MARKUP_IN: Final = ("fallback", "pretext", "text")
_TRANSIENT: Final[Mapping[str, FailureReason]] = {
    "internal_error": "serverError",
    "fatal_error": "serverError",
    "service_unavailable": "serverError",
    "request_timeout": "serverError",
    "team_added_to_org": "serverError",
    "rate_limited": "rateLimited",
    "ratelimited": "rateLimited",
}
"""These errors of the API are worth a retry."""
_BAD_ATTACHMENT: Final = re.compile(rb"invalid_(attachments|payload)")
_BARE_AMPERSAND: Final = re.compile("&(?!amp;|lt;|gt;)")
_WITH_URLS: Final = ("actions", "title_link", "image_url", "thumb_url")
_NEW_TOKEN: Final = "the token is wrong or was revoked"  # noqa: S105 - an error text, not a token
_NEW_WEBHOOK: Final = "the webhook was removed or turned off: make a new one"
_SETTINGS: Final = "the settings of the workspace or the channel do not allow it"
_MEANINGS: Final = {
    "invalid_token": "the webhook's URL is wrong or was revoked",
    "no_service": _NEW_WEBHOOK,
    "no_active_hooks": _NEW_WEBHOOK,
    "no_team": "the webhook's URL names no workspace",
    "invalid_auth": _NEW_TOKEN,
    "not_authed": "no token was sent",
    "token_revoked": _NEW_TOKEN,
    "token_expired": _NEW_TOKEN,
    "account_inactive": _NEW_TOKEN,
    "missing_scope": "the app needs the scope chat:write",
    "channel_not_found": "there is no such channel, or it is private and the app is not in it",
    "not_in_channel": "invite the app to the channel",
    "is_archived": "the channel is archived",
    "user_not_found": "there is no such user",
    "action_prohibited": _SETTINGS,
    "restricted_action": _SETTINGS,
    "posting_to_general_channel_denied": _SETTINGS,
}
"""These explanations are added to Slack's error codes, so that an operator knows what to do."""

_CONTINUED: Final = "These alerts continue in a later message."

_log = logging.getLogger("amfast.dispatcher")


def _defused(text: str) -> str:
    """Slack has escapes for all its fields. Markdown counts too, because other chats accept Slack's messages."""
    return without_markdown(_BARE_AMPERSAND.sub("&amp;", text).replace("<", "&lt;").replace(">", "&gt;"))


_without_definitions: Final = widening(DEFINITION)
_PLAIN: Final = Markup(lambda text: _without_definitions(_defused(text.replace("&", "&amp;"))))


class Slack(Chat[SlackConfig]):
    """Posts through one webhook or app."""

    defuse = _defused
    needs_body = True

    def shown(self, fallback: FallbackTexts) -> Iterable[str]:
        return shown_of_post(message(self.config, fallback))

    async def announce(self, fallback: FallbackTexts, notice: NoticeText) -> None:
        config = self.config
        url = self.secret_url(config.api_url, config.api_url_file, "api_url_file")
        text = notice.fitted(_NOTICE, _PLAIN)
        if self.foreign_service() is DiscordConfig:
            # Discord documents a size for the text, but none for an attachment in Slack's format.
            self._reply(
                await self.ask(Request(url, json_body(_addressed(config, fallback) | {"text": text}))), {}
            )
            return
        attachment = notice.attachment(text, fallback.word(config.title_link))
        # Slack has no escapes for emphasis, but reads none in a text that mrkdwn_in does not list.
        attachment |= {
            "fallback": notice.headline(_PLAIN),
            "callback_id": "",
            "footer": "",
            "mrkdwn_in": ["pretext"],
        }
        body = _addressed(config, fallback) | {"attachments": [attachment]}
        if not _SHOWS_ATTACHMENTS.search(url):
            body["text"] = text
        kept = fallback.texts.notification.kept
        channel, first = kept.get("channelId"), kept.get("threadTs")
        if notice.is_reply and channel and first and (config.update_message or config.post_updates_to_thread):
            body |= {"channel": channel, "thread_ts": first}
        await self._insist(fallback, url, body)

    async def page(self, fallback: FallbackTexts) -> None:
        config = self.config
        notification = fallback.texts.notification
        url = self.secret_url(config.api_url, config.api_url_file, "api_url_file")
        body = message(config, fallback)
        # An edit notifies nobody, and a reply only those who follow the thread.
        if not notification.must_be_noticed and await self._follow_up(fallback, url, body):
            return
        answer = await self._insist(fallback, url, body)
        if config.update_message:
            await self._close_earlier(notification)
        if config.update_message or config.post_updates_to_thread:
            ids = {"threadTs": answer.get("ts"), "channelId": answer.get("channel")}
            notification.kept |= {
                name: slack_id for name, slack_id in ids.items() if isinstance(slack_id, str)
            }

    async def _close_earlier(self, notification: Notification) -> None:
        """Have the message that was changed so far point to the new one, or it would say "firing" for ever."""
        channel = notification.kept.get("channelId")
        earlier = notification.kept.get("threadTs")
        if not (channel and earlier):
            return
        body = {"channel": channel, "ts": earlier, "text": _CONTINUED, "attachments": []}
        try:
            self._reply(await self.ask(Request(_UPDATE_URL, json_body(body))), body)
        except NotifyError as error:
            # The page has arrived, and a retry would post it again.
            self._warn(notification, "The earlier message cannot be changed", str(error))

    async def _follow_up(self, fallback: FallbackTexts, url: str, body: dict[str, Any]) -> bool:
        """Update the group's first message, reply to it, or both. Return False if a new message has to be posted.

        The reply comes last, because a later flush repeats everything and only an update can be repeated unnoticed.
        """
        config = self.config
        notification = fallback.texts.notification
        notes = notification.kept
        channel = notes.get("channelId")
        first = notes.get("threadTs")
        if not (channel and first and (config.update_message or config.post_updates_to_thread)):
            return False
        try:
            if config.update_message and is_edit(notification):
                await self._insist(fallback, _UPDATE_URL, body | {"channel": channel, "ts": first})
                notification.is_edited = config.post_updates_to_thread
            if config.post_updates_to_thread:
                await self._insist(fallback, url, body | {"channel": channel, "thread_ts": first})
        except NotifyError as error:
            if error.retry:
                raise
            self._warn(notification, "The first message cannot be followed up, posting a new one", str(error))
            notes.clear()
            return False
        return True

    async def _insist(self, fallback: FallbackTexts, url: str, body: dict[str, Any]) -> Mapping[str, Any]:
        """Post a message, and once more without its buttons, links and images if Slack refuses its attachment."""
        answer = await self.ask(Request(url, json_body(body)))
        try:
            return self._reply(answer, body)
        except NotifyError as error:
            (attachment,) = body["attachments"]
            plain = {name: value for name, value in attachment.items() if name not in _WITH_URLS}
            if not _BAD_ATTACHMENT.search(answer.body) or plain == attachment:
                raise
            answer = await self.ask(Request(url, json_body(body | {"attachments": [plain]})))
            reply = self._reply(answer, body)
            fallback.note(resent(error, differences(attachment, plain)))
            return reply

    def _reply(self, answer: Answer, body: dict[str, Any]) -> Mapping[str, Any]:
        """Return :func:`checked_reply`, whose error then names the channel and says what Slack's code means."""
        try:
            return checked_reply(answer)
        except NotifyError as error:
            prefix = f"channel {body['channel']}: " if "channel" in body else ""
            meaning = next(
                (f" ({explanation})" for code, explanation in _MEANINGS.items() if code in str(error)), ""
            )
            text = f"{prefix}{error}{meaning}"
            raise error.reworded(text) from None

    def _warn(self, notification: Notification, text: str, reason: str) -> None:
        attrs = {
            "receiver": notification.receiver,
            "integration": f"{self.kind}[{self.index}]",
            "aggrGroup": notification.group_key,
            "err": hidden(reason, self.secrets()),
        }
        _log.warning(text, extra={"attrs": attrs})


def is_edit(notification: Notification) -> bool:
    """Whether the next attempt of an integration with ``update_message`` begins with ``chat.update``."""
    if notification.notice is not None:
        return False
    has_first = notification.kept.get("channelId") and notification.kept.get("threadTs")
    return bool(has_first) and not (notification.must_be_noticed or notification.is_edited)


def message(config: SlackConfig, fallback: FallbackTexts) -> dict[str, Any]:
    """Build the message in the format of Slack's API."""
    text, word = fallback.text, fallback.word
    fields = [
        filled(title=text(field.title), value=fallback.fitted(field.value, _FIELD))
        | {"short": config.short_fields if field.short is None else field.short}
        for field in config.fields
    ]
    attachment = (
        filled(
            title=fallback.line(config.title, _TITLE_CHARS, _TITLE),
            title_link=word(config.title_link),
            pretext=fallback.fitted(config.pretext, _TEXT),
        )
        | {
            "text": fallback.fitted(config.text, _TEXT),
            "fallback": text(config.fallback),
            "callback_id": word(config.callback_id),
        }
        | filled(
            fields=fields,
            actions=[_action(action, fallback) for action in config.actions],
            image_url=word(config.image_url),
            thumb_url=word(config.thumb_url),
        )
        | {"footer": text(config.footer)}
        | filled(color=word(config.color), mrkdwn_in=config.mrkdwn_in or _MARKUP_IN)
    )
    head = _addressed(config, fallback) | filled(
        link_names=config.link_names,
        text=fallback.fitted(config.message_text, _MESSAGE_TEXT),
    )
    if not attachment.get("title", "").strip():
        attachment["text"] = fallback.marked(attachment["text"])
        head |= filled(text=fallback.marked(head.get("text", "")))
    if not (attachment.get("title", "").strip() or _shows_something(head, attachment)):
        attachment["title"] = cut_to_chars(fallback.instead_of_blank(_TITLE), _TITLE_CHARS)
    channel = filled(channel=head.pop("channel", ""))  # Alertmanager writes the channel last.
    return head | {"attachments": [attachment]} | channel


def _addressed(config: SlackConfig, fallback: FallbackTexts) -> dict[str, Any]:
    """Render where a message goes, and as whose it appears."""
    word = fallback.word
    return filled(
        channel=word(config.channel),
        username=word(config.username),
        icon_emoji=word(config.icon_emoji),
        icon_url=word(config.icon_url),
    )


def _shows_something(head: Mapping[str, Any], attachment: Mapping[str, Any]) -> bool:
    texts = (head.get("text", ""), attachment.get("pretext", ""), attachment["text"])
    return any(text.strip() for text in texts) or "fields" in attachment or "image_url" in attachment


def _action(action: SlackAction, fallback: FallbackTexts) -> dict[str, Any]:
    text, word = fallback.text, fallback.word
    button = filled(
        type=word(action.type),
        text=text(action.text),
        url=word(action.url),
        style=word(action.style),
        name=word(action.name),
        value=word(action.value),
    )
    if action.confirm is None:
        return button
    return button | {"confirm": _confirm(action.confirm, fallback)}


def _confirm(confirm: SlackConfirm, fallback: FallbackTexts) -> dict[str, Any]:
    return filled(
        text=fallback.text(confirm.text),
        title=fallback.text(confirm.title),
        ok_text=fallback.text(confirm.ok_text),
        dismiss_text=fallback.text(confirm.dismiss_text),
    )


def checked_reply(answer: Answer) -> Mapping[str, Any]:
    """Return Slack's reply if it accepted the message, and raise NotifyError otherwise.

    A webhook answers ``ok``, and the API answers in JSON. Rocket.Chat accepts the same messages, and its JSON has
    ``success``.
    """
    check_status(answer)
    if not answer.headers.get("content-type", "").startswith("application/json"):
        if answer.body.strip() == b"ok":
            return {"ok": True}
        raise NotifyError(f"refused: {shown(body_text(answer))}", retry=False, reason="clientError")
    # The answer repeats the message at its end, so it may have been truncated.
    head = answer.body.partition(b',"message":')[0] + b"}"
    reply = json_object(answer) or json_object(answer._replace(body=head))
    if not reply:
        text = f"the answer cannot be read: {shown(body_text(answer))}"
        raise NotifyError(text, retry=True, reason="clientError", suspect="other_service")
    if not (reply.get("ok") or reply.get("success")):
        reason = str(reply.get("error"))
        raise NotifyError(
            f"refused: {shown(reason)}",
            retry=reason in _TRANSIENT,
            reason=_TRANSIENT.get(reason, "clientError"),
        )
    return reply
