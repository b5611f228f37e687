"""The command ``template``, with its subcommand ``render``."""

from dataclasses import dataclass
from typing import Final

import click

from amfast.cli.declare import FILE, option
from amfast.programs.tool.call import Call
from amfast.programs.tool.commands import command, group


@dataclass(frozen=True, slots=True, kw_only=True)
class RenderOptions:
    """The flags of ``template render``."""

    globs: tuple[str, ...] = option(
        "--template.glob",
        multiple=True,
        help="Files with templates; *, ? and [] stand for more. May be given several times.",
        required=True,
    )
    text: str = option("--template.text", help="The text to render.", required=True)
    markup: str = option(
        "--template.type",
        type=click.Choice(["html", "text"]),
        help="What the text is: text, or html, in which what comes from the data is escaped. Text by default.",
    )
    data_file: str = option(
        "--template.data",
        type=FILE,
        help="File with the data to render, as JSON, in the form that a webhook gets. A made-up group of two alerts by "
        "default.",
    )


def render(options: RenderOptions, call: Call) -> None:
    """Print the rendered text. Raises AmfastError."""
    from amfast.programs.tool import render  # noqa: PLC0415 - slow to load

    call.write_exactly(
        render.render(options.globs, options.text, options.data_file, is_html=options.markup == "html")
    )


COMMAND: Final = group(
    "template",
    "Try the templates of notifications.",
    command("render", "Render a text with the templates of files, and print it.", RenderOptions, render),
)
