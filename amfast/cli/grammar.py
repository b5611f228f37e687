"""Parses a command line. Gives a command with the values of its flags, or the text that was asked for.

The grammar and the errors are Alertmanager's (docs/development/alertmanager/process.md, Command line). As there,
arguments are first split into commands, flags and values; then the values are read; then it is decided whether text,
error or values count.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any, NamedTuple

from amfast.cli import texts
from amfast.cli.declare import CHOICES, PARSERS, Command, Flag
from amfast.cli.near import near_names
from amfast.cli.values import parse_switch, quote
from amfast.model.errors import AmfastError

_ARGUMENTS_MAX = 100_000
"""The most arguments that are read from files. This ends files that name themselves."""

_FILE_BYTES_MAX = 1 << 20

_TEXTS = (
    "help-long",
    "help-man",
    "version",
    "completion-script-bash",
    "completion-script-zsh",
    "completion-script-fish",
)
_SYNONYMS = {
    "query": ("list", "ls", "show", "get"),
    "add": ("create", "new"),
    "expire": ("delete", "remove", "rm"),
    "update": ("edit", "extend"),
    "ack": ("acknowledge",),
    "check-config": ("validate",),
}
"""What other programs call these commands."""
_HIDDEN = {name: Flag(name, "switch", None, "") for name in ("help", "completion-bash", *_TEXTS)}
_HIDDEN["-h"] = _HIDDEN["help"]


class UsageError(AmfastError):
    """Arguments that cannot be understood."""

    def __init__(self, text: str, suggestion: str = "") -> None:
        super().__init__(text + suggestion)
        self.has_suggestion = bool(suggestion)


class MissingValueError(UsageError):
    """The last flag needs a value."""

    def __init__(self, flag: Flag, shown: str) -> None:
        super().__init__(f"expected argument for flag {shown}")
        self.flag = flag


class TextAsked(Exception):  # noqa: N818 - it is an answer, not an error
    """The arguments ask for a text, such as the help, instead of a run."""

    def __init__(self, text: str) -> None:
        super().__init__(text)
        self.text = text


def read(
    program: Command,
    argv: Sequence[str],
    width: int = 0,
    defaults: Callable[[], Mapping[str, str]] = dict[str, str],
    warn: Callable[[str], object] = lambda _text: None,
) -> tuple[Command, dict[str, Any]]:
    """Return the command that the arguments choose, and the values of its flags by field.

    ``width`` is that of the help in columns; 0 means that of the terminal. ``defaults`` returns values from files, by
    the names of the flags. They count only for flags of the program and of the command itself. Flags that are not given
    anywhere are left out. ``warn`` gets a line if an argument looks like a misspelt command.

    Raises UsageError, and TextAsked for ``--help``, ``--version`` and the like.
    """
    line = _CommandLine(program)
    error = line.read(argv)
    path = line.path
    values, value_error = _read_values(path, line.arguments)
    names = {name for name, _ in line.arguments}
    for name, _ in line.arguments:
        if name in _TEXTS:
            raise TextAsked(_text(program, name, width))
    if "completion-bash" in names:
        raise TextAsked(_completions(program, _words_to_complete(argv)))
    if line.doubt:
        warn(f"Warning: {line.doubt}\n")
    if error is not None:
        raise error
    if value_error is not None and "help" not in names:
        raise value_error
    if "help" in names or (program.commands and len(path) == 1):
        raise TextAsked(texts.help_text(path[: line.typed_count], width or texts.terminal_width()))
    if path[-1].commands:
        raise UsageError(f"must select a subcommand of '{path[-1].name}'")
    values = {**_read_defaults(path, defaults()), **values}
    missing = [
        f"'--{flag.name}'"
        for field, flag in _flags_along(path).items()
        if flag.required and field not in values
    ]
    if missing:
        raise UsageError(f"required flag(s) {', '.join(missing)} not provided")
    return path[-1], values


def _words_to_complete(argv: Sequence[str]) -> Sequence[str]:
    if "--completion-bash" not in argv:
        return ()
    return argv[argv.index("--completion-bash") + 1 :]


def _completions(program: Command, typed: Sequence[str]) -> str:
    """The words that can stand in place of the last one, one in a line."""
    *before, word = [argument for argument in typed if argument != "="] or [""]
    if typed and typed[-1] == "=":  # bash passes ``=`` as a word of its own
        before, word = [*before, word], ""
    line = _CommandLine(program)
    error = line.read(before)
    if isinstance(error, MissingValueError):
        completions = CHOICES.get(error.flag.kind, ())
    elif word.startswith("-"):
        completions = texts.flags_for(line.path, word)
    else:
        completions = list(line.path[line.typed_count - 1].commands)
    return "".join(f"{completion}\n" for completion in completions)


def _text(program: Command, name: str, width: int) -> str:
    if name == "version":
        return texts.version_text(program)
    if name == "help-long":
        return texts.help_text([program], width or texts.terminal_width(), everything=True)
    if name == "help-man":
        return texts.man_text(program)
    return texts.completion_script(program, name.rpartition("-")[2])


def _flags_along(path: Sequence[Command]) -> dict[str, Flag]:
    """The flags of a command and those above it, by field."""
    return {field: flag for command in path for field, flag in command.flags.items()}


class _ArgumentToken(NamedTuple):
    """``kind`` is ``long``, ``short`` or ``value``; ``text`` comes without dashes."""

    kind: str
    text: str

    @property
    def shown(self) -> str:
        """The flag as errors quote it."""
        return f"'--{self.text}'" if self.kind == "long" else f"'-{self.text}'"


class _CommandLine:
    """The part of a command line that was read so far."""

    def __init__(self, program: Command) -> None:
        self.path = [program]
        """The commands, from the program down to the chosen one."""
        self.typed_count = 1
        """How many of the commands were typed. The others are defaults."""
        self.arguments: list[tuple[str, str]] = []
        """The flags and words that were given, with their names."""
        self.doubt = ""
        """A sentence about a word that was taken for an argument, but may be meant as a command."""
        self._flags = dict(_HIDDEN)
        """The flags by name, and by letter."""
        self._enter(program)

    def read(self, argv: Sequence[str]) -> UsageError | None:
        """Read on to the end, or to an error, which is returned."""
        tokens = self._tokens(argv)
        try:
            for token in tokens:
                if token.kind == "value":
                    self._choose(token.text)
                    continue
                self.arguments.append(self._flag_and_value(token, tokens))
                if self.arguments[-1][0] == "completion-bash":
                    return None  # the user is still typing what follows
        except UsageError as error:
            return error
        while self._enter_default():
            pass
        return None

    def _enter(self, command: Command) -> None:
        for flag in command.flags.values():
            self._flags[flag.name] = flag
            if flag.short:
                self._flags["-" + flag.short] = flag

    def _enter_default(self) -> bool:
        """Choose the default command if none is named. Gives whether there is one."""
        command = self.path[-1].commands.get(self.path[-1].default)
        if command is None:
            return False
        self.path.append(command)
        self._enter(command)
        return True

    def _choose(self, name: str) -> None:
        """Choose the command of this name. After ``help``, the next one is shown and not run."""
        parent = self.path[-1]
        command = parent.commands.get(parent.aliases.get(name, name))
        if command is not None:
            self.path.append(command)
            self.typed_count = len(self.path)
            self._enter(command)
        elif (
            name == "help"
            and parent.commands
            and len(self.path) == 1
            and ("help", "true") not in self.arguments
        ):
            self.arguments.append(("help", "true"))
        elif ("help", "true") not in self.arguments and self._enter_default():
            if name.islower() and name.isalpha() and (meant := _command_like(name, parent)):
                self.doubt = f"{quote(name)} is no command of {quote(parent.name)}{meant}"
            self._choose(name)
        elif parent.commands:
            raise UsageError(f"expected command but got {quote(name)}", _command_like(name, parent))
        else:
            self._take_word(name)

    def _take_word(self, text: str) -> None:
        for flag in self.path[-1].words.values():
            if not flag.most or [name for name, _ in self.arguments].count(flag.name) < flag.most:
                self.arguments.append((flag.name, text))
                return
        raise UsageError(f"unexpected {text}")

    def _flag_and_value(self, token: _ArgumentToken, tokens: Iterator[_ArgumentToken]) -> tuple[str, str]:
        name = token.text
        value = "true"
        if token.kind == "short":
            flag = self._flags.get("-" + name)
        else:
            flag = self._flags.get(name)
            if flag is None and name.startswith("no-"):
                negated = self._flags.get(name[3:])
                if negated is not None and negated.kind == "switch":
                    flag = negated
                    value = "false"
        if flag is None:
            if self._enter_default():
                return self._flag_and_value(token, tokens)
            raise UsageError(f"unknown {token.kind} flag {token.shown}", _flag_like(token, self.path))
        if flag.kind != "switch":
            value = _value(flag, token, tokens)
        return flag.name, value

    def _tokens(self, argv: Sequence[str]) -> Iterator[_ArgumentToken]:
        """Split the arguments.

        ``@file`` stands for the lines of a file. After ``--``, nothing has a special meaning.
        """
        waiting = list(reversed(argv))
        from_files = 0
        while waiting:
            argument = waiting.pop()
            if argument == "--":
                yield from (_ArgumentToken("value", rest) for rest in reversed(waiting))
                return
            if argument.startswith("@"):
                lines = _file_arguments(argument[1:])
                from_files += 1 + len(lines)
                if from_files > _ARGUMENTS_MAX:
                    raise UsageError(f"more than {_ARGUMENTS_MAX} arguments from files such as {argument}")
                waiting += reversed(lines)
            elif argument.startswith("--"):
                name, has_value, value = argument[2:].partition("=")
                yield _ArgumentToken("long", name)
                if has_value:
                    yield _ArgumentToken("value", value)
            elif argument.startswith("-"):
                yield _ArgumentToken("short", argument[1:2])
                if argument[2:]:
                    # By the time this generator resumes, the caller has chosen the command that the flag belongs to.
                    flag = self._flags.get(argument[:2])
                    if flag is not None and flag.kind != "switch":
                        yield _ArgumentToken("value", argument[2:])
                    else:
                        waiting.append("-" + argument[2:])
            else:
                yield _ArgumentToken("value", argument)


def _command_like(name: str, parent: Command) -> str:
    """The end of a sentence that suggests a command; empty if none is near."""
    words = {command: command for command in parent.commands}
    words |= {word: meant for meant in parent.commands for word in _SYNONYMS.get(meant, ())}
    return "".join(f", did you mean {quote(words[near])}?" for near in near_names(name, words))


def _flag_like(token: _ArgumentToken, path: Sequence[Command]) -> str:
    """The end of a sentence that suggests a flag; empty if none is near."""
    names = ["help", "version", *(flag.name for flag in _flags_along(path).values() if not flag.hidden)]
    return "".join(f", did you mean '--{near}'?" for near in near_names(token.text, names))


def _value(flag: Flag, token: _ArgumentToken, tokens: Iterator[_ArgumentToken]) -> str:
    """The value after a flag."""
    missing = MissingValueError(flag, token.shown)
    try:
        value = next(tokens, None)
    except UsageError:
        raise missing from None
    if value is None or value.kind != "value":
        raise missing
    return value.text


def _file_arguments(path: str) -> list[str]:
    """The lines of an arguments file, without blank ones and comments, which start with ``#``."""
    if not path:
        raise UsageError("expected @ file to expand arguments from")
    try:
        with Path(path).open("rb") as file:
            data = file.read(_FILE_BYTES_MAX + 1)
    except IsADirectoryError:
        raise UsageError(
            f"failed to read arguments from {quote(path)}: read {path}: is a directory"
        ) from None
    except (OSError, ValueError) as error:
        reason = (getattr(error, "strerror", None) or str(error)).lower()
        raise UsageError(f"failed to open arguments file {quote(path)}: open {path}: {reason}") from None
    if len(data) > _FILE_BYTES_MAX:
        raise UsageError(f"failed to read arguments from {quote(path)}: more than {_FILE_BYTES_MAX} bytes")
    lines = data.decode("utf-8", "surrogateescape").split("\n")
    return [line.removesuffix("\r") for line in lines if line.strip() and not line.startswith("#")]


