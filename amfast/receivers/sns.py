"""Publishes notifications through Amazon SNS."""

import hashlib
import os
import re
from copy import replace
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
from amfast.receivers.limits import Limit, utf8_bytes
from amfast.receivers.pager import Pager
from amfast.receivers.payload import Pause, check_status, shown
from amfast.receivers.requests import Request, filled, form_of
from amfast.receivers.simplified import differences, resent
from amfast.receivers.texts import Texts
from amfast.runtime.pausing import pause_point
from amfast.runtime.slices import batches
from amfast.template.rendering import Renderer

_HEADERS: Final = {"User-Agent": USER_AGENT, "Content-Type": "application/x-www-form-urlencoded"}
_SUBJECT: Final = default("sns.default.subject")
_MESSAGE: Final = default("sns.default.message")
_BYTES: Final = 256 << 10
_SMS_BYTES: Final = 1600
_SUBJECT_CHARS: Final = 99
_ERROR: Final = re.compile(rb"<Code>([^<]*)</Code>\s*<Message>([^<]*)</Message>")
_TRANSIENT: Final = re.compile(rb"Throttl|Expired")
_THROTTLED: Final = b"Throttl"


class SnsMessage(NamedTuple):
    """The fields and attributes of a message to publish."""

    fields: dict[str, str]
    attributes: dict[str, str]


class Sns(Pager[SnsConfig]):
    """Publishes to one topic, phone number or application."""

    def __init__(
        self, config: SnsConfig, index: int, http: HttpClient, templates: Renderer, pause: Pause
    ) -> None:
        check_can_sign()
        super().__init__(config, index, http, templates, pause)
        self._http_config = for_aws(self._http_config, os.environ.get("AWS_CA_BUNDLE", ""))
        self._aws = Aws("sns", config.sigv4, self._http_config, lambda: templates.now().ns)

    async def page(self, fallback: FallbackTexts) -> None:
        """Publish the message, and a simplified one if it is refused."""
        url = fallback.texts.needed(str(self.config.api_url), "api_url") or await self._aws.address()
        message = configured_message(self.config, fallback)
        try:
            await self._publish(url, message)
        except NotifyError as error:
            simplified = acceptable(message)
            if error.retry or error.reason != "clientError" or simplified == message:
                raise
            await self._publish(url, simplified)
            how = differences(message.fields | message.attributes, simplified.fields | simplified.attributes)
            fallback.note(resent(error, how))

    async def _publish(self, url: str, message: SnsMessage) -> None:
        answer = await self.ask(Request(url, form(message), headers=_HEADERS, sign=self._aws.sign))
        try:
            check(answer)
        except NotifyError as error:
            if error.reason == "authError" and not self.config.sigv4.access_key:
                self._aws.forget()  # The credentials may have been replaced.
                error.retry = True
            raise


def for_aws(http: HttpConfig, authorities: str) -> HttpConfig:
    """Adapt HTTP settings to AWS, where only signatures authenticate. ``authorities`` is the default CA file."""
    tls = http.tls_config
    if authorities and not (tls.ca or tls.ca_file):
        tls = replace(tls, ca_file=authorities)
    return replace(
        http, basic_auth=None, authorization=None, oauth2=None, follow_redirects=False, tls_config=tls
    )


def configured_message(config: SnsConfig, fallback: FallbackTexts) -> SnsMessage:
    """Build the message as the configuration describes it."""
    texts = fallback.texts
    topic = texts.needed(config.topic_arn, "topic_arn")
    fields = filled(
        TopicArn=topic,
        PhoneNumber=texts.needed(config.phone_number, "phone_number"),
        TargetArn=texts.needed(config.target_arn, "target_arn"),
        Subject=fallback.line(config.subject, _SUBJECT_CHARS, _SUBJECT),
    )
    if fields.keys() <= {"Subject"}:
        raise NotifyError("topic_arn, phone_number or target_arn: the template renders nothing", retry=False)
    if topic.endswith(".fifo"):
        fields |= {"MessageGroupId": texts.group_hash, "MessageDeduplicationId": deduplication_id(texts)}
    attributes = {fallback.word(name): fallback.word(value) for name, value in config.attributes}
    text = fallback.to_fit(config.message, _MESSAGE, required=True, chars_max=_BYTES)
    if utf8_bytes(text) > _room(config, attributes):
        attributes["truncated"] = "true"
        limit = Limit(_room(config, attributes), utf8_bytes)
        text = fallback.fitted(config.message, limit, _MESSAGE, required=True)
    return SnsMessage(fields | {"Message": text}, attributes)


def _room(config: SnsConfig, attributes: dict[str, str]) -> int:
    """Return the bytes that the text may have. The name, type and value of each attribute count for the limit too."""
    if config.phone_number:
        return _SMS_BYTES
    return _BYTES - sum(utf8_bytes(f"{name}String{value}") for name, value in attributes.items())


def deduplication_id(texts: Texts) -> str:
    """Return an id that changes with the alerts, because AWS drops a message whose id it saw within five minutes."""
    digest = hashlib.sha256(texts.group_hash.encode())
    for number, alerts in enumerate(batches(texts.data.alerts)):
        if number:
            pause_point()
        for alert in alerts:
            digest.update(f"\n{alert.fingerprint} {alert.status} {alert.starts_at.ns}".encode())
    return digest.hexdigest()


def acceptable(message: SnsMessage) -> SnsMessage:
    """Return the message without what AWS refuses: unprintable subjects, and attributes without a value."""
    fields = dict(message.fields)
    subject = shown(fields.pop("Subject", ""))
    return SnsMessage(fields | filled(Subject=subject), filled(**message.attributes))


def form(message: SnsMessage) -> bytes:
    """Encode a message as the form that AWS expects."""
    fields = {"Action": "Publish", "Version": "2010-03-31", **message.fields}
    for number, (name, value) in enumerate(sorted(message.attributes.items()), 1):
        entry = f"MessageAttributes.entry.{number}"
        fields |= {
            f"{entry}.Name": name,
            f"{entry}.Value.DataType": "String",
            f"{entry}.Value.StringValue": value,
        }
    return form_of(fields, lambda text: text.encode("utf-8", "replace")).encode()


def check(answer: Answer) -> None:
    """Raise NotifyError unless the message was accepted."""
    if error := _ERROR.search(answer.body):
        answer = answer._replace(body=b": ".join(error.groups()))
    is_transient = error and _TRANSIENT.search(error[1])
    retry_also = [answer.status] if is_transient else []
    try:
        check_status(answer, retry_also)
    except NotifyError as refusal:
        if error and _THROTTLED in error[1]:
            refusal.reason = "rateLimited"
        raise
    if b"<" in answer.body and b"PublishRes" not in answer.body:
        raise NotifyError("the answer is not that of AWS", retry=True, suspect="other_service")
