"""What the two kinds for Microsoft Teams share: the size of a card, and the refusals of a connector."""

import re
from abc import abstractmethod
from collections.abc import Iterable
from functools import partial
from typing import ClassVar, Final

from amfast.client.answers import Answer
from amfast.config.receivers.msteams import MsteamsConfig
from amfast.config.receivers.msteamsv2 import Msteamsv2Config
from amfast.model.notification import NotifyError
from amfast.receivers.chat import Chat, NoticeText, WrittenPost
from amfast.receivers.fallback_texts import FallbackTexts
from amfast.receivers.foreign_text import without_markdown
from amfast.receivers.markups import Markup
from amfast.receivers.pager import check_accepted
from amfast.receivers.payload import body_text, shown
from amfast.receivers.requests import Request
from amfast.receivers.simplified import Simplified

TITLE_CHARS: Final = 500
"""Teams has no limit for a title. This one leaves room for the text in a card of any size."""
CARD_BYTES: Final = 25_000
"""Teams takes about 28 KB with what it adds to a card. A workflow answers 202 to a larger card and then drops it."""
_BYTES_SURE: Final = MsteamsConfig.notice_bytes
_FAILED: Final = b"Webhook message delivery failed"
_STATUS: Final = re.compile(rb"returned HTTP error ([45]\d\d)")


class Teams[C: (MsteamsConfig, Msteamsv2Config)](Chat[C]):
    """Posts cards to one channel."""

    defuse = without_markdown
    markup: ClassVar[Markup]
    """The escapes of a notice."""

    @abstractmethod
    def card(self, fallback: FallbackTexts, most: int) -> WrittenPost:
        """Build a request's body of at most ``most`` bytes."""

    @abstractmethod
    def notice_card(self, summary: str, text: str) -> bytes:
        """Build a request's body with the parts of :meth:`card` around the Markdown of a notice."""

    def shown(self, fallback: FallbackTexts) -> Iterable[str]:
        return self.card(fallback, CARD_BYTES).shown

    async def announce(self, fallback: FallbackTexts, notice: NoticeText) -> None:  # noqa: ARG002 - the address is no template
        config = self.config
        url = self.secret_url(config.webhook_url, config.webhook_url_file, "webhook_url_file")
        most = _BYTES_SURE if isinstance(config, MsteamsConfig) else CARD_BYTES
        build = partial(self.notice_card, notice.headline())
        check_accepted(
            await self.ask(Request(url, notice.body(most, build, self.markup, in_paragraphs=True)))
        )

    async def page(self, fallback: FallbackTexts) -> None:
        config = self.config
        url = self.secret_url(config.webhook_url, config.webhook_url_file, "webhook_url_file")
        await self.insist(
            fallback,
            Request(url, self.card(fallback, CARD_BYTES).body),
            lambda: Simplified(Request(url, self.card(fallback, _BYTES_SURE).body), "with a shorter text"),
        )

    async def ask(self, request: Request) -> Answer:
        """Make a request. A connector always answers 200, so the status of a refusal is taken from the body."""
        answer = await super().ask(request)
        if b"error" not in answer.body:
            return answer
        if status := _STATUS.search(answer.body):
            return answer._replace(status=int(status[1]))
        if _FAILED in answer.body:
            raise NotifyError(shown(body_text(answer)), retry=True, reason="serverError")
        return answer
