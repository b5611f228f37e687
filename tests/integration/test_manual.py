"""The commands of the manual, typed as they stand there, in a network where all ports are free."""

import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.manual import PAGES, ROOT, Shell, blocks, commands, first_steps, starts_nodes
from tests.support.seclusion import seclude
from tests.support.waiting import eventually

TOOL = ROOT / "docs" / "reference" / "commands.md"
SCRIPTS = {page: script for page in PAGES if page != TOOL and (script := commands(blocks(page)))}
pytestmark = [
    pytest.mark.skipif(seclude() is not None, reason="needs ports that nobody else has"),
    *(
        pytest.mark.skipif(
            shutil.which(name) is None, reason=f"needs {name} (Debian package of the same name)"
        )
        for name in ("curl", "jq", "openssl")
    ),
]


def named(page: Path) -> str:
    return str(page.relative_to(ROOT))


@pytest.fixture
def shell(tmp_path: Path) -> Iterator[Shell]:
    found = Shell(tmp_path)
    yield found
    found.close()


@pytest.mark.parametrize("page", [page for page in SCRIPTS if starts_nodes(SCRIPTS[page])], ids=named)
def test_a_page_that_starts_nodes_can_be_followed(shell: Shell, page: Path) -> None:
    if page.name != "install.md":
        shell.run(commands(first_steps()))
    shell.run(SCRIPTS[page])


@pytest.fixture(scope="module")
def begun(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Shell]:
    """Where the first steps have led."""
    found = Shell(tmp_path_factory.mktemp("begun"))
    found.run(commands(first_steps()))
    yield found
    found.close()


def test_a_reader_who_takes_the_first_steps_sees_what_they_say(begun: Shell) -> None:
    shown = next(block.text for block in first_steps() if block.language == "text")
    eventually(lambda: shown in begun.printed(), f"{shown!r} is printed")


@pytest.mark.parametrize("page", [page for page in SCRIPTS if not starts_nodes(SCRIPTS[page])], ids=named)
def test_a_page_can_be_followed_after_the_first_steps(begun: Shell, page: Path) -> None:
    own = named(page).replace("/", "-")
    begun.run(f"mkdir {own} && cp -r alertmanager.yml examples {own} && cd {own}\n{SCRIPTS[page]}")


def test_what_the_page_about_the_tool_shows_without_output_can_be_typed(begun: Shell) -> None:
    """For the rest there is tests/unit/programs/tool/test_page.py, which knows what each command prints."""
    begun.run("".join(block.text for block in blocks(TOOL) if block.language == "sh"))
