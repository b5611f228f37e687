"""``check-config`` reads pipes, and names odd whitespace."""

import os
from pathlib import Path

import pytest

from amfast.programs.tool.__main__ import main

TEXT = "route: {receiver: r, group_by: []}\nreceivers: [{name: r}]\n"


@pytest.mark.parametrize(
    ("command", "output"), [("check-config ", "SUCCESS"), ("config routes test a=b --config.file=", "r\n")]
)
def test_a_command_reads_the_configuration_from_a_pipe(
    capsysbinary: pytest.CaptureFixture[bytes], command: str, output: str
) -> None:
    reader, writer = os.pipe()
    os.write(writer, TEXT.encode())
    os.close(writer)
    assert main(f"{command}/dev/fd/{reader}".split()) == 0
    os.close(reader)
    assert output.encode() in capsysbinary.readouterr().out


@pytest.mark.parametrize(("more", "status"), [("", 0), ("wrong: key\n", 1)])
def test_odd_whitespace_is_a_note_whether_the_check_passes_or_fails(
    capsysbinary: pytest.CaptureFixture[bytes], tmp_path: Path, more: str, status: int
) -> None:
    file = tmp_path / "am.yml"
    file.write_text(f"{TEXT}# a\u00a0comment\n{more}")
    assert main(["check-config", "--strict", str(file)]) == status
    assert f"Note: {file} has U+00A0 (no-break space) at 3:4\n".encode() in capsysbinary.readouterr().err
