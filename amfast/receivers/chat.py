"""The base class of the kinds that people read as a chat, and the text of a notice (``model/notice.py``)."""

import re
from abc import abstractmethod
from bisect import bisect_right
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import suppress
from copy import replace
from typing import Any, Final

from msgspec import Struct

from amfast.config.kinds import Secret
from amfast.config.receivers.common import HttpIntegration, IntegrationBlock, value_of
from amfast.config.url import Url
from amfast.model.notice import LINE_CHARS, Notice
from amfast.model.notification import Notification, NotifyError
from amfast.receivers.fallback_texts import FallbackTexts
from amfast.receivers.limits import Limit, utf8_bytes
from amfast.receivers.markups import WITHOUT_ESCAPES, Markup, percent_encoded
from amfast.receivers.notifier import text_in_file
from amfast.receivers.pager import Pager
from amfast.receivers.requests import cut_to_chars, filled
from amfast.receivers.services import kind_at
from amfast.receivers.texts import Texts

NOTICE_TITLE: Final = "Notice"
"""A notice has this title where the messages have one. Its own words are all in the text, which has room for them."""
NOTICE_COLOR: Final = "808080"
"""Grey says neither that something fires nor that it is resolved."""
_SURE_BYTES: Final = 1000
"""A notice that was refused is sent once more at this size."""
_UNSAFE_IN_LINK: Final = re.compile(r"(?P<spared>^\w+://[^/\s]*)|[^A-Za-z0-9/:?#&=%+,;._-]")


class WrittenPost(Struct):
    """The body of a request, and the texts in it that readers see."""

    body: bytes
    shown: tuple[str, ...]


class Chat[C: HttpIntegration](Pager[C]):
    """A pager that also sends notices."""

    async def send(self, texts: Texts) -> None:
        notification = texts.notification
        if notification.notice is None:
            await super().send(texts)
            return
        service = self.foreign_service()
        notice = NoticeText(notification.notice, notification, service.notice_bytes if service else 0)
        try:
            await self.announce(FallbackTexts(texts), notice)
        except NotifyError as error:
            # Nothing is known of the limit of a server that only imitates the service, nor of its words for it.
            is_refused = not (error.retry or error.is_misdirected) and error.reason == "clientError"
            if not is_refused or notice.written_bytes <= _SURE_BYTES:
                raise
            await self.announce(
                FallbackTexts(texts), NoticeText(notification.notice, notification, _SURE_BYTES)
            )

    def foreign_service(self) -> type[IntegrationBlock] | None:
        """The kind of the service behind the address, if that is known to be another than the integration's own."""
        for key in self.config.audience_keys():
            value = value_of(self.config, key)
            address = value.reveal() if isinstance(value, Secret | Url) else ""
            if value and key.endswith("url_file"):
                with suppress(NotifyError):  # The attempt reports this, if it needs the file.
                    address = text_in_file(str(value), key)
            if address:
                kind = kind_at(address)
                return None if kind is type(self.config) else kind
        return None

    def shown_text(self, notification: Notification) -> str:
        """See :class:`amfast.model.notification.Integration`."""
        # Rendering leaves notes in a notification, such as that it was cut, so it gets a copy.
        unsent = replace(notification, notice=None, kept=dict(notification.kept), secrets=set())
        try:
            return "\n".join(filter(None, self.shown(FallbackTexts(self._texts_of(unsent)))))
        except NotifyError:
            return ""

    def shown(self, fallback: FallbackTexts) -> Iterable[str]:
        """Render the texts and the links that readers see of the message, without reading a secret.

        A notice of a storm may repeat only what is among them. So they must not include what chooses the channel or a
        colour, nor a text that only some previews show. May raise NotifyError.

        A kind that does not override this is taken to show its keys ``title``, ``message`` and ``text``.
        """
        templates = (getattr(self.config, key, "") for key in ("title", "message", "text"))
        return [fallback.text(template) for template in templates if template and isinstance(template, str)]

    @abstractmethod
    async def announce(self, fallback: FallbackTexts, notice: NoticeText) -> None:
        """Post a notice once, with the fields, the sender and the address of the messages. Raises NotifyError.

        The server may only imitate the service, and all that is known of it is that it shows the messages.
        """


