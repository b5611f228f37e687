"""What all integrations that send over HTTP do alike."""

import json
import re
from datetime import UTC, datetime
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st

from amfast.client.answers import Answer
from amfast.client.errors import HttpError
from amfast.config.headers import Header
from amfast.config.http import Authorization, HttpConfig
from amfast.config.kinds import Secret
from amfast.config.receivers.discord import DiscordConfig
from amfast.config.receivers.webex import WebexConfig
from amfast.model.notification import NotifyError
from amfast.receivers.discord import Discord
from amfast.receivers.notifier import secrets_of
from amfast.receivers.pager import check
from amfast.receivers.payload import check_status, json_object, reason_of, shown
from amfast.receivers.requests import cut_to_chars, in_order, json_body
from amfast.receivers.webex import Webex
from amfast.template.gojson import escaped
from amfast.template.quoting import whole
from tests.support.alerts import alert
from tests.support.http import GivenHttp, at_once, notify
from tests.support.templates import renderer

HOOK = Secret("https://discord.example/api/webhooks/1234/TOKEN")


def refused(http: GivenHttp, **config: object) -> NotifyError:
    discord = Discord(DiscordConfig(**({"webhook_url": HOOK} | config)), 0, http, renderer(), at_once)
    with pytest.raises(NotifyError) as caught:
        notify(discord, alert(alertname="X"))
    return caught.value


def test_an_answer_that_repeats_the_secret_address_is_quoted_without_it() -> None:
    error = refused(GivenHttp([Answer(404, b"no webhook TOKEN of 1234", {})]))
    assert str(error) == "unexpected status code 404: no webhook <secret> of <secret>"
    assert (error.retry, error.reason) == (False, "clientError")


def test_an_answer_that_repeats_what_stands_in_a_file_is_quoted_without_it(tmp_path: Path) -> None:
    (tmp_path / "hook").write_text(f"{HOOK.reveal()}\n")
    http = GivenHttp([Answer(404, b"no webhook TOKEN of 1234", {})])
    error = refused(http, webhook_url=None, webhook_url_file=str(tmp_path / "hook"))
    assert str(error) == "unexpected status code 404: no webhook <secret> of <secret>"


def test_the_secrets_of_an_integration_are_those_in_its_files_too(tmp_path: Path) -> None:
    (tmp_path / "token").write_text("T2\n")
    (tmp_path / "header").write_text("H3\n")
    headers = (("X-Key", Header(files=(str(tmp_path / "header"),))),)
    who = Authorization(credentials_file=str(tmp_path / "token"))
    config = DiscordConfig(webhook_url=HOOK, http_config=HttpConfig(authorization=who, http_headers=headers))
    assert secrets_of(config) == {HOOK.reveal(), "T2", "H3"}
    (tmp_path / "token").unlink()
    assert secrets_of(config) == {HOOK.reveal(), "H3"}


def test_an_answer_that_leads_elsewhere_is_no_success() -> None:
    for judge in (check, check_status):
        with pytest.raises(NotifyError, match="unexpected status code 302"):
            judge(Answer(302, b"", {}))


def test_no_half_of_a_secret_is_left_where_an_answer_is_cut() -> None:
    error = refused(GivenHttp([Answer(404, b'"' + b"x " * 126 + b"TOKEN is unknown", {})]))
    assert str(error).rstrip("<").endswith("x x x ")


def test_no_answer_is_a_reason_to_try_again() -> None:
    error = refused(GivenHttp([HttpError("cannot connect: refused")]))
    assert (str(error), error.retry) == ("POST failed: cannot connect: refused", True)


@pytest.mark.parametrize(
    ("headers", "after_s"),
    [
        ({}, 0),
        ({"retry-after": "30"}, 30),
        ({"retry-after": "soon"}, 0),
        ({"retry-after": "Wed, 21 Oct 2026 07:28:00 GMT", "date": "Wed, 21 Oct 2026 07:27:15 GMT"}, 45),
        ({"retry-after": "Wed, 21 Oct 2026 07:28:00 GMT", "date": "Wed, 21 Oct 2026 07:29:00 GMT"}, 0),
        ({"retry-after": "Wed, 21 Oct 2026 07:28:00 GMT"}, 0),
    ],
)
def test_a_rate_limited_request_is_retried_at_the_time_that_the_server_names(
    headers: dict[str, str], after_s: float
) -> None:
    error = refused(GivenHttp([Answer(429, b"", headers)]))
    assert (error.retry, error.reason, error.after_s) == (True, "rateLimited", after_s)


