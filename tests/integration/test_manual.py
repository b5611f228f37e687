"""The commands of the manual, typed as they stand there, in a network where all ports are free."""

from __future__ import annotations

import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.manual import PAGES, ROOT, Shell, blocks, commands, starts_nodes
from tests.support.seclusion import seclude
from tests.support.waiting import eventually

README = ROOT / "README.md"
TOOL = ROOT / "docs" / "tool.md"
WITH_PROGRAMS = [page for page in PAGES if commands(page) and page != TOOL]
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


@pytest.mark.parametrize(
    "page", [page for page in WITH_PROGRAMS if starts_nodes(commands(page)) and page != README], ids=named
)
def test_a_page_that_starts_nodes_can_be_followed(shell: Shell, page: Path) -> None:
    shell.run(commands(README))
    shell.run(commands(page))


@pytest.fixture(scope="module")
def begun(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Shell]:
    """Where the README has led."""
    found = Shell(tmp_path_factory.mktemp("begun"))
    found.run(commands(README))
    yield found
    found.close()


def test_a_reader_who_follows_the_readme_sees_what_it_says(begun: Shell) -> None:
    shown = next(block.text for block in blocks(README) if block.language == "text")
    eventually(lambda: shown in begun.printed(), f"{shown!r} is printed")


@pytest.mark.parametrize(
    "page", [page for page in WITH_PROGRAMS if not starts_nodes(commands(page))], ids=named
)
def test_a_page_can_be_followed_after_the_readme(begun: Shell, page: Path) -> None:
    own = named(page).replace("/", "-")
    begun.run(f"mkdir {own} && cp -r alertmanager.yml examples {own} && cd {own}\n{commands(page)}")


def test_what_the_page_about_the_tool_shows_without_output_can_be_typed(begun: Shell) -> None:
    """For the rest there is tests/unit/tool/test_page.py, which knows what each command prints."""
    begun.run("".join(block.text for block in blocks(TOOL) if block.language == "sh"))
