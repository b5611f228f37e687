"""Messages through AWS's notification service."""

from __future__ import annotations

import hashlib
import os
import re
from dataclasses import replace
from typing import Final, NamedTuple

from amfast.client.answers import Answer
from amfast.client.http import HttpClient
from amfast.config.http import HttpConfig
from amfast.config.receivers.common import default
from amfast.config.receivers.sns import SnsConfig
from amfast.model.notification import NotifyError
from amfast.model.version import USER_AGENT
from amfast.receivers.aws import Aws, check_can_sign
from amfast.receivers.fallback_texts import FallbackTexts
from amfast.receivers.pager import Pager
from amfast.receivers.payload import Pause, check_status, shown
from amfast.receivers.requests import Request, filled, form_of
from amfast.receivers.texts import Texts
from amfast.template.rendering import Renderer

_HEADERS: Final = {"User-Agent": USER_AGENT, "Content-Type": "application/x-www-form-urlencoded"}
_SUBJECT: Final = default("sns.default.subject")
_MESSAGE: Final = default("sns.default.message")
_BYTES: Final = 256 << 10
_ATTRIBUTES_BYTES: Final = 16 << 10
"""Left for attributes, which count too."""
_SMS_BYTES: Final = 1600
_SUBJECT_CHARS: Final = 99
_ERROR: Final = re.compile(rb"<Code>([^<]*)</Code>\s*<Message>([^<]*)</Message>")
_PASSING: Final = re.compile(rb"Throttl|Expired")


class Message(NamedTuple):
    """What is published."""

    fields: dict[str, str]
    attributes: dict[str, str]


class Sns(Pager[SnsConfig]):
    """One topic, phone or application."""

    def __init__(
        self, config: SnsConfig, index: int, http: HttpClient, templates: Renderer, pause: Pause
    ) -> None:
        check_can_sign()
        super().__init__(config, index, http, templates, pause)
        self._http_config = for_aws(self._http_config, os.environ.get("AWS_CA_BUNDLE", ""))
        self._aws = Aws("sns", config.sigv4, self._http_config, lambda: templates.now().ns)

    async def page(self, told: FallbackTexts) -> None:
        """Publish the message, and one that is more acceptable if it is refused."""
        url = told.texts.text(self.config.api_url) or await self._aws.address()
        message = written(self.config, told)
        try:
            await self._publish(url, message)
        except NotifyError as error:
            other = acceptable(message)
            if error.retry or error.reason != "clientError" or other == message:
                raise
            await self._publish(url, other)
            told.errors.append(str(error))

    async def _publish(self, url: str, message: Message) -> None:
        answer = await self.ask(Request(url, form(message), headers=_HEADERS, sign=self._aws.sign))
        try:
            check(answer)
        except NotifyError as error:
            if error.reason == "authError" and not self.config.sigv4.access_key:
                self._aws.forget()  # what was found may have been replaced
                error.retry = True
            raise


def for_aws(http: HttpConfig, authorities: str) -> HttpConfig:
    """How to ask AWS, where signatures say who we are. ``authorities``: a file with those to trust if none are set."""
    tls = http.tls_config
    if authorities and not (tls.ca or tls.ca_file):
        tls = replace(tls, ca_file=authorities)
    return replace(
        http, basic_auth=None, authorization=None, oauth2=None, follow_redirects=False, tls_config=tls
    )


def written(config: SnsConfig, told: FallbackTexts) -> Message:
    """The message as it is configured."""
    texts = told.texts
    topic = texts.text(config.topic_arn)
    fields = filled(
        TopicArn=topic,
        PhoneNumber=texts.text(config.phone_number),
        TargetArn=texts.text(config.target_arn),
        Subject=told.text(config.subject, _SUBJECT),
    )
    if topic.endswith(".fifo"):
        fields |= {"MessageGroupId": texts.group_hash, "MessageDeduplicationId": news_hash(texts)}
    attributes = {told.word(name): told.word(value) for name, value in config.attributes}
    text = told.text(config.message, _MESSAGE)
    cut = cut_to(text, _SMS_BYTES if config.phone_number else _BYTES)
    if cut != text:
        attributes["truncated"] = "true"
    return Message(fields | {"Message": cut}, attributes)


def cut_to(text: str, most: int) -> str:
    """The text, or its beginning, in at most so many bytes."""
    encoded = text.encode("utf-8", "replace")
    return text if len(encoded) <= most else encoded[:most].decode("utf-8", "ignore")


def news_hash(texts: Texts) -> str:
    """Another one for all that is news: AWS drops messages whose number it has seen in the last five minutes."""
    told = [f"{one.fingerprint} {one.status} {one.starts_at.ns}" for one in texts.data.alerts]
    return hashlib.sha256("\n".join([texts.group_hash, *told]).encode()).hexdigest()


def acceptable(message: Message) -> Message:
    """The message without what AWS refuses messages for: odd or long subjects, attributes without a value."""
    fields = dict(message.fields)
    subject = shown(fields.pop("Subject", ""))[:_SUBJECT_CHARS]
    text = cut_to(fields["Message"], _BYTES - _ATTRIBUTES_BYTES)
    fields["Message"] = text if text.strip() else subject
    return Message(fields | filled(Subject=subject), filled(**message.attributes))


def form(message: Message) -> bytes:
    """The message as AWS reads it."""
    fields = {"Action": "Publish", "Version": "2010-03-31", **message.fields}
    for number, (name, value) in enumerate(sorted(message.attributes.items()), 1):
        entry = f"MessageAttributes.entry.{number}"
        fields |= {
            f"{entry}.Name": name,
            f"{entry}.Value.DataType": "String",
            f"{entry}.Value.StringValue": value,
        }
    return form_of({name: value.encode("utf-8", "replace") for name, value in fields.items()}).encode()


def check(answer: Answer) -> None:
    """Raise NotifyError unless the message was taken."""
    if error := _ERROR.search(answer.body):
        answer = answer._replace(body=b": ".join(error.groups()))
    check_status(answer, [answer.status] if error and _PASSING.search(error[1]) else [])
    if b"<" in answer.body and b"PublishRes" not in answer.body:
        raise NotifyError("the answer is not that of AWS", retry=True)
