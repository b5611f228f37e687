"""The texts that a command line can ask for: help, manual page, version and completion."""

import platform
import sys
from collections.abc import Callable, Iterator, Sequence
from typing import Final

import click
from click.shell_completion import ShellComplete

from amfast import __branch__, __date__, __revision__, __version__
from amfast.model.version import API_VERSION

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


class TextAsked(Exception):  # noqa: N818 - it is an answer, not an error
    """The arguments ask for a text instead of a run."""

    def __init__(self, text: str) -> None:
        super().__init__(text)
        self.text = text


def options() -> list[click.Parameter]:
    """The options that ask for a text, which every program has."""

    def ask(ctx: click.Context, param: click.Parameter, is_given: bool) -> None:
        if is_given and not ctx.resilient_parsing:
            write = WRITERS.get(param.opts[0][2:])
            raise TextAsked(write(ctx.find_root()) if write else ctx.get_help() + "\n")

    def eager(*names: str, about: str | None = None) -> click.Option:
        return click.Option(names, is_flag=True, is_eager=True, callback=ask, help=about, hidden=not about)

    return [
        eager("--help", "-h", about="Show this help (also try --help-long and --help-man)."),
        eager("--version", about="Show the version of the program."),
        *(eager(f"--{name}") for name in WRITERS if name != "version"),
    ]


def _below(ctx: click.Context) -> Iterator[click.Context]:
    if isinstance(ctx.command, click.Group):
        for name in ctx.command.list_commands(ctx):
            if command := ctx.command.get_command(ctx, name):
                yield (child := click.Context(command, ctx, name))
                yield from _below(child)


def _own_rows(ctx: click.Context) -> list[tuple[str, str]]:
    return [row for parameter in ctx.command.params if (row := parameter.get_help_record(ctx))]


def _long_help(root: click.Context) -> str:
    formatter = root.make_formatter()
    root.command.format_help(root, formatter)
    for ctx in _below(root):
        with formatter.section(ctx.command_path):
            formatter.write_text(ctx.command.get_short_help_str())
            if rows := _own_rows(ctx):
                formatter.write_dl(rows)
    return formatter.getvalue()


def _manual_page(root: click.Context) -> str:
    name = root.info_name
    lines = [
        f'.TH {name} 1 "" "{name} {_version_of(root)}"',
        ".SH NAME",
        f"{name} \\- {root.command.short_help}",
    ]
    for ctx in (root, *_below(root)):
        usage = " ".join(ctx.command.collect_usage_pieces(ctx))
        lines += [f'.SH "{ctx.command_path}"', f"\\fB{ctx.command_path}\\fR {usage}", ".PP"]
        lines.append((ctx.command.help or "").replace("\b\n", "").replace("\\", "\\e"))
        for form, about in _own_rows(ctx):
            lines += [".TP", "\\fB" + form.replace("-", "\\-") + "\\fR", about]
    return "\n".join(lines) + "\n"


def _version_of(root: click.Context) -> str:
    """Scripts ask Alertmanager and amtool for their version to find out what they can do."""
    return API_VERSION if root.command_path.endswith(("alertmanager", "amtool")) else __version__


def _version(root: click.Context) -> str:
    """It has the same lines as Alertmanager's."""
    machine = platform.machine()
    return (
        f"{root.info_name}, version {_version_of(root)} (branch: {__branch__}, revision: {__revision__})\n"
        "  build user:       \n"
        f"  build date:       {__date__}\n"
        f"  go version:       python{platform.python_version()}\n"
        f"  platform:         {sys.platform}/{_GO_MACHINES.get(machine, machine)}\n"
        "  tags:             unknown\n"
    )


WRITERS: Final[dict[str, Callable[[click.Context], str]]] = {
    "version": _version,
    "help-long": _long_help,
    "help-man": _manual_page,
    "completion-script-bash": lambda root: _BASH.format(root.info_name),
    "completion-script-zsh": lambda root: (_ZSH + _BASH).format(root.info_name),
    "completion-script-fish": lambda root: _FISH.format(root.info_name, root.command_path.replace("-", "_")),
}
"""The texts about a whole program, by their flags."""


def completions(program: click.Command, name: str, typed: Sequence[str]) -> str:
    """The answer to ``--completion-bash``, by which amtool's own scripts ask too: what can stand for the last word."""
    *before, word = typed or [""]
    before = [earlier for earlier in before if earlier != "="]  # bash passes ``=`` as a word of its own
    flag = word[: word.find("=") + 1] if word.startswith("-") else ""
    offers = ShellComplete(program, {}, name, "").get_completions(before, word)
    return "".join(f"{flag}{offer.value}\n" for offer in offers if offer.type == "plain")
