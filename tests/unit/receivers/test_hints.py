"""The error of every kind names the key that mends it."""

import re
from typing import get_args

import pytest

from amfast.client.answers import Answer
from amfast.client.errors import HttpError
from amfast.config.http import HttpConfig
from amfast.config.load import loads
from amfast.config.receivers import BLOCKS, BUILT
from amfast.config.receivers.robots import ROBOTS
from amfast.config.schema import rows_of
from amfast.config.tls import TlsConfig
from amfast.model.notification import NotifyError
from amfast.model.suspects import RequestSuspect
from amfast.receivers import hints
from amfast.receivers.factory import build
from amfast.receivers.mail.pool import SmtpPool
from amfast.receivers.requests import Request
from amfast.receivers.sender import Messenger
from amfast.receivers.texts import Texts
from tests.support.alerts import alert
from tests.support.every_kind import entry
from tests.support.http import GivenHttp, at_once, notify
from tests.support.templates import renderer

KINDS = [kind for kind in BUILT if kind != "email"]
"""Mail has its own tests, in ``mail/``."""


def error_of(kind: str, answer: Answer | HttpError, keys: str = "") -> str:
    text = f"route: {{receiver: r}}\nreceivers: [{{name: r, {kind}_configs: [{{{keys or entry(kind, 1, '')}}}]}}]"
    (integration,) = build(
        loads(text, "am.yml").receivers[0], GivenHttp([answer]), SmtpPool(), renderer(), at_once
    )
    with pytest.raises(NotifyError) as caught:
        notify(integration, alert(alertname="X"))
    return str(caught.value)


def keys_of(kind: str) -> set[str]:
    nested = {row.name for block in (HttpConfig, TlsConfig) for row in rows_of(block)}
    return {row.name for row in rows_of(BLOCKS[kind])} | nested | {"group_by", "group_interval"}


FAILURES = [
    *(Answer(status, b"no", {}) for status in (400, 401, 403, 404, 407, 410, 413, 422, 429)),
    *(HttpError("no", suspect=suspect) for suspect in get_args(RequestSuspect)),
]


@pytest.mark.parametrize("kind", KINDS)
def test_every_failure_names_a_key_of_the_kind(kind: str) -> None:
    for failure in FAILURES:
        error = error_of(kind, failure)
        assert error.endswith(")"), error
        assert set(re.findall(r"\w+", error.rpartition(" (")[2])) & keys_of(kind), error


@pytest.mark.parametrize("kind", KINDS)
def test_hints_name_only_keys_that_the_kind_has(kind: str) -> None:
    own = BLOCKS[kind]().hints()
    words = " ".join([own.address, own.credentials, own.content, *(hint for _, hint in own.refusals)])
    named = {*re.findall(r"\b[a-z]+_[a-z_]+\b", words), *re.findall(r"\{(\w+)\}", words)}
    assert named - {"address", "credentials", "thread_id", "msteamsv2_configs"} <= keys_of(kind)
    assert set(re.findall(r"\w+", own.content)) - {"and"} <= keys_of(kind)


@pytest.mark.parametrize("kind", KINDS)
def test_a_failure_of_the_service_itself_sends_nobody_to_the_configuration(kind: str) -> None:
    assert "(see" not in error_of(kind, Answer(503, b"channel room token project", {}))