def shown_of_post(post: Mapping[str, Any]) -> Iterator[str]:
    """Yield what readers see of a message in the format of Slack, which Mattermost and Rocket.Chat have too."""
    yield post.get("text", "")
    for attachment in post["attachments"]:
        yield from (attachment.get(name, "") for name in ("pretext", "text", "footer"))
        for words, link in (("title", "title_link"), ("author_name", "author_link")):
            if attachment.get(words, "").strip():  # Without words there is nothing to click on.
                yield from (attachment[words], attachment.get(link, ""))
        for field in attachment.get("fields", ()):
            yield from (field.get("title", ""), field.get("value", ""))
        for button in attachment.get("actions", ()):
            yield from (button.get("text", ""), button.get("url", ""))


class NoticeText:
    """Writes a notice for a service's limit, and notes in the notification how many lines have had room.

    ``most_bytes`` lowers that limit, unless it is 0.
    """

    def __init__(self, notice: Notice, notification: Notification, most_bytes: int = 0) -> None:
        self.written_bytes = 0
        """The size of the text that was written last."""
        self._most_bytes = most_bytes
        self.is_reply = notice.is_reply
        self.link = _UNSAFE_IN_LINK.sub(percent_encoded, notice.link)
        """The address in the web UI, without a character that would end a link early."""
        self._notice = notice
        self._notification = notification

    def headline(self, markup: Markup = WITHOUT_ESCAPES) -> str:
        """Return the first line, which also serves as the summary that a phone shows."""
        return _line(self._notice.headline, markup)

    def fitted(self, limit: Limit, markup: Markup = WITHOUT_ESCAPES, *, in_paragraphs: bool = False) -> str:
        """Return the headline, as many lines as fit, the number of the others, and the link.

        ``in_paragraphs`` is for Markdown that ignores a single line break, and makes no link of a bare address.
        """
        if 0 < self._most_bytes < limit.most:
            own_size = limit.size
            limit = limit._replace(
                most=self._most_bytes, size=lambda text: max(own_size(text), utf8_bytes(text))
            )
        notice = self._notice
        gap = "\n\n" if in_paragraphs else "\n"
        headline = self.headline(markup)
        link = _link(self.link, limit, markup, in_markdown=in_paragraphs)
        lines: list[str] = []
        room = limit.most
        for line in notice.lines:
            if room < 0:  # No service counts less than the characters, so the others need no work.
                break
            lines.append(_line(line, markup))
            room -= len(lines[-1])

        def below_headline(count: int) -> str:
            left_out = len(notice.lines) - count
            more = f"and {left_out} more line{'s' * (left_out > 1)}" if left_out else ""
            return "".join(gap + part for part in (*lines[:count], more, link) if part)

        def size(count: int) -> int:
            return limit.size(headline + below_headline(count))

        count = len(lines)
        if size(count) > limit.most:
            count = max(bisect_right(range(count), limit.most, key=size) - 1, 0)
        self._notification.lines_shown = count
        text = limit.truncate(headline, below_headline(count))
        self.written_bytes = utf8_bytes(text)
        return text

    def body(
        self,
        most: int,
        build: Callable[[str], bytes],
        markup: Markup = WITHOUT_ESCAPES,
        *,
        in_paragraphs: bool = False,
    ) -> bytes:
        """Return the body that ``build`` makes around the text, which is :meth:`fitted` to ``most`` bytes of body."""
        limit = Limit(most, lambda text: len(build(text)))
        return build(self.fitted(limit, markup, in_paragraphs=in_paragraphs))

    def attachment(self, text: str, title_link: str) -> dict[str, Any]:
        """Return an attachment in Slack's format. Its title links to the web UI if the messages' titles link too.

        The messages' own ``title_link`` is never used: it may be hidden there, or lead to one alert's runbook.
        """
        link = filled(title_link=title_link and self.link)
        return {"title": NOTICE_TITLE, **link, "text": text, "color": f"#{NOTICE_COLOR}"}


def _line(text: str, markup: Markup) -> str:
    return markup.line(cut_to_chars(text, LINE_CHARS))


def _link(url: str, limit: Limit, markup: Markup, *, in_markdown: bool) -> str:
    """Write a link that shows its target. A query that would take half of the message is left out."""

    def written(target: str) -> str:
        shown = markup.escape(target) if markup.escapes_addresses else target
        return f"[{shown}]({target})" if target and in_markdown else shown

    return written(url if limit.size(written(url)) <= limit.most // 2 else url.partition("?")[0])
