"""Fixtures that several files of this folder use."""

import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from amfast.programs.tool.__main__ import main
from tests.unit.programs.replay.pasts import (
    CONFIG,
    Replay,
    exported,
)


@pytest.fixture
def tool(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsysbinary: pytest.CaptureFixture[bytes]
) -> Iterator[Replay]:
    def tool(
        new: str, *entries: object, flags: tuple[str, ...] = (), old: str | None = CONFIG, **members: object
    ) -> tuple[int, str]:
        if old is not None:
            Path("old.yml").write_text(old)
            flags = ("--present=old.yml", *flags)
        Path("new.yml").write_text(new)
        Path("events").write_bytes(exported(*entries, **members))
        status = main(["replay", "--config.file=new.yml", "--events=events", *flags])
        return status, b"".join(capsysbinary.readouterr()).decode()

    with monkeypatch.context() as patch:
        patch.chdir(tmp_path)
        patch.setenv("TZ", "UTC")
        time.tzset()
        yield tool
    time.tzset()