def _read_values(
    path: Sequence[Command], arguments: Sequence[tuple[str, str]]
) -> tuple[dict[str, Any], UsageError | None]:
    """The values by field name, up to the first one that is invalid or repeated."""
    accepted = {**_flags_along(path), **path[-1].words}
    by_name = {flag.name: (field, flag.kind) for field, flag in accepted.items()}
    values: dict[str, Any] = {}
    for name, text in arguments:
        if name not in by_name:  # a flag such as help, of which the first counts
            continue
        field, kind = by_name[name]
        if kind in ("strings", "words"):
            values[field] = (*values.get(field, ()), text)
            continue
        if field in values:
            return values, UsageError(f"flag '{name}' cannot be repeated")
        try:
            if kind == "switch":
                values[field] = text == "true"
            else:
                values[field] = PARSERS[kind](text)
        except AmfastError as error:
            return values, UsageError(str(error))
    return values, None


def _read_defaults(path: Sequence[Command], defaults: Mapping[str, str]) -> dict[str, Any]:
    """The values of the flags that a file names. Raises UsageError."""
    values: dict[str, Any] = {}
    for field, flag in {**path[0].flags, **path[-1].flags}.items():
        text = defaults.get(flag.name)
        if text is None:
            continue
        try:
            is_switch = flag.kind == "switch"
            value = parse_switch(text) if is_switch else PARSERS[flag.kind](text)
        except AmfastError as error:
            raise UsageError(f"{flag.name} of the configuration file: {error}") from None
        values[field] = (value,) if flag.kind == "strings" else value
    return values
