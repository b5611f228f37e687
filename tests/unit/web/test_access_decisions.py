"""What the guard decides, answers and logs for single requests."""

import pytest

from amfast.config.load import loads
from amfast.model.permission import Permission
from amfast.web.access.guard import Guard
from amfast.web.access.origins import AllowedOrigins
from amfast.web.message import Response
from tests.support.virtual import run_virtual
from tests.unit.web.guarded_requests import CONFIG, control, request

ORIGIN = "https://karma.example.org"


def test_an_open_stream_goes_on_only_while_the_rules_allow_it():
    async def main(clock):
        access, stream = control(clock), request()
        guard = Guard(
            None,
            lambda _request: Response(200, b"", ()),
            access=access,
            permission_of=lambda _request: Permission.READ,
            origins=AllowedOrigins(),
            clock=clock,
            secret=b"secret",
        )
        assert guard.handle(stream).status == 200
        assert guard.still_allows(stream)
        for permission in ("health", "read", "health"):
            extra = f"access: {{rules: [{{anybody: true, may: [send, {permission}]}}]}}"
            access.put_in_force(access.prepare(loads(CONFIG, "am.yml", extra=extra).extra))
            assert guard.still_allows(stream) == (permission == "read")

    run_virtual(main)


@pytest.mark.parametrize(("has_passwords", "scheme"), [(True, "Basic"), (False, "Bearer")])
def test_a_refusal_has_a_browser_ask_for_a_password_only_if_there_are_any(has_passwords, scheme):
    async def main(clock):
        response = control(clock).refuse(request(), Permission.READ, has_passwords=has_passwords)
        assert ("WWW-Authenticate", scheme) in response.headers
        assert b"nobody is signed in" in response.body

    run_virtual(main)


def test_a_refusal_that_goes_on_is_logged_once_a_minute(caplog):
    async def main(clock):
        access = control(clock)
        for _ in range(9):
            access.refuse(request(), Permission.READ, has_passwords=False)
            await clock.sleep(10)
        assert caplog.text.count("A request is refused") == 2

    run_virtual(main)


def test_a_sender_counts_as_locked_out_until_it_has_posted_alerts():
    async def main(clock):
        access, post = control(clock), request("POST", body=b"[]", user_agent="Prometheus/3")
        access.refuse(post, Permission.SEND, has_passwords=False)
        access.note_admitted(request())
        access.note_admitted(request("POST", "/api/v2/silences"))
        assert len(access.locked_out()) == 1
        access.note_admitted(post)
        assert access.locked_out() == []

    run_virtual(main)


@pytest.mark.parametrize(
    ("method", "header", "is_allowed"),
    [("POST", "content-type", True), ("POST", "traceparent", True), ("PUT", "content-type", False)],
)
def test_a_page_of_an_allowed_origin_may_send_any_header_but_only_the_methods_of_the_api(
    method, header, is_allowed
):
    preflight = request(
        "OPTIONS", origin=ORIGIN, access_control_request_method=method, access_control_request_headers=header
    )
    headers = dict(AllowedOrigins([ORIGIN]).preflight(preflight).headers)
    assert ("Access-Control-Allow-Origin" in headers) == is_allowed
