"""``check-config`` points out the URL of a Teams connector without showing it, and passes the file all the same."""

import os

import pytest

from amfast.programs.tool.__main__ import main

CONNECTOR = "https://tenant.webhook.office.com/webhookb2/hidden"
WORKFLOW = "https://tenant.environment.api.powerplatform.com/powerautomate/hidden"


@pytest.fixture
def notes(tmp_path, capsys):
    def check(kind: str, setting: str) -> list[str]:
        file = tmp_path / "alertmanager.yml"
        file.write_text(
            f"route: {{receiver: team}}\nreceivers: [{{name: team, {kind}_configs: [{{{setting}}}]}}]"
        )
        assert main(["check-config", "--strict", str(file)]) == 0
        printed = capsys.readouterr()
        assert "tenant" not in printed.out + printed.err
        assert "hidden" not in printed.out + printed.err
        return printed.err.splitlines()

    return check


@pytest.mark.parametrize(
    ("kind", "key"),
    [("msteams", "webhook_url"), ("msteamsv2", "webhook_url"), ("webhook", "url"), ("slack", "api_url")],
)
def test_a_connector_gets_a_note_in_any_kind_and_in_a_file(notes, tmp_path, kind: str, key: str) -> None:
    (tmp_path / "url").write_text(f"{CONNECTOR}\n")
    for setting in (f"{key}: '{CONNECTOR}'", f"{key}_file: {tmp_path}/url"):
        (note,) = notes(kind, setting)
        assert note.startswith(f"Note: team/{kind}[0] posts to an Office 365 connector")


@pytest.mark.parametrize(
    ("url", "count"),
    [
        ("https://Tenant.Webhook.Office.com:443/hidden", 1),
        ("https://outlook.office.com/webhook/hidden", 1),
        ("https://outlook.office365.com/webhook/hidden", 1),
        (WORKFLOW, 0),
        ("https://outlook.office.com/api/hidden", 0),
        ("https://tenant.webhook.office.com.example.org/hidden", 0),
        (f"http://relay/?to={CONNECTOR}", 0),
    ],
)
def test_the_address_decides_and_not_the_kind(notes, url: str, count: int) -> None:
    assert len(notes("msteamsv2", f"webhook_url: '{url}'")) == count


def test_the_old_kind_is_advised_against_at_any_other_address(notes) -> None:
    (note,) = notes("msteams", f"webhook_url: '{WORKFLOW}'")
    assert note.endswith("may never post them: msteamsv2_configs sends the cards that it expects")


@pytest.mark.parametrize("content", [b"\x80", "https://example.org/hidden".encode("utf-16")])
def test_a_file_that_is_no_utf_8_gets_a_note_that_says_so(notes, tmp_path, content) -> None:
    (tmp_path / "url").write_bytes(content)
    assert notes("msteamsv2", f"webhook_url_file: {tmp_path}/url") == [
        f"Note: notifications that need the file {tmp_path}/url fail, as it is not UTF-8, save it as UTF-8"
    ]


def test_a_file_that_is_missing_or_a_pipe_gets_no_note(notes, tmp_path) -> None:
    os.mkfifo(tmp_path / "pipe")
    for name in ("missing", "pipe", "x" * 300, "a\\0b"):
        assert notes("msteamsv2", f'webhook_url_file: "{tmp_path}/{name}"') == []