@pytest.mark.parametrize(
    ("kind", "status", "body", "expected"),
    [
        ("slack", 404, "channel_not_found", "see channel"),
        ("slack", 404, "no_service", "put a new one into api_url"),
        ("discord", 404, '{"message": "Unknown Webhook", "code": 10015}', "put a new one into webhook_url"),
        ("mattermost", 403, '{"id":"web.incoming_webhook.channel_locked.app_error"}', "see channel"),
        ("webex", 404, '{"message":"Could not find a room with provided ID."}', "see room_id"),
        ("rocketchat", 400, '{"success":false,"error":"invalid-channel"}', "see channel"),
        (
            "telegram",
            400,
            '{"ok":false,"error_code":400,"description":"Bad Request: chat not found"}',
            "see chat_id",
        ),
        ("telegram", 401, '{"ok":false,"error_code":401,"description":"Unauthorized"}', "see bot_token"),
        ("pagerduty", 400, "Invalid routing key", "set routing_key to"),
        ("pagerduty", 400, """{"errors":["'event_type' is missing or blank"]}""", "use service_key"),
        ("opsgenie", 422, '{"message":"Key format is not valid!"}', "see api_key"),
        ("pushover", 400, '{"errors":["application token is invalid"]}', "see token"),
        ("pushover", 400, '{"errors":["user identifier is not a valid user"]}', "see user_key"),
        ("wechat", 200, '{"errcode":40013,"errmsg":"invalid corpid"}', "see corp_id"),
        (
            "jira",
            400,
            """{"errorMessages":["The value 'P' does not exist for the field 'project'."]}""",
            "set project",
        ),
        ("jira", 410, '{"errorMessages":["The requested API has been removed."]}', "api_type: cloud"),
        (
            "sns",
            404,
            "<Error><Code>NotFound</Code><Message>Topic does not exist</Message></Error>",
            "see topic_arn",
        ),
        ("webhook", 401, "", "see basic_auth, authorization or oauth2 in http_config"),
    ],
)
def test_a_refusal_in_the_words_of_a_service_names_its_own_key(
    kind: str, status: int, body: str, expected: str
) -> None:
    assert expected in error_of(kind, Answer(status, body.encode(), {})).rpartition(" (")[2]


def test_a_service_that_uses_the_words_of_our_own_errors_does_not_change_the_hint() -> None:
    answer = Answer(401, b"login failed: the proxy got status code 500", {})
    assert error_of("webhook", answer).endswith("(see basic_auth, authorization or oauth2 in http_config)")


def test_the_hint_names_the_key_that_is_in_use(tmp_path) -> None:
    (file := tmp_path / "secret").write_text("http://h.invalid/x")
    assert error_of("webhook", Answer(404, b"", {}), f"url_file: {file}").endswith("(see url_file)")
    assert error_of("slack", Answer(401, b"", {}), f"app_token_file: {file}, channel: c").endswith(
        "(see app_token_file)"
    )
    assert error_of("pagerduty", Answer(401, b"", {}), "service_key: k").endswith("(see service_key)")
    assert "(see" not in error_of("webhook", Answer(404, b"", {}), f"url_file: {tmp_path}")


@pytest.mark.parametrize("kind", ROBOTS)
def test_a_robot_gets_a_hint_unless_it_gives_its_own(kind: str) -> None:
    extra = f"receivers: {{r: {{{kind}_configs: [{{url: 'http://h.invalid'}}]}}}}"
    (receiver,) = loads("route: {receiver: r}\nreceivers: [{name: r}]", "am.yml", extra=extra).receivers
    for answer, end in (
        (HttpError("cannot connect: Connection refused"), "(see url)"),
        (Answer(200, b'{"errcode": 7, "code": 7}', {}), "(see title and message)"),
        (Answer(200, b"<html>", {}), "enabled in its group"),
    ):
        (integration,) = build(receiver, GivenHttp([answer]), SmtpPool(), renderer(), at_once)
        with pytest.raises(NotifyError, match=f"{re.escape(end)}$"):
            notify(integration, alert(alertname="X"))


FAILING_TEMPLATE = "{{ index .Alerts 7 }}"


@pytest.mark.parametrize(
    ("kind", "keys", "key", "end"),
    [
        ("webhook", "url: 'http://h.invalid'", "payload", "out of range: 7"),
        ("rocketchat", "token: s3cret, token_id: my-id", "channel", "(see channel, and who may post there)"),
    ],
)
def test_a_failing_template_that_no_default_replaces_names_its_key(
    kind: str, keys: str, key: str, end: str
) -> None:
    error = error_of(kind, Answer(200, b"", {}), f"{keys}, {key}: '{FAILING_TEMPLATE}'")
    assert error.startswith(f"{key}: ")
    assert error.endswith(end)


@pytest.mark.parametrize("render", [Texts.text, Texts.html])
def test_a_failing_template_of_a_kind_without_fallback_points_to_check_config(render) -> None:
    class WithoutFallback(Messenger):
        def request(self, texts: Texts) -> Request:
            return Request("http://h.invalid", render(texts, FAILING_TEMPLATE).encode())

    config = BLOCKS["webhook"]()
    integration = hints.Hinted(WithoutFallback(config, 0, GivenHttp(), renderer(), at_once), config)
    with pytest.raises(NotifyError, match=r"\(amfast-tool check-config names the key and the line\)$"):
        notify(integration, alert(alertname="X"))
