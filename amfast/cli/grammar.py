"""Teaches Click the command lines of Alertmanager and amtool (docs/development/alertmanager/process.md, Command line).

There, ``@file`` stands for arguments, a flag may stand before or after a command, a group may have a default command,
and a flag that is repeated or lacks its value is an error.
"""

import re
from collections.abc import Sequence
from itertools import pairwise
from pathlib import Path
from typing import Any, Final, override

import click

from amfast.cli import texts
from amfast.cli.near import near_names
from amfast.model.errors import AmfastError

_ARGUMENTS_MAX: Final = 100_000
"""The most arguments that are read from files. This ends files that name themselves."""
_FILE_BYTES_MAX: Final = 1 << 20
_TEXT_FLAG: Final = re.compile(rf"--(?:no-)?({'|'.join(texts.WRITERS)})(?:=.*)?")
_SYNONYMS: Final = {
    "query": ("list", "ls", "show", "get"),
    "add": ("create", "new"),
    "expire": ("delete", "remove", "rm"),
    "update": ("edit", "extend"),
    "ack": ("acknowledge",),
    "check-config": ("validate",),
}
"""What other programs call these commands."""


class UsageError(AmfastError):
    """Arguments that cannot be understood."""


def invoke(program: click.Command, name: str, argv: Sequence[str], obj: object = None) -> Any:  # noqa: ANN401 - any result
    """Run the command that the arguments choose. Raises UsageError, and TextAsked for the like of ``--help``."""
    if "--completion-bash" in argv:
        raise texts.TextAsked(texts.completions(program, name, argv[argv.index("--completion-bash") + 1 :]))
    try:
        with program.make_context(name, _expanded(argv), obj=obj, max_content_width=120) as ctx:
            return program.invoke(ctx)
    except click.UsageError as error:
        # After a stray blank, a URL with its password is an argument of its own, which Click quotes.
        raise UsageError(re.sub(r"(?<![^\s'(])[^\s'(]\S*@", "<secret>@", _message(error))) from None


def _message(error: click.UsageError) -> str:
    if isinstance(error, click.NoSuchOption) and error.ctx:
        options = [
            param for param in error.ctx.command.get_params(error.ctx) if param.get_help_record(error.ctx)
        ]
        names = [name[2:] for param in options for name in param.opts if name.startswith("--")]
        near = near_names(error.option_name.lstrip("-"), names)
        return error.message + "".join(f" Did you mean '--{name}'?" for name in near)
    if (
        isinstance(error, click.BadParameter)
        and error.ctx
        and error.param
        and error.ctx.get_parameter_source(error.param.name) is click.ParameterSource.DEFAULT_MAP
    ):
        error.param_hint = f"{error.param.opts[0][2:]} of the configuration file"
    return error.format_message()


def _expanded(argv: Sequence[str]) -> list[str]:
    """The arguments with the lines of each ``@file``. What follows a flag such as ``--version`` is not looked at."""
    waiting = list(reversed(argv))
    words: list[str] = []
    from_files = 0
    while waiting and waiting[-1] != "--":
        word = waiting.pop()
        if text_flag := _TEXT_FLAG.fullmatch(word):
            return [*(earlier for earlier in words if earlier not in ("-h", "--help")), f"--{text_flag[1]}"]
        if word.startswith("@"):
            lines = _lines_of(word[1:])
            waiting += reversed(lines)
            if (from_files := from_files + 1 + len(lines)) > _ARGUMENTS_MAX:
                raise UsageError(f"more than {_ARGUMENTS_MAX} arguments from files such as {word}")
        else:
            words.append("--help" if word == "--no-help" else word)
    return [*words, *reversed(waiting)]


def _lines_of(path: str) -> list[str]:
    """The lines of a file, without blank ones and comments."""
    failure = f"failed to read arguments from {path!r}"
    try:
        with Path(path).open("rb") as file:
            data = file.read(_FILE_BYTES_MAX + 1)
    except (OSError, ValueError) as error:
        raise UsageError(f"{failure}: {getattr(error, 'strerror', error)}") from None
    if len(data) > _FILE_BYTES_MAX:
        raise UsageError(f"{failure}: more than {_FILE_BYTES_MAX} bytes")
    if b"\0" in data:
        raise UsageError(f"{failure}: save it as UTF-8")
    lines = data.decode("utf-8-sig", "surrogateescape").split("\n")
    return [line.removesuffix("\r") for line in lines if line.strip() and not line.startswith("#")]


