"""Writes the texts that the command line can ask for: help, manual page, version and completion scripts."""

from __future__ import annotations

import platform
import re
import shutil
import sys
import textwrap
from collections.abc import Iterable, Iterator, Sequence

from amfast import __branch__, __date__, __revision__
from amfast.cli.declare import CHOICES, Command, Flag

_EFFECTS = {
    "full": "",
    "none": " (Accepted, without effect so far.)",
}
_HELP_FLAG = Flag("help", "switch", None, "Show this help (also try --help-long and --help-man).", short="h")
_VERSION_FLAG = Flag("version", "switch", None, "Show the version of the program.")
_HELP_COMMAND = Command(
    "help", "Show the flags and examples of a command.", words={"command": Flag("command", "words", None, "")}
)
_LABEL_WIDTH_MAX = 29
_TEXT_WIDTH_MIN = 20
_INDENT_MIN = 4
_GO_MACHINES = {"x86_64": "amd64", "AMD64": "amd64", "aarch64": "arm64", "i686": "386"}

_BASH = """
_{0}_bash_autocomplete() {{
    local word="${{COMP_WORDS[COMP_CWORD]}}"
    COMPREPLY=( $(compgen -W "$( "${{COMP_WORDS[0]}}" --completion-bash \\
        "${{COMP_WORDS[@]:1:$COMP_CWORD}}" )" -- "${{word#=}}") )
}}
complete -o default -F _{0}_bash_autocomplete {0}
"""
_FISH = """
function __{1}_complete
    set -l found ({0} --completion-bash (commandline -opc)[2..-1] (commandline -ct))
    if count $found >/dev/null
        printf '%s\\n' $found
    else
        __fish_complete_path (commandline -ct)
    end
end
complete -c {0} -f -a '(__{1}_complete)'
"""
_ZSH = "\n#compdef {0}\nautoload -U compinit && compinit\nautoload -U bashcompinit && bashcompinit\n"


def _rows(path: Sequence[Command]) -> list[tuple[str, Flag]]:
    """The flags of a command in the form in which they are typed, its own first."""
    program, *commands = path
    flags = [flag for command in reversed(commands) for flag in command.flags.values()]
    overridden = {flag.name for flag in flags}
    flags += [
        _HELP_FLAG,
        *(flag for flag in program.flags.values() if flag.name not in overridden),
        _VERSION_FLAG,
    ]
    return [(_short(flag) + _form(flag), flag) for flag in flags if not flag.hidden]


def _own_rows(command: Command) -> list[tuple[str, Flag]]:
    """The flags of the command alone."""
    return [
        ((_short(flag) + _form(flag)).strip(), flag) for flag in command.flags.values() if not flag.hidden
    ]


def _short(flag: Flag) -> str:
    return f"-{flag.short}, " if flag.short else "    "


def _form(flag: Flag) -> str:
    """The flag as it is typed, with its default or a placeholder as value."""
    if flag.kind == "switch":
        return f"--[no-]{flag.name}"
    value = flag.name.upper() if flag.default is None else flag.default
    if flag.kind == "string" and flag.default is not None:
        value = f'"{value}"'
    repeats = " ..." if flag.kind == "strings" else ""
    return f"--{flag.name}={value}{repeats}"


def _help(flag: Flag) -> str:
    return flag.help + _EFFECTS[flag.effect]


def _usage(path: Sequence[Command]) -> str:
    """How a command is typed, with its required flags."""
    command = path[-1]
    words = [step.name for step in path] + _words(command, nested=len(path) > 1)
    return " ".join(words)


def _words(command: Command, *, nested: bool) -> list[str]:
    flags = command.flags.values()
    words = [_form(flag).removesuffix(" ...") for flag in flags if flag.required]
    if not nested or any(not flag.required for flag in flags):
        words.append("[<flags>]")
    words += [_word(flag) for flag in command.words.values()]
    return [*words, "<command> [<args> ...]"] if command.commands else words


def _word(flag: Flag) -> str:
    return f"[<{flag.name}>]" if flag.most == 1 else f"[<{flag.name}>...]"


def terminal_width() -> int:
    """The width of the terminal in columns; 80 if there is none."""
    return shutil.get_terminal_size((80, 24)).columns


def help_text(path: Sequence[Command], width: int, *, everything: bool = False) -> str:
    """The text of ``--help`` for the last command of the path, for a terminal of ``width`` columns.

    With ``everything`` it has the flags of all commands below it, too.
    """
    command = path[-1]
    lines = [f"usage: {_usage(path)}", ""]
    if command.about:
        lines += [*_paragraphs(command.about, width), ""]
    lines += ["Flags:", *_flag_lines(_rows(path), width), ""]
    if command.words:
        rows = [(_word(flag), flag) for flag in command.words.values()]
        lines += ["Args:", *_flag_lines(rows, width), ""]
    if command.commands:
        lines += ["Commands:", *_command_lines(path, width, everything=everything), ""]
    return "\n".join(lines) + "\n"


