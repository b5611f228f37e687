"""The file of a secret is UTF-8 as editors save it, and whoever reads another says so."""

from collections.abc import Callable
from pathlib import Path

import pytest

from amfast.client.credentials import secret_text
from amfast.client.errors import HttpError
from amfast.config.access import AccessToken
from amfast.config.client_token import client_token
from amfast.model.errors import AmfastError
from amfast.model.notification import NotifyError
from amfast.receivers.notifier import text_in_file

SECRET = "0123456789abcdef0123"
READERS: dict[str, Callable[[str], str]] = {
    "http_config": lambda path: secret_text(None, path),
    "receiver": lambda path: text_in_file(path, "url_file"),
    "access": lambda path: AccessToken(file=path).read(),
    "tool": client_token,
}
each_reader = pytest.mark.parametrize("read", READERS.values(), ids=READERS)


@each_reader
def test_a_byte_order_mark_and_a_line_end_are_no_part_of_a_secret(read, tmp_path: Path) -> None:
    (file := tmp_path / "secret").write_text(f"{SECRET}\r\n", "utf-8-sig")
    assert read(str(file)) == SECRET


@each_reader
def test_a_file_in_utf_16_is_named_with_the_advice_to_save_it_again(read, tmp_path: Path) -> None:
    (file := tmp_path / "secret").write_text(SECRET, "utf-16")
    with pytest.raises((AmfastError, HttpError, NotifyError)) as raised:
        read(str(file))
    assert str(raised.value).endswith(f"{file} is not UTF-8, save it as UTF-8")
    assert SECRET not in str(raised.value)
