"""Runs the manual: its pages, their blocks of code, and a shell for the commands.

A page is one session. Its configurations become files in a folder of its own, under the names in their first lines (``#
alertmanager.yml``). Its blocks marked ``sh`` and ``console`` run there one after the other.
"""

import contextlib
import os
import re
import shutil
import signal
import subprocess
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Final, NamedTuple

ROOT: Final = Path(__file__).parents[2]
PAGES: Final = [
    *sorted(ROOT.glob("README*.md")),
    *sorted((ROOT / "docs").glob("*.md")),
    *sorted((ROOT / "docs" / "reference").glob("*.md")),
    *sorted((ROOT / "examples").glob("*/README.md")),
]
"""The pages for people who run a node."""

_BLOCK: Final = re.compile(r"^```(\w*)\n(.*?)^```$", re.DOTALL | re.MULTILINE)
_FILE_NAME: Final = re.compile(r"(?:#|{{/\*) (~?[\w./-]+\.(?:yml|tmpl))\b")

_START: Final = re.compile(
    r"^( *amfast (?!--version|--config\.(?:example|schema|extra-))(?:.*\\\n)*.*?)(?: &)?$", re.MULTILINE
)
"""A command that people leave running, in a terminal or behind an ``&``."""

NOT_RUN: Final = {
    "apt": "changes the machine",
    "docker": "needs a container engine",
    "helm": "needs Kubernetes; tests/netns/test_helm.py starts nodes with what it renders",
    "kubectl": "needs Kubernetes",
    "make": "runs for minutes, and these tests are a part of it",
    "pip": "compiles for minutes; tests/packaging does it",
    "systemctl": "needs systemd; tests/integration/test_systemd.py does what it does",
    "useradd": "changes the machine",
}
"""Programs that the manual names and the tests do not start, and why."""


class Block(NamedTuple):
    language: str
    text: str

    @property
    def file_name(self) -> str:
        """The name under which the page has the reader save this block; empty if it does not."""
        found = _FILE_NAME.match(self.text)
        return found[1] if found else ""


def blocks(page: Path) -> list[Block]:
    return [Block(*found.groups()) for found in _BLOCK.finditer(page.read_text())]


def commands(shown: Iterable[Block]) -> str:
    """All that these blocks have one type, as one script that also saves the files which they show."""
    return "".join(_steps(shown))


def first_steps() -> Iterator[Block]:
    """The section with which a reader gets a first node. Other pages take that node for granted."""
    section = (ROOT / "docs" / "install.md").read_text().split("\n## ")[1]
    return (Block(*found.groups()) for found in _BLOCK.finditer(section))


def starts_nodes(script: str) -> bool:
    return _START.search(script) is not None


def _steps(shown: Iterable[Block]) -> Iterator[str]:
    for block in shown:
        if block.file_name:
            path = block.file_name.replace("~", "$HOME", 1)
            yield f"mkdir -p $(dirname {path})\ncat >{path} <<'END OF FILE'\n{block.text}END OF FILE\n"
        elif block.language == "sh":
            yield _typed(block.text)
        elif block.language == "console":
            typed = re.findall(r"^\$ ((?:.*\\\n)*.*\n)", block.text, re.MULTILINE)
            yield _typed("".join(typed))


def _typed(text: str) -> str:
    """Before somebody starts nodes, they stop what they have started before."""
    return "stop-nodes\n" * starts_nodes(text) + _START.sub(r"\1", text)


_PROGRAMS: Final = {
    "amfast": """#!/bin/bash
# Until it takes connections, and on in the background: people have a terminal for it.
export PYTHONPATH={root}
case "$*" in *--version*|*--help*|*--config.example*|*--config.*schema*) exec {python} -m amfast "$@" ;; esac
log=$(mktemp -p {folder} node.XXXXXX)
{python} -m amfast "$@" >$log 2>&1 &
echo $! >>{folder}/nodes
until grep -q 'msg="TLS is' $log; do
  kill -0 $! 2>/dev/null || {{ cat $log >&2; exit 1; }}
  sleep 0.02
done
""",
    "amfast-load": """#!/bin/sh
# Reads its flags, and sends nothing: tests/integration/test_load_tool.py has it run.
PYTHONPATH={root} exec {python} -c 'import sys; from amfast.programs.load.flags import parse; parse(sys.argv[1:])' "$@"
""",
    "amfast-tool": """#!/bin/bash
# A shadow looks once, and so does not know enough.
[ "$1" != shadow ] || {{ PYTHONPATH={root} {python} -m amfast.programs.tool "${{@/%7d/1ms}}"; exit $(($? != 3)); }}
PYTHONPATH={root} exec {python} -m amfast.programs.tool "$@"
""",
    "curl": """#!/bin/sh
# An answer without an end is read for a moment.
case "$1" in *N*) timeout 0.5 {curl} "$@"; exit 0 ;; esac
exec {curl} "$@"
""",
    "stop-nodes": """#!/bin/bash
touch {folder}/nodes
for node in $(<{folder}/nodes); do
  kill $node 2>/dev/null || true
  while kill -0 $node 2>/dev/null; do sleep 0.02; done
done
rm {folder}/nodes
""",
    "python3": """#!/bin/sh
[ "$1 $2" = "-m venv" ] || exec {python} "$@"
""",
    **dict.fromkeys(NOT_RUN, "#!/bin/sh\n"),
}


class Shell:
    """A home with what the manual has one install, and a folder to work in."""

    def __init__(self, folder: Path) -> None:
        self._home, self._work, self._printed = folder / "home", folder / "work", folder / "printed"
        self._groups: list[int] = []
        programs = self._home / "amfast" / "bin"
        programs.mkdir(parents=True)
        self._work.mkdir()
        self._printed.touch()
        (self._work / "examples").symlink_to(ROOT / "examples")
        places = {"root": ROOT, "python": sys.executable, "folder": folder, "curl": shutil.which("curl")}
        for name, text in _PROGRAMS.items():
            (programs / name).write_text(text.format(**places))
            (programs / name).chmod(0o755)
        usual = (
            self._home / ".config" / "amtool" / "config.yml"
        )  # as docs/reference/commands.md has one write it
        usual.parent.mkdir(parents=True)
        usual.write_text("alertmanager.url: http://localhost:9093\n")
        self._environment = {
            "HOME": str(self._home),
            "LANG": "C.UTF-8",
            "PATH": f"{programs}:{os.environ['PATH']}",
            "TZ": "UTC",
        }

    def run(self, script: str) -> None:
        """Run a script as typed; the first command that fails is an error. What it starts runs until the end."""
        before = len(self.printed())
        answers = self._home / "answers"
        answers.write_text("secret\n")
        with self._printed.open("ab") as printed, answers.open("rb") as typed:
            process = subprocess.Popen(
                ["bash", "-euo", "pipefail", "-c", script],
                cwd=self._work,
                env=self._environment,
                stdin=typed,
                stdout=printed,
                stderr=printed,
                start_new_session=True,
            )
        self._groups.append(process.pid)
        assert process.wait(60) == 0, f"{self.printed()[before:]}\nended with status {process.returncode}"

    def printed(self) -> str:
        """All that the commands and what they started have printed."""
        return self._printed.read_text()

    def close(self) -> None:
        for group in self._groups:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(group, signal.SIGKILL)