class Command(click.Command):
    """A command that takes the options of the groups above it, too."""

    def __init__(self, name: str, about: str, **settings: Any) -> None:  # noqa: ANN401 - Click's
        """Indented paragraphs of ``about`` are shown as they are. Lists show it up to a full stop or colon."""
        summary = re.split(r"[.:;](?:\s|$)", about, maxsplit=1)[0] + "."
        super().__init__(name, help=about.replace("\n\n ", "\n\n\b\n "), short_help=summary, **settings)

    @override
    def get_params(self, ctx: click.Context) -> list[click.Parameter]:
        above = ctx.parent.command.get_params(ctx.parent) if ctx.parent else []
        own_names = {param.name for param in self.params}
        return [*self.params, *(param for param in above if param.name not in own_names)]

    @override
    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        if ctx.resilient_parsing:
            return super().parse_args(ctx, args)
        args = self._with_values(ctx, args)
        _, rest, given = self.make_parser(ctx).parse_args(list(args))
        if rest:
            ctx.fail(f"Got unexpected extra argument ({rest[0]})")
        if not any(param.is_eager for param in given):
            for param in given:
                if not param.multiple and given.count(param) > 1:
                    ctx.fail(f"Option {param.opts[0]!r} cannot be repeated.")
            ctx.default_map = self.defaults(ctx)
        return super().parse_args(ctx, args)

    def defaults(self, ctx: click.Context) -> dict[str, Any]:  # noqa: ARG002 - for those that override it
        """Values from elsewhere. They are not asked for the help, which would show their secrets."""
        return {}

    def _with_values(self, ctx: click.Context, args: list[str]) -> list[str]:
        """Click would take the next flag for a forgotten value. One that begins with a dash needs ``=`` or ``--``."""
        options = (param for param in self.get_params(ctx) if isinstance(param, click.Option))
        names = {name: param.opts[0] for param in options if not param.is_flag for name in param.opts}
        for index, (word, value) in enumerate(pairwise(args)):
            if word == "--":
                break
            if word in names and value == "--" and args[index + 2 :]:
                return [*args[:index], f"{names[word]}={args[index + 2]}", "--", *args[index + 3 :]]
            if word in names and value.startswith("-"):
                ctx.fail(f"Option {word!r} requires an argument.")
        return args


class CommandGroup(Command, click.Group):
    """Hands all options on to the command that is named, or else to its ``default``."""

    def __init__(self, name: str, about: str, default: str = "", **settings: Any) -> None:  # noqa: ANN401 - Click's
        super().__init__(name, about, no_args_is_help=False, **settings)
        self.default = default

    @override
    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        if not ctx.resilient_parsing:
            args = self._with_values(ctx, args)
        return click.Group.parse_args(self, ctx, self._command_first(ctx, args))

    def default_name(self, ctx: click.Context) -> str:  # noqa: ARG002 - for those that override it
        """The command that is meant where none is named; empty if there is none."""
        return self.default

    def _command_first(self, ctx: click.Context, args: list[str]) -> list[str]:
        default = [name] if (name := self.default_name(ctx)) else []
        try:
            _, rest, given = self.make_parser(ctx).parse_args(list(args))
        except click.NoSuchOption:
            return [*default, *args]
        options = args[: len(args) - len(rest)]
        if not rest:
            if ctx.resilient_parsing or any(param.is_eager for param in given):
                return args
            return [*default, *args] if ctx.parent else ["--help"]
        word = rest[0]
        if self.get_command(ctx, word):
            return [word, *options, *rest[1:]]
        if word == "help" and not ctx.parent and "--help" not in options:
            return self._command_first(ctx, ["--help", *options, *rest[1:]])
        if not ctx.resilient_parsing:
            if not default:
                ctx.fail(f"No such command {word!r}.{self._suggestion(ctx, word)}")
            if word.isalpha() and word.islower() and (suggestion := self._suggestion(ctx, word)):
                click.echo(f"Warning: {word!r} is no command of {self.name!r}.{suggestion}", err=True)
        return [*default, *args]

    def _suggestion(self, ctx: click.Context, word: str) -> str:
        meant = {
            known: name for name in self.list_commands(ctx) for known in (name, *_SYNONYMS.get(name, ()))
        }
        return "".join(f" Did you mean {meant[near]!r}?" for near in near_names(word, meant))

    @override
    def shell_complete(self, ctx: click.Context, incomplete: str) -> list[Any]:
        if incomplete.startswith("-") and (default := self.get_command(ctx, self.default_name(ctx))):
            return default.shell_complete(click.Context(default, ctx), incomplete)
        return super().shell_complete(ctx, incomplete)
