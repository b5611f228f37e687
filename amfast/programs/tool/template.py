"""The command ``template``, with its subcommand ``render``."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Final

from amfast.cli.declare import flag
from amfast.programs.tool.call import Call
from amfast.programs.tool.commands import command, group


@dataclass(frozen=True, slots=True, kw_only=True)
class RenderOptions:
    """The flags of ``template render``."""

    globs: tuple[str, ...] = flag(
        "template.glob",
        "strings",
        None,
        "Files with templates; *, ? and [] stand for more. May be given several times.",
        required=True,
    )
    text: str = flag("template.text", "string", None, "The text to render.", required=True)
    markup: str = flag(
        "template.type",
        "markup",
        None,
        "What the text is: text, or html, in which what comes from the data is escaped. Text by default.",
    )
    data_file: str = flag(
        "template.data",
        "file",
        None,
        "File with the data to render, as JSON, in the form that a webhook gets. A made-up group of two alerts by "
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