def _paragraphs(text: str, width: int) -> Iterator[str]:
    for number, paragraph in enumerate(text.split("\n\n")):
        if number:
            yield ""
        if paragraph.startswith(" "):
            yield from paragraph.splitlines()
        else:
            yield from textwrap.wrap(paragraph, width)


def _flag_lines(rows: list[tuple[str, Flag]], width: int, margin: str = "  ") -> Iterator[str]:
    labels = [len(label) for label, _ in rows if len(label) <= _LABEL_WIDTH_MAX]
    indent = len(margin) + max(labels, default=_INDENT_MIN) + 2
    for label, flag in rows:
        text = textwrap.wrap(_help(flag), max(width - indent, _TEXT_WIDTH_MIN), break_on_hyphens=False)
        if len(label) <= _LABEL_WIDTH_MAX:
            yield (margin + label).ljust(indent) + text.pop(0)
        else:
            yield margin + label
        yield from (" " * indent + line for line in text)


def _command_lines(path: Sequence[Command], width: int, *, everything: bool) -> Iterator[str]:
    commands = path[-1:] if len(path) > 1 else [_HELP_COMMAND, *path[0].commands.values()]
    tree = list(_tree(commands, "  "))
    column = max(len(margin + command.name) for margin, command in tree) + 2
    for margin, command in tree:
        if everything:
            words = [] if command.commands else _words(command, nested=True)
            yield margin + " ".join([command.name, *words])
            yield from _summary_lines(command, margin + "    ", width)
            yield from _flag_lines(_own_rows(command), width, margin + "    ")
        else:
            yield from _summary_lines(command, (margin + command.name).ljust(column), width)


def _tree(commands: Iterable[Command], margin: str) -> Iterator[tuple[str, Command]]:
    for command in commands:
        yield margin, command
        yield from _tree(command.commands.values(), margin + "  ")


def _summary_lines(command: Command, label: str, width: int) -> list[str]:
    """What a command does, by the beginning of its help."""
    summary = re.split(r"[.:;](?:\s|$)", command.about, maxsplit=1)[0] + "."
    width = max(width, len(label) + _TEXT_WIDTH_MIN)
    return textwrap.wrap(summary, width, initial_indent=label, subsequent_indent=" " * len(label))


def man_text(program: Command) -> str:
    """The text of ``--help-man``: a manual page."""
    lines = [
        f'.TH {program.name} 1 "" "{program.name} {program.version}"',
        ".SH NAME",
        f"{program.name} \\- {program.about or 'Groups alerts and sends notifications about them.'}",
        ".SH SYNOPSIS",
        f"\\fB{program.name}\\fR {' '.join(_words(program, nested=False))}",
        ".SH OPTIONS",
        *_man_flags(_rows([program])),
    ]
    if program.commands:
        lines += [".SH COMMANDS", *_man_commands(program.commands.values(), "")]
    return "\n".join(lines) + "\n"


def _man_flags(rows: Iterable[tuple[str, Flag]]) -> Iterator[str]:
    for label, flag in rows:
        yield from (".TP", "\\fB" + label.strip().replace("-", "\\-") + "\\fR", _help(flag))


def _man_commands(commands: Iterable[Command], prefix: str) -> Iterator[str]:
    for command in commands:
        name = prefix + command.name
        yield from (".SS", f"\\fB{name}\\fR {' '.join(_words(command, nested=True))}", command.about)
        yield from _man_flags(_own_rows(command))
        yield from _man_flags((f"<{flag.name}>", flag) for flag in command.words.values())
        yield from _man_commands(command.commands.values(), name + " ")


def version_text(program: Command) -> str:
    """The text of ``--version``, with the same lines as Alertmanager's."""
    machine = platform.machine()
    return (
        f"{program.name}, version {program.version} (branch: {__branch__}, revision: {__revision__})\n"
        "  build user:       \n"
        f"  build date:       {__date__}\n"
        f"  go version:       python{platform.python_version()}\n"
        f"  platform:         {sys.platform}/{_GO_MACHINES.get(machine, machine)}\n"
        "  tags:             unknown\n"
    )


def completion_script(program: Command, shell: str) -> str:
    """The script that teaches ``bash``, ``zsh`` or ``fish`` to complete commands and flags."""
    if shell == "fish":
        return _FISH.format(program.name, program.name.replace("-", "_"))
    script = _ZSH + _BASH if shell == "zsh" else _BASH
    return script.format(program.name)


def flags_for(path: Sequence[Command], word: str) -> list[str]:
    """The flags that can stand in place of ``word``, or the values of a flag that is complete."""
    flags = {f"--{flag.name}": flag for _, flag in _rows(path)}
    name, has_value, _ = word.partition("=")
    if has_value and name in flags:
        return [f"{name}={value}" for value in CHOICES.get(flags[name].kind, ())]
    return [] if word in flags else list(flags)
