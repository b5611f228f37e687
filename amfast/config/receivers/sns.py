"""The keys of ``sns_configs``."""

import re
from dataclasses import dataclass
from typing import ClassVar, Final

from amfast.config.addresses import URL_TEMPLATE
from amfast.config.containers import TEXT_MAP, MapOf, Pairs, ValueBlockOf
from amfast.config.kinds import BOOL, SECRET, TEMPLATE, TEXT, Secret
from amfast.config.receivers.common import HttpIntegration, default, with_http
from amfast.config.schema import Block, YamlCursor, key
from amfast.model.hints import Hints

_TARGETS: Final = ("topic_arn", "phone_number", "target_arn")
_SESSION_NAME: Final = re.compile(r"[\w+=,.@-]{2,64}", re.ASCII)
_TAG_KEY_BYTES: Final = 128
_TAG_VALUE_BYTES: Final = 256


@dataclass(frozen=True, slots=True)
class Sigv4(Block):
    """How requests to AWS are signed. What is unset comes from the environment, as AWS' tools find it."""

    region: str = key(TEXT, "", "Region.")
    access_key: str = key(TEXT, "", "Access key; needs `secret_key`.")
    secret_key: Secret | None = key(SECRET, None, "Secret key; needs `access_key`.")
    profile: str = key(TEXT, "", "Profile in AWS' own files.")
    role_arn: str = key(TEXT, "", "Role to take on.")
    external_id: str = key(TEXT, "", "External id for the role; needs `role_arn`.")
    session_name: str = key(TEXT, "", "Name of the role's session, as CloudTrail shows it; needs `role_arn`.")
    tags: Pairs = key(TEXT_MAP, (), "Session tags; need `role_arn`, and a role that allows `sts:TagSession`.")
    use_fips_sts_endpoint: bool = key(BOOL, False, "Has no effect with SNS.")
    service_name: str = key(TEXT, "", "Has no effect with SNS.")

    def checked(self, cursor: YamlCursor) -> Sigv4:
        if self.access_key and not self.secret_key:
            cursor.refuse("needs secret_key", "access_key")
        if self.secret_key and not self.access_key:
            cursor.refuse("needs access_key", "secret_key")
        for name in ("external_id", "session_name", "tags"):
            if getattr(self, name) and not self.role_arn:
                cursor.refuse("needs role_arn", name)
        if self.session_name and not _SESSION_NAME.fullmatch(self.session_name):
            cursor.refuse("expected 2 to 64 letters, digits or characters of _+=,.@-", "session_name")
        if not all(
            0 < len(name.encode()) <= _TAG_KEY_BYTES and len(value.encode()) <= _TAG_VALUE_BYTES
            for name, value in self.tags
        ):
            cursor.refuse(
                f"a key has 1 to {_TAG_KEY_BYTES} bytes, and a value up to {_TAG_VALUE_BYTES}", "tags"
            )
        return self


@dataclass(frozen=True, slots=True)
class SnsConfig(HttpIntegration):
    """Publishes through AWS' notification service, to one target."""

    kind: ClassVar[str] = "sns"
    default_timeout_s: ClassVar[float] = 60
    is_retried_on_429: ClassVar = True

    api_url: str = key(URL_TEMPLATE, "", "Where the API is; if unset, by region.")
    sigv4: Sigv4 = key(ValueBlockOf(lambda: Sigv4), Sigv4(), "How requests are signed.", shown=True)
    topic_arn: str = key(TEMPLATE, "", "Topic to publish to.")
    phone_number: str = key(TEMPLATE, "", "Phone to send to.")
    target_arn: str = key(TEMPLATE, "", "Application to send to.")
    subject: str = key(TEMPLATE, default("sns.default.subject"), "Title.")
    message: str = key(TEMPLATE, default("sns.default.message"), "Text.")
    attributes: Pairs = key(MapOf(TEMPLATE), (), "Attributes, templates on both sides.")
    use_aws_http_client: bool = key(BOOL, False, "Let AWS' library make the requests.")

    def audience_keys(self) -> tuple[str, ...]:
        return ("api_url", *_TARGETS)

    def destination_keys(self) -> tuple[str, ...]:
        return ("api_url", *_TARGETS)

    def hints(self) -> Hints:
        return Hints(
            "api_url and sigv4.region",
            "sigv4",
            "subject, message and attributes",
            (
                (
                    "AuthorizationError|KMS(?!Throttl)",
                    "the user or role of sigv4 needs to be allowed to publish there",
                ),
                ("Token|Signature", "see sigv4"),
                ("PhoneNumber", "see phone_number"),
                ("TargetArn|EndpointDisabled|ApplicationDisabled", "see target_arn"),
                ("TopicArn|NotFound", "see topic_arn and sigv4.region"),
            ),
        )

    def checked(self, cursor: YamlCursor) -> SnsConfig:
        # Alertmanager accepts any odd number of targets, so also all three.
        if sum(bool(getattr(self, name)) for name in _TARGETS) % 2 == 0:
            cursor.refuse(f"set exactly one of {', '.join(_TARGETS)}")
        return with_http(self, cursor)
