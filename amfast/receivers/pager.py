"""The base class of integrations for which a flaw in a message must not prevent the notification."""

import re
from abc import abstractmethod
from collections.abc import Callable, Collection, Iterator, Mapping
from typing import Any, Final

from amfast.client.answers import Answer
from amfast.config.receivers.common import HttpIntegration
from amfast.model.notification import NotifyError
from amfast.receivers.fallback_texts import FallbackTexts
from amfast.receivers.payload import check_status, json_object
from amfast.receivers.requests import Request
from amfast.receivers.sender import Sender
from amfast.receivers.simplified import Simplified, resent
from amfast.receivers.texts import Texts

_WEB_PAGE: Final = re.compile(rb"\s*<(?:!doctype html|html)", re.IGNORECASE)


class Pager[C: HttpIntegration](Sender[C]):
    """A sender that delivers what it can when a template fails or the service refuses a message."""

    async def send(self, texts: Texts) -> None:
        fallback = FallbackTexts(texts)
        await self.page(fallback)
        if fallback.errors:
            texts.notification.trouble = "; ".join(fallback.errors)

    @abstractmethod
    async def page(self, fallback: FallbackTexts) -> None:
        """Deliver the notification once. Raises NotifyError."""

    async def insist(
        self,
        fallback: FallbackTexts,
        request: Request,
        simplified: Callable[[], Simplified],
    ) -> None:
        """Send a request, and a simplified one if the service refuses its content. Raises NotifyError."""
        try:
            check_accepted(await self.ask(request))
        except NotifyError as error:
            if error.retry or error.reason != "clientError":
                raise
            second = simplified()
            if second.request == request:
                raise
            check_accepted(await self.ask(second.request))
            fallback.note(resent(error, second.how))


def check(answer: Answer, retry_also: Collection[int] = ()) -> None:
    """Check the status with :func:`check_status`, whose error then quotes only the answer's error messages."""
    if answer.status // 100 != 2:  # noqa: PLR2004 - the 2xx answers
        check_status(answer, retry_also, quoted=with_error_messages_only(answer))


def check_accepted(answer: Answer) -> None:
    """Do :func:`check`, and refuse a web page too, which comes from a sign-in form or a proxy and not from an API."""
    check(answer)
    if _WEB_PAGE.match(answer.body):
        text = "the answer is a web page, and not that of the service: check the URL and the proxy"
        raise NotifyError(text, retry=False)


def with_error_messages_only(answer: Answer) -> Answer:
    """Reduce the body of an answer to its error messages, if it is JSON that has some."""
    reply = json_object(answer)
    words = [", ".join(_texts(reply.get(name))) for name in ("message", "errorMessages", "errors")]
    text = ": ".join([message.rstrip(".") for message in words if message])
    if not text:
        return answer
    return answer._replace(body=text.encode("utf-8", "replace"))


def _texts(value: Any) -> Iterator[str]:  # noqa: ANN401 - any JSON value
    if isinstance(value, str):
        yield value
    elif isinstance(value, Mapping):
        yield from (f"{name}: {detail}" for name, detail in value.items())
    elif isinstance(value, list):
        for entry in value:
            message = entry.get("message", entry) if isinstance(entry, Mapping) else entry
            yield str(message)
