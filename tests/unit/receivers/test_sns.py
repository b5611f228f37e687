"""SNS: who we are to AWS, and what becomes of messages that it refuses. Its servers are on loopback."""

import asyncio
import hashlib
import hmac
import os
import random
import ssl
import sys
import time
from collections.abc import Mapping
from contextlib import nullcontext
from copy import replace
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any
from urllib.parse import parse_qs

import pytest

from amfast.client.answers import Answer
from amfast.client.http import NetworkClient
from amfast.config.http import BasicAuth, HttpConfig
from amfast.config.kinds import Secret
from amfast.config.receivers.sns import Sigv4, SnsConfig
from amfast.config.tls import TlsConfig
from amfast.config.types import Receiver
from amfast.daemon.loop_clock import LoopClock
from amfast.model.errors import AmfastError
from amfast.model.notification import Notification, NotifyError
from amfast.programs.tool.__main__ import main
from amfast.receivers.aws import Aws
from amfast.receivers.factory import build
from amfast.receivers.mail.pool import SmtpPool
from amfast.receivers.sns import Sns, for_aws
from amfast.runtime.extras import way_to
from tests.support.alerts import alert
from tests.support.aws import environment
from tests.support.certificates import Authority
from tests.support.http import GivenHttp, at_once, notification, notify
from tests.support.recording_server import RecordingServer, Reply
from tests.support.templates import renderer

KEYS = Sigv4(region="eu-west-1", access_key="AKID", secret_key=Secret("SECRET"))
PUBLISHED = "<PublishResponse><PublishResult><MessageId>M</MessageId></PublishResult></PublishResponse>"
ROLE = """
<AssumeRoleResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/"><AssumeRoleResult><Credentials>
<AccessKeyId>ROLE</AccessKeyId><SecretAccessKey>ROLES SECRET</SecretAccessKey><SessionToken>TOKEN</SessionToken>
<Expiration>{end}</Expiration></Credentials></AssumeRoleResult></AssumeRoleResponse>
"""