@pytest.mark.parametrize(
    "headers",
    [
        {"retry-after": "Wed, 21 Oct 2026 07:28:00 GMT"},
        {"retry-after": "Wed Oct 21 07:28:00 2026"},
        {"retry-after": "Wed, 21 Oct 2026 07:28:00 GMT", "date": "today"},
    ],
)
def test_a_date_for_the_retry_is_compared_with_the_clock_if_the_server_names_no_time(
    headers: dict[str, str],
) -> None:
    received_ns = int(datetime(2026, 10, 21, 7, 27, 30, tzinfo=UTC).timestamp()) * 10**9
    assert refused(GivenHttp([Answer(429, b"", headers, received_ns=received_ns)])).after_s == 30


def test_a_destination_whose_template_fails_is_no_reason_to_try_again() -> None:
    with pytest.raises(NotifyError) as caught:
        notify(
            Webex(WebexConfig(room_id="{{ .Nothing }}"), 0, GivenHttp(), renderer(), at_once), alert(a="X")
        )
    error = caught.value
    assert "can't evaluate field Nothing" in str(error)
    assert not error.retry


def test_an_address_in_a_file_is_read_for_each_attempt(tmp_path: Path) -> None:
    file = tmp_path / "hook"
    config = DiscordConfig(webhook_url_file=str(file))
    http = GivenHttp()
    discord = Discord(config, 0, http, renderer(), at_once)
    for name in ("one", "two"):
        file.write_text(f"http://h/{name}\n")
        notify(discord, alert(alertname="X"))
    assert [one["url"] for one in http.asked] == ["http://h/one?wait=true", "http://h/two?wait=true"]


@pytest.mark.parametrize(
    ("content", "why"),
    [(None, "No such file or directory"), (b"", "must start with http"), (b"\xff", "is not UTF-8")],
)
def test_a_file_without_an_address_is_named(content: bytes | None, why: str, tmp_path: Path) -> None:
    file = tmp_path / "hook"
    if content is not None:
        file.write_bytes(content)
    error = refused(GivenHttp(), webhook_url=None, webhook_url_file=str(file))
    assert f"webhook_url_file {file}" in str(error)
    assert why in str(error)


@pytest.mark.parametrize("body", [b"", b"<html>", b"[1]", b'{"a": 1', b"\xff", b"[" * 60_000, b"1" * 60_000])
def test_an_answer_that_is_no_json_object_has_no_members(body: bytes) -> None:
    assert json_object(Answer(200, body, {})) == {}


def test_a_text_from_outside_is_shown_in_short_and_on_one_line() -> None:
    assert shown("no\r\n\x00such\ud800  thing" + " " * 300 + "x") == "no such thing"


def test_metrics_classify_failures_by_status() -> None:
    reasons = [reason_of(status) for status in (401, 403, 404, 429, 503, 302, 0)]
    assert reasons == [
        "authError",
        "authError",
        "clientError",
        "rateLimited",
        "serverError",
        "other",
        "other",
    ]


def test_json_keeps_its_order_and_is_escaped_as_go_does() -> None:
    value = {"b": ["<é>", None, True], "a": in_order({"z": 1.0, "b": 0.5})}
    assert json_body(value) == '{"b":["\\u003cé\\u003e",null,true],"a":{"b":0.5,"z":1}}\n'.encode()


TEXTS = st.text() | st.text(alphabet=st.sampled_from('a"\\<>&\x00\n\x7f\u2028\u20ac\udcc3\udca4\ud800😀'))
VALUES = st.recursive(
    st.none() | st.booleans() | st.integers() | st.floats(allow_nan=False, allow_infinity=False) | TEXTS,
    lambda inner: st.lists(inner) | st.dictionaries(TEXTS, inner),
)


@given(VALUES)
def test_json_is_that_of_pythons_encoder_with_gos_escapes(value: object) -> None:
    plain = json.dumps(value, ensure_ascii=False, separators=(",", ":"))
    expected = re.sub("[\ud800-\udfff]", "\ufffd", whole(escaped(plain)))
    assert json_body(value).decode() == f"{expected}\n"


def test_a_number_that_json_does_not_know_ends_the_attempt() -> None:
    with pytest.raises(NotifyError, match="JSON has no nan"):
        json_body({"a": float("nan")})


def test_a_value_that_is_nested_too_deeply_for_json_ends_the_attempt() -> None:
    value: list[object] = []
    for _ in range(10_000):
        value = [value]
    with pytest.raises(NotifyError, match="recursion"):
        json_body(value)


@pytest.mark.parametrize(("most", "cut"), [(3, "äbc"), (4, "äbc…"), (5, "äbcde")])
def test_a_text_is_cut_to_characters(most: int, cut: str) -> None:
    assert cut_to_chars("äbcde", most) == cut
