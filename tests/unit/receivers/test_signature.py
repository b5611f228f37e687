"""Signatures for AWS are those that its own library makes."""

from datetime import UTC, datetime

import botocore.auth
import pytest
from botocore.awsrequest import AWSRequest
from botocore.credentials import ReadOnlyCredentials

from amfast.receivers.signature import Signer, signed

NOW_S = 1_700_000_000


@pytest.mark.parametrize("token", [None, "TOKEN"])
@pytest.mark.parametrize("body", [b"Action=Publish&Message=%C3%A4", b"", None])
@pytest.mark.parametrize(
    "url",
    [
        "https://sns.eu-west-1.amazonaws.com",
        "http://127.0.0.1:8080/a%20b/../c//d",
        "https://host/?b=2&a-b=&a=1&c&b=1",
        "http://name:password@[::1]:99/x",
    ],
)
def test_a_request_is_signed_as_the_library_signs_it(
    monkeypatch: pytest.MonkeyPatch, url: str, body: bytes | None, token: str | None
) -> None:
    monkeypatch.setattr(botocore.auth, "get_current_datetime", lambda: datetime.fromtimestamp(NOW_S, UTC))
    headers = {"User-Agent": "amfast/1", "Content-Type": "text/plain;  charset=utf-8"}
    request = AWSRequest("POST", url, headers, body)
    keys = ReadOnlyCredentials("AKID", "SECRET", token)
    botocore.auth.SigV4Auth(keys, "sns", "eu-west-1").add_auth(request)
    who = Signer("AKID", "SECRET", token, "eu-west-1", "sns")
    for earlier_s in (NOW_S - 1, NOW_S):
        signed(who, earlier_s * 10**9, "POST", url, headers, b"another message")
    ours = signed(who, NOW_S * 10**9, "POST", url, headers, body)
    assert ours == dict(request.headers.items())
