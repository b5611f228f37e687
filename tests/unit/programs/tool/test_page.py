"""docs/reference/commands.md: its examples print what it says. Each command has one, there or on a page of its own."""

import re
from collections.abc import Iterator

import click

from amfast.cli.grammar import CommandGroup
from amfast.programs.tool.commands import program
from tests.support.manual import PAGES
from tests.support.tool_page import PAGE, filled


def test_the_examples_print_what_the_page_says() -> None:
    page = PAGE.read_text()
    assert filled(page) == page, "run make docs"


def test_every_command_has_an_example() -> None:
    pages = "".join(page.read_text() for page in PAGES)
    examples = re.findall(r"(?:^(?:    )?\$? ?|\| (?:xargs -r )?)(amfast-tool .*)", pages, re.MULTILINE)
    missing = [
        name for name in commands(program("amfast-tool")) if not any(name in line for line in examples)
    ]
    assert missing == []


def commands(command: CommandGroup, name: str = "amfast-tool") -> Iterator[str]:
    """How each command that does something is typed, without what is meant anyway."""
    ctx = click.Context(command)
    for word in command.list_commands(ctx):
        one = command.get_command(ctx, word)
        typed = name if word == command.default else f"{name} {word}"
        if isinstance(one, CommandGroup):
            yield from commands(one, typed)
        else:
            yield typed
