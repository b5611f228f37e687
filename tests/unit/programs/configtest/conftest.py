"""Fixtures that several files of this folder use."""

from pathlib import Path

import pytest

from amfast.programs.tool.__main__ import main
from tests.unit.programs.configtest.configs import CONFIG, Run


@pytest.fixture
def run(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsysbinary: pytest.CaptureFixture[bytes]) -> Run:
    """Run one test, whose first key stands in line 5, and give the status and all that is printed."""
    monkeypatch.chdir(tmp_path)

    def run(
        *lines: str, config: str = CONFIG, extra: str = "", flags: tuple[str, ...] = ()
    ) -> tuple[int, str]:
        Path("am.yml").write_text(config)
        Path("amfast.yml").write_text(extra)
        head = "config: am.yml\nextra: amfast.yml\ntests:\n- name: it\n"
        Path("t.yml").write_text(head + "".join(f"  {line}\n" for line in lines))
        status = main(["test", "t.yml", *flags])
        return status, b"".join(capsysbinary.readouterr()).decode()

    return run
