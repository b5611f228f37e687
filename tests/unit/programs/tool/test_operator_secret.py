"""The shadow reads the configuration as prometheus-operator stores it."""

import gzip
from pathlib import Path

import pytest

from amfast.config.files import BYTES_MAX
from amfast.programs.tool.__main__ import main as tool
from amfast.programs.tool.operator_secret import unpacked

PACKED = gzip.compress(b"route: {receiver: team}\nreceivers: [{name: team}]\n", mtime=0)


def test_variables_are_replaced_only_in_a_packed_file_and_only_if_they_are_set(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setenv("HOOK_1", r"http://hook.invalid/\1")
    monkeypatch.delenv("UNSET", raising=False)
    text = b"$(HOOK_1) $(UNSET) ${HOOK_1} $HOOK_1"
    assert unpacked(gzip.compress(text), "it") == rb"http://hook.invalid/\1 $(UNSET) ${HOOK_1} $HOOK_1"
    assert unpacked(text, "it") == text


@pytest.mark.parametrize(
    ("data", "words"),
    [
        pytest.param(PACKED, "has no run to report on", id="whole"),
        pytest.param(PACKED[:-9], "its gzip data are damaged", id="cut off"),
        pytest.param(PACKED[:10] + b"\xff" * 30, "its gzip data are damaged", id="overwritten"),
        pytest.param(PACKED[:-8] + bytes(8), "its gzip data are damaged", id="wrong sum"),
        pytest.param(gzip.compress(b" " * (BYTES_MAX // 64)) * 65, "larger than", id="too large"),
    ],
)
def test_the_shadow_takes_a_packed_file_or_says_what_is_wrong_with_it(
    data: bytes, words: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    (tmp_path / "alertmanager.yaml.gz").write_bytes(data)
    files = f"--config.file={tmp_path}/alertmanager.yaml.gz", f"--file={tmp_path}/watch.gz"
    assert tool(["shadow", "--alertmanager.url=http://node.invalid", "--duration=0", *files]) == 1
    assert words in capsys.readouterr().err


@pytest.mark.parametrize(("title", "is_warned"), [("a", False), ('{{ template "own" . }}', True)])
def test_templates_that_are_not_here_get_a_warning_only_if_the_file_calls_one(
    title: str, is_warned: bool, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """The default files of both Helm charts name templates, although there are none."""
    (tmp_path / "alertmanager.yml").write_text(
        "templates: ['*.tmpl']\nroute: {receiver: team}\n"
        f"receivers: [{{name: team, slack_configs: [{{api_url: 'http://chat.invalid/', title: '{title}'}}]}}]"
    )
    files = f"--config.file={tmp_path}/alertmanager.yml", f"--file={tmp_path}/watch.gz"
    tool(["shadow", "--alertmanager.url=http://node.invalid", "--duration=0", *files])
    assert ("no file matches the templates" in capsys.readouterr().err) == is_warned
