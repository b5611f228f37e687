"""A mock of ``Publish`` in Amazon SNS. It wants a signature, but does not verify it.

The sources are at docs.aws.amazon.com/sns:

- API_Publish: a message has 262,144 bytes, and a subject fewer than 100 characters and no control character.
- MessageAttributeValue: name, type and value count for the size of the message, and must not be empty.
- Publishing to a mobile phone: a text message has 1,600 bytes.

The rates depend on the region and the account, so none is enforced.
"""

import re

from tests.support.recording_server import Reply
from tests.support.services.base import Call, Cause, Refusal, Service

_XML = {"Content-Type": "text/xml"}


def _refusal(cause: Cause, why: str, status: int = 400, code: str = "InvalidParameter") -> Refusal:
    error = f"<ErrorResponse><Error><Code>{code}</Code><Message>{why}</Message></Error></ErrorResponse>"
    return Refusal(cause, (status, _XML, error))


class SnsService(Service):
    """All topics and phone numbers."""

    def answer(self, call: Call) -> Reply:
        if not call.headers.get("authorization", "").startswith("AWS4-HMAC-SHA256 "):
            raise _refusal("auth", "Request is missing a signature", 403, "MissingAuthenticationToken")
        form = call.form()
        text, subject = form.get("Message", ""), form.get("Subject", "")
        attributes = [value for name, value in form.items() if name.startswith("MessageAttributes.")]
        if len("".join([text, *attributes]).encode()) > 262_144:
            raise _refusal("size", "Invalid parameter: Message too long")
        if len(subject) >= 100 or ("PhoneNumber" in form and len(text.encode()) > 1600):
            raise _refusal("size", "Invalid parameter: Subject or text message too long")
        if not (text.strip() and all(attributes)) or re.search(r"[\x00-\x1f]", subject):
            raise _refusal("content", "Invalid parameter: Empty message or attribute, or Subject")
        self.arrive(
            form.get("TopicArn") or form.get("PhoneNumber") or form["TargetArn"], [subject, text], form
        )
        result = f"<PublishResult><MessageId>{len(self.arrived)}</MessageId></PublishResult>"
        return 200, _XML, f"<PublishResponse>{result}</PublishResponse>"