@pytest.fixture(autouse=True)
def _nothing_of_aws(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    """Whatever the machine says of AWS, these tests ask nobody but servers of their own."""
    for name in [name for name in os.environ if name.startswith("AWS_")]:
        monkeypatch.delenv(name)
    for name, value in environment(tmp_path).items():
        monkeypatch.setenv(name, value)


def refused(code: str, text: str, status: int = 400) -> Reply:
    error = f"<Error><Type>Sender</Type><Code>{code}</Code><Message>{text}</Message></Error>"
    return (
        status,
        {},
        f'<ErrorResponse xmlns="http://sns.amazonaws.com/doc/2010-03-31/">{error}</ErrorResponse>',
    )


@dataclass
class Place(RecordingServer):
    """SNS and the server that gives roles."""

    replies: list[Reply] = field(default_factory=lambda: [(200, {}, PUBLISHED)])
    role_ends: str = "2999-01-01T00:00:00Z"

    def named(self, text: str) -> str:
        return text  # signatures cover the original text

    def reply(self, event: dict[str, Any], body: str) -> Reply:
        event["body"] = body
        if "Action=AssumeRole&" in body:
            return 200, {"Content-Type": "text/xml"}, ROLE.format(end=self.role_ends)
        return self.replies.pop(0) if len(self.replies) > 1 else self.replies[0]


def publish(
    place: Place,
    monkeypatch: pytest.MonkeyPatch | None = None,
    times: int = 1,
    *,
    again: bool = False,
    **config: Any,
) -> Notification:
    """Send through a place that is served by the loop which sends: whoever blocks it waits for ever.

    ``again``: failures that say so are followed by the next time.
    """

    async def run() -> Notification:
        server = await asyncio.start_server(place.serve, "127.0.0.1", 0, ssl=place.tls)
        place.port = server.sockets[0].getsockname()[1]
        address = f"http{'s' if place.tls else ''}://127.0.0.1:{place.port}"
        if monkeypatch is not None:
            monkeypatch.setenv("AWS_ENDPOINT_URL", address)
        given = {"api_url": f"{address}/", "sigv4": KEYS, "topic_arn": "arn:t"} | config
        client = NetworkClient(LoopClock(), random.Random(1), {})
        integration = Sns(SnsConfig(**given), 0, client, renderer(), at_once)
        made = notification(alert(alertname="X"))
        try:
            for _ in range(times):
                try:
                    await integration.notify(made)
                except NotifyError as error:
                    if not (again and error.retry):
                        raise
        finally:
            await client.close()
            server.close()
        return made

    return asyncio.run(run())


def signer(event: Mapping[str, Any], secret: str) -> str:
    """Whose key signed a request, in the words of the request. Fails if it was not signed with this secret."""
    headers = dict(event["headers"])
    method, path = event["request"].split(" ")
    who, names, signature = (part.partition("=")[2] for part in headers["authorization"].split(", "))
    key, _, scope = who.partition("/")

    def sha256(text: str) -> str:
        return hashlib.sha256(text.encode()).hexdigest()

    content = [f"{name}:{headers[name]}" for name in names.split(";")]
    request = "\n".join([method, path, "", *content, "", names, sha256(event["body"])])
    seal = f"AWS4{secret}".encode()
    for part in scope.split("/"):
        seal = hmac.digest(seal, part.encode(), "sha256")
    text = "\n".join(["AWS4-HMAC-SHA256", headers["x-amz-date"], scope, sha256(request)])
    assert hmac.digest(seal, text.encode(), "sha256").hex() == signature
    assert {"host", "x-amz-date"} <= set(names.split(";"))
    return f"{key} {scope.partition('/')[2]}"


def test_a_request_is_signed_with_the_keys_of_the_configuration() -> None:
    place = Place()
    publish(place, subject="ä & <b>", message="x " * 999)
    (event,) = place.seen
    assert signer(event, "SECRET") == "AKID eu-west-1/sns/aws4_request"


def test_settings_missing_from_the_configuration_come_from_the_environment(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    names = {"ACCESS_KEY_ID": "ENV", "SECRET_ACCESS_KEY": "S", "SESSION_TOKEN": "T", "REGION": "us-east-2"}
    for name, value in names.items():
        monkeypatch.setenv(f"AWS_{name}", value)
    place = Place()
    publish(place, monkeypatch, sigv4=Sigv4(), api_url="")
    (event,) = place.seen
    assert signer(event, "S") == "ENV us-east-2/sns/aws4_request"
    assert dict(event["headers"])["x-amz-security-token"] == "T"


def test_credentials_come_from_a_profile(tmp_path: Path) -> None:
    (tmp_path / "aws-credentials").write_text("[team]\naws_access_key_id=P\naws_secret_access_key=S\n")
    (tmp_path / "aws-config").write_text("[profile team]\nregion=eu-north-1\n")
    place = Place()
    publish(place, sigv4=Sigv4(profile="team"))
    assert signer(place.seen[0], "S") == "P eu-north-1/sns/aws4_request"


def test_a_role_is_taken_on_once_and_while_others_go_on(monkeypatch: pytest.MonkeyPatch) -> None:
    place = Place()
    publish(
        place, monkeypatch, times=2, sigv4=replace(KEYS, role_arn="arn:aws:iam::1:role/r", external_id="EXT")
    )
    asked, *sent = place.seen
    assert signer(asked, "SECRET") == "AKID eu-west-1/sts/aws4_request"
    content = parse_qs(asked["body"])
    assert (content["RoleArn"], content["ExternalId"]) == (["arn:aws:iam::1:role/r"], ["EXT"])
    assert [signer(event, "ROLES SECRET") for event in sent] == ["ROLE eu-west-1/sns/aws4_request"] * 2
    assert dict(sent[0]["headers"])["x-amz-security-token"] == "TOKEN"


TAGGED = replace(
    KEYS, role_arn="arn:aws:iam::1:role/r", external_id="EXT", session_name="pager", tags=(("team", "ops"),)
)


def test_sts_gets_the_session_name_and_the_tags(monkeypatch: pytest.MonkeyPatch) -> None:
    place = Place()
    publish(place, monkeypatch, sigv4=TAGGED)
    content = parse_qs(place.seen[0]["body"])
    names = "RoleSessionName", "Tags.member.1.Key", "Tags.member.1.Value"
    assert [content[name] for name in names] == [["pager"], ["team"], ["ops"]]


def test_a_role_that_does_not_allow_tags_pages_without_them_as_with_alertmanager(
    monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    class WithoutTags(Place):
        def reply(self, event: dict[str, Any], body: str) -> Reply:
            reply = super().reply(event, body)
            return refused("AccessDenied", "no sts:TagSession", 403) if "Tags." in body else reply

    place = WithoutTags()
    publish(place, monkeypatch, sigv4=TAGGED)
    _, again, sent = place.seen
    assert parse_qs(again["body"])["ExternalId"] == ["EXT"]
    assert signer(sent, "ROLES SECRET") == "ROLE eu-west-1/sns/aws4_request"
    assert "STS rejects sigv4.session_name or tags" in caplog.text


def test_a_role_that_ends_soon_is_taken_on_anew_while_others_go_on(monkeypatch: pytest.MonkeyPatch) -> None:
    soon = datetime.now(UTC) + timedelta(minutes=5)
    place = Place(role_ends=soon.isoformat())
    publish(place, monkeypatch, times=2, sigv4=replace(KEYS, role_arn="arn:aws:iam::1:role/r"))
    asked = [event["body"].partition("&")[0] for event in place.seen]
    assert asked == ["Action=AssumeRole", "Action=Publish"] * 2


@pytest.mark.filterwarnings("ignore:Unverified HTTPS request")
@pytest.mark.parametrize(
    "known_by", ["SSL_CERT_FILE", "SSL_CERT_DIR", "AWS_CA_BUNDLE", "ca", "insecure_skip_verify", "nothing"]
)
def test_the_server_that_gives_roles_is_trusted_as_all_other_servers_are(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, known_by: str
) -> None:
    authority = Authority(tmp_path)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*authority.sign("aws"))
    if known_by.isupper():
        monkeypatch.setenv(known_by, str(tmp_path if known_by == "SSL_CERT_DIR" else authority.file))
    tls = TlsConfig(
        ca=authority.file.read_text() if known_by == "ca" else "",
        insecure_skip_verify=known_by == "insecure_skip_verify",
    )
    place = Place(tls=context)
    who = replace(KEYS, role_arn="arn:aws:iam::1:role/r")
    requests = 0 if known_by == "nothing" else 2
    with nullcontext() if requests else pytest.raises(NotifyError, match="certificate"):
        publish(place, monkeypatch, sigv4=who, http_config=HttpConfig(tls_config=tls))
    assert len(place.seen) == requests


def test_credentials_that_were_found_are_looked_for_again_when_aws_refuses_them(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    file = tmp_path / "aws-credentials"
    place = Place(replies=[refused("InvalidClientTokenId", "no such key", 403), (200, {}, PUBLISHED)])

    def replace_keys(event: dict[str, Any], body: str) -> Reply:
        file.write_text("[default]\naws_access_key_id=NEW\naws_secret_access_key=S\n")
        return Place.reply(place, event, body)

    monkeypatch.setattr(place, "reply", replace_keys)
    file.write_text("[default]\naws_access_key_id=OLD\naws_secret_access_key=S\n")
    publish(place, times=2, again=True, sigv4=Sigv4(region="eu-west-1"))
    assert [signer(event, "S").partition(" ")[0] for event in place.seen] == ["OLD", "NEW"]


@pytest.mark.parametrize(
    ("sigv4", "why"),
    [
        (
            Sigv4(region="eu-west-1"),
            "AWS: there are no credentials, here or where its library looks for them",
        ),
        (Sigv4(), "AWS: the region is not known, set sigv4.region"),
        (Sigv4(profile="team"), "AWS: The config profile (team) could not be found"),
    ],
)
def test_a_failure_to_sign_is_reported_with_its_cause(sigv4: Sigv4, why: str) -> None:
    place = Place()
    with pytest.raises(NotifyError) as caught:
        publish(place, sigv4=sigv4)
    assert (str(caught.value), caught.value.retry, place.seen) == (why, True, [])


@pytest.mark.parametrize(
    ("region", "address"),
    [
        ("eu-west-1", "https://sns.eu-west-1.amazonaws.com"),
        ("cn-north-1", "https://sns.cn-north-1.amazonaws.com.cn"),
        ("mars", None),
    ],
)
def test_the_address_follows_from_the_region(region: str, address: str | None) -> None:
    aws = Aws("sns", replace(KEYS, region=region), HttpConfig(), time.time_ns)
    if address is None:
        with pytest.raises(NotifyError, match="sns has no address in mars"):
            asyncio.run(aws.address())
    else:
        assert asyncio.run(aws.address()) == address


def test_only_the_signature_authenticates_a_request() -> None:
    http = HttpConfig(basic_auth=BasicAuth(username="u", password=Secret("p")))
    place = Place()
    publish(place, http_config=http)
    assert signer(place.seen[0], "SECRET")


def test_the_authorities_of_the_environment_count_where_none_are_set() -> None:
    assert for_aws(HttpConfig(), "bundle").tls_config.ca_file == "bundle"
    assert for_aws(HttpConfig(tls_config=TlsConfig(ca_file="own")), "bundle").tls_config.ca_file == "own"


def sent(*answers: Answer, **config: Any) -> tuple[list[dict[str, str]], Notification]:
    """The messages that a notification takes."""
    http = GivenHttp(answers)
    given = {"api_url": "http://sns", "sigv4": KEYS, "topic_arn": "arn:t", "message": "text", "subject": ""}
    attempted = notify(Sns(SnsConfig(**(given | config)), 0, http, renderer(), at_once), alert(alertname="X"))
    bodies = [parse_qs(one["body"].decode(), keep_blank_values=True) for one in http.asked]
    return [{name: value for name, (value,) in body.items()} for body in bodies], attempted


def answer(reply: Reply) -> Answer:
    return Answer(reply[0], reply[2].encode(), reply[1])


DONE = Answer(200, PUBLISHED.encode(), {})


def test_a_message_with_a_subject_that_aws_refuses_is_sent_with_another() -> None:
    no = answer(refused("InvalidParameter", "Invalid parameter: Subject"))
    (first, second), attempted = sent(no, DONE, subject="a\nb" + "c" * 200)
    assert (first["Subject"], second["Subject"]) == ("a\nb" + "c" * 95 + "…", "a b" + "c" * 95 + "…")
    assert first["Message"] == second["Message"] == "text"
    assert attempted.trouble == (
        "refused at first: unexpected status code 400: InvalidParameter: Invalid parameter: Subject; "
        "sent with changed Subject"
    )


def test_a_template_that_fails_keeps_no_message_back() -> None:
    (content,), attempted = sent(DONE, message="{{ .Status }} {{ .No }}", subject="{{ .No }}")
    assert content["Message"] == "firing (the template failed, see the log)"
    assert content["Subject"].startswith("[FIRING:1]")
    assert "can't evaluate field No" in attempted.trouble


def test_attributes_without_a_value_are_left_out_when_aws_refuses_them() -> None:
    no = answer(refused("ParameterValueInvalid", "must contain non-empty message attribute value"))
    (first, second), _ = sent(no, DONE, attributes=(("a", "{{ .CommonLabels.none }}"), ("b", "1")))
    assert first["MessageAttributes.entry.1.Name"] == "a"
    assert second["MessageAttributes.entry.1.Name"] == "b"


def test_a_message_without_text_is_sent_with_the_default_text() -> None:
    (message,), attempted = sent(DONE, message=" \n", subject="S")
    assert "alertname = X" in message["Message"]
    assert "blank" in attempted.trouble


@pytest.mark.parametrize(
    ("target", "most"), [("topic_arn", 262_144 - len("truncatedStringtrue")), ("phone_number", 1600)]
)
def test_a_long_message_is_cut_between_characters(target: str, most: int) -> None:
    config = {"topic_arn": "", target: "x", "message": "a" + "ä" * most}
    (message,), _ = sent(DONE, **config)
    assert message["Message"] == "a" + "ä" * ((most - 4) // 2) + "…"
    assert message["MessageAttributes.entry.1.Name"] == "truncated"


def test_a_message_of_the_longest_length_leaves_room_for_attributes() -> None:
    (message,), _ = sent(DONE, message="x" * 262_144, attributes=(("a", "b"),))
    assert len(message["Message"].encode()) == 262_144 - len("aStringb" + "truncatedStringtrue")


def test_an_ordered_topic_takes_all_news_of_a_group() -> None:
    def numbers(*alerts: Any) -> tuple[str, str]:
        http = GivenHttp([DONE])
        config = SnsConfig(api_url="http://sns", sigv4=KEYS, topic_arn="arn:t.fifo")
        notify(Sns(config, 0, http, renderer(), at_once), *alerts)
        content = parse_qs(http.asked[0]["body"].decode())
        return content["MessageGroupId"][0], content["MessageDeduplicationId"][0]

    first = numbers(alert(alertname="X"))
    again = numbers(alert(alertname="X"))
    more = numbers(alert(alertname="X"), alert(alertname="X", i="2"))
    assert first == again
    assert more[0] == first[0]
    assert more[1] != first[1]


@pytest.mark.parametrize(
    ("reply", "retry", "reason", "text"),
    [
        (
            refused("NotFound", "no topic", 404),
            False,
            "clientError",
            "unexpected status code 404: NotFound: no topic",
        ),
        (
            refused("AuthorizationError", "no", 403),
            False,
            "authError",
            "unexpected status code 403: AuthorizationError: no",
        ),
        (
            refused("Throttling", "Rate exceeded"),
            True,
            "rateLimited",
            "unexpected status code 400: Throttling: Rate exceeded",
        ),
        ((503, {}, ""), True, "serverError", "unexpected status code 503"),
        ((429, {"retry-after": "7"}, ""), True, "rateLimited", "unexpected status code 429"),
        ((302, {}, ""), False, "other", "unexpected status code 302"),
        ((200, {}, "<html>"), True, "other", "the answer is not that of AWS"),
    ],
)
def test_what_a_refusal_means(reply: Reply, retry: bool, reason: str, text: str) -> None:
    with pytest.raises(NotifyError) as caught:
        sent(answer(reply))
    assert (caught.value.retry, caught.value.reason, str(caught.value)) == (retry, reason, text)


def test_an_answer_without_words_is_enough() -> None:
    assert len(sent(Answer(200, b'{"ok": true}', {}))[0]) == 1


def test_without_botocore_the_error_explains_how_to_install_it(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(sys.modules, "botocore.session", None)
    receiver = Receiver(name="team", integrations=(SnsConfig(topic_arn="t", http_config=HttpConfig()),))
    with pytest.raises(AmfastError) as caught:
        build(receiver, GivenHttp(), SmtpPool(), renderer(), at_once)
    assert str(caught.value) == f"receiver 'team', sns[0]: needs the package botocore: {way_to('aws')}"


def test_a_dry_run_asks_nobody_for_credentials(
    tmp_path: Path, capsysbinary: pytest.CaptureFixture[bytes]
) -> None:
    (tmp_path / "am.yml").write_text(
        "route: {receiver: team}\n"
        "receivers: [{name: team, sns_configs: [{topic_arn: 'arn:t', sigv4: {region: eu-west-1}}]}]"
    )
    assert main(("receivers", "test", f"--config.file={tmp_path}/am.yml", "--dry-run")) == 0
    assert b"POST https://sns.eu-west-1.amazonaws.com\nAction=Publish&" in capsysbinary.readouterr().out
