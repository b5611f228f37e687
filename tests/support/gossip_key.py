"""The self-signed file that all nodes share, made and changed by the commands of the manual."""

import subprocess
from pathlib import Path

from tests.support.manual import ROOT, blocks
from tests.support.waiting import PATIENCE_S


def block_with(words: str) -> str:
    """Return the only block of code in the page about clusters that has these words."""
    (text,) = (block.text for block in blocks(ROOT / "docs" / "high-availability.md") if words in block.text)
    return text


def type_in(folder: Path, commands: str) -> None:
    subprocess.run(["sh", "-ec", commands], cwd=folder, check=True, timeout=PATIENCE_S)


def make_shared_files(folder: Path) -> Path:
    """Make a folder with ``gossip.pem`` and ``tls.yml``, and return it."""
    folder.mkdir()
    type_in(folder, block_with("-keyout gossip.pem"))
    (folder / "tls.yml").write_text(block_with("# tls.yml"))
    return folder
