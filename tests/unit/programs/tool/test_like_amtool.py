"""``amfast-tool`` beside what Alertmanager 0.35.1's amtool printed and asked for the same calls."""

import io
import re
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from amfast.programs.tool.__main__ import main
from tests.support.amtool import Call, CannedNode, Outcome, calls, noted, prepare, words_for

ONLY_WE_TAKE = {"silence add High -c why -d 1.5h", "silence query --within 60000w"}
"""amtool refuses these calls (docs/reference/differences.md)."""


@pytest.fixture(scope="module")
def node() -> Iterator[CannedNode]:
    with CannedNode() as node:
        yield node


@pytest.fixture(autouse=True)
def _folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    prepare(tmp_path)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("TZ", "UTC")
    monkeypatch.setattr(sys, "argv", ["amtool"])


@pytest.mark.parametrize(("call", "theirs"), noted(), ids=[" ".join(call.words) for call, _ in noted()])
def test_a_call_prints_and_asks_what_amtools_does(
    node: CannedNode,
    call: Call,
    theirs: Outcome,
    capsysbinary: pytest.CaptureFixture[bytes],
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(sys, "stdin", io.TextIOWrapper(io.BytesIO(call.given.encode())))
    node.asked.clear()
    status = main(words_for(node, call))
    output, error = capsysbinary.readouterr()
    if " ".join(call.words) in ONLY_WE_TAKE:
        assert (theirs.status, status) == (1, 0)
        return
    assert (status, without_why(output.decode())) == (theirs.status, without_why(theirs.output)), (
        error.decode()
    )
    # Before it gives up on an ID that no silence has, the tool asks whether that of a recurring silence was meant.
    asks_for_recurring = status and node.asked and node.asked[-1][:2] == ["GET", "/api/v2/series"]
    assert (node.asked[:-1] if asks_for_recurring else node.asked) == theirs.asked
    assert error or not status or "WARNING" in theirs.output


def without_why(output: str) -> str:
    """Why a file is wrong is said in words of our own."""
    return re.sub(r"FAILED: .*?\n\n", "FAILED\n\n", output, flags=re.DOTALL)


def test_every_call_was_noted() -> None:
    assert [call for call, _ in noted()] == calls()
