"""Which files of --web.config.file are taken, and what is reported of those that are wrong."""

from contextlib import nullcontext
from pathlib import Path

import pytest

from amfast.config.web_config import parse_web_config
from amfast.model.errors import AmfastError, ConfigError
from amfast.web.server.settings import WebSettings
from tests.support.web import LOG
from tests.support.web_configs import Case, cases, folder_of, write

HASH = "$2b$10$QAjcGTGfqAFq0MFdBUlYpehpl4.eETtXsnGWc2TwMB6WS2I35Zm3C"
PAIR = "tls_server_config: {cert_file: a.pem, key_file: b.pem}\n"

NOBODY_COULD_COME_IN = {
    "an authority that holds no certificate",
    "an empty list of names of clients",
    "a highest version below the lowest",
}
EVERYBODY_COULD_COME_IN = {"names of clients that are not asked"}
IS_ABOUT_HTTP2 = {"a suite that HTTP/2 does not allow", "suites of TLS 1.3 only"}


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A folder with the certificates that the files name."""
    return folder_of(tmp_path_factory.mktemp("web"))


@pytest.mark.parametrize("case", cases(), ids=lambda case: case.name.replace(" ", "_"))
def test_a_file_is_taken_that_alertmanager_takes_and_no_other(folder: Path, case: Case) -> None:
    path, expected = write(folder, case), case.is_taken
    if case.name in NOBODY_COULD_COME_IN | EVERYBODY_COULD_COME_IN:
        expected = False
    elif case.name in IS_ABOUT_HTTP2:
        expected = True
    with nullcontext() if expected else pytest.raises(AmfastError):
        WebSettings(str(path), LOG)


def messages(text: str) -> list[str]:
    """Errors or, if there are none, warnings."""
    try:
        warnings = parse_web_config(text.encode(), Path("web.yml"))[1]
    except ConfigError as error:
        return str(error).replace("web.yml:", "").splitlines()
    return [line.removeprefix("web.yml:") for line in warnings]


@pytest.mark.parametrize(
    "text",
    [
        "",
        "# nothing yet\n",
        "tls_server_config:\nbasic_auth_users:\n",
        "tls_server_config: {}\nhttp_server_config: {headers: {}}\nrate_limit: {}\nbasic_auth_users: {}\n",
        "http_server_config: {http2: true}\n",
        f"{PAIR}basic_auth_users: {{ops: {HASH}}}\nrate_limit: {{interval: 1s, burst: 3}}\n",
    ],
)
def test_a_file_that_is_right_gets_no_message(text: str) -> None:
    assert messages(text) == []


@pytest.mark.parametrize(
    ("text", "line"),
    [
        ("foo: 1", "1:1: foo: unknown key"),
        ("basic_auth_user: {}", '1:1: basic_auth_user: unknown key, did you mean "basic_auth_users"?'),
        ("[]", "1:1: expected a mapping, found a list"),
        (
            "http_server_config: {http2: x}",
            "1:29: http_server_config.http2: expected true or false, without quotes",
        ),
        ("rate_limit:\nrate_limit:\n", "2:1: rate_limit: the key is there twice"),
        (
            "http_server_config: {headers: {X-Frame-Options: allow}}",
            "1:31: http_server_config.headers: X-Frame-Options can be deny or sameorigin",
        ),
        (
            "basic_auth_users: {ops: SECRET}",
            "1:25: basic_auth_users.ops: expected the hash of a password by bcrypt, such as `htpasswd -nB` makes",
        ),
        (
            f"basic_auth_users: {{ops: {HASH}x}}",
            "1:25: basic_auth_users.ops: nobody can log in with this, because the hash is damaged",
        ),
        (
            "tls_server_config: {key_file: b.pem}",
            "1:20: tls_server_config: needs a certificate: cert_file or cert",
        ),
        (
            f"{PAIR}http_server_config: {{http2: true}}",
            "2:21: http_server_config.http2: this server speaks HTTP/1.1 only",
        ),
    ],
)
def test_an_error_is_reported_with_its_place_and_without_a_secret(text: str, line: str) -> None:
    assert messages(text) == [line]
