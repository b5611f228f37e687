"""The commands of ``amfast-tool``, each a module of its own that is loaded when it is called.

To add one, write ``amfast/programs/tool/NAME.py``, and give it a line in :data:`MODULES`::

    @dataclass(frozen=True, slots=True, kw_only=True)
    class ExplainOptions:
        labels: tuple[str, ...] = words("label", "The alert, as name=value.")
        everywhere: bool = flag("all-nodes", "switch", None, "Ask each node of the cluster.")


    def run(options: ExplainOptions, call: Call) -> int | None:
        answer = call.api.get("/explain", [("filter", label) for label in options.labels])
        call.write(json.dumps(answer) if call.common.output == "json" else ...)


    COMMAND: Final = command("explain", "Say what became of an alert.", ExplainOptions, run)

``run`` returns an exit status (None is 0), or raises AmfastError, whose text is printed. The common flags, such as
``--output``, are in ``call.common`` (``Common`` in ``call.py``); a command's own flags must have other names
unless they mean the same. The help loads the modules of all commands, so ``run`` itself imports the large parts that it
needs, such as the configuration or the templates.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from copy import replace
from dataclasses import fields
from importlib import import_module
from typing import Any, Final

from amfast import __version__
from amfast.cli.declare import Command, flags_of, words_of
from amfast.model.version import API_VERSION
from amfast.programs.tool.call import AMTOOL, Call, Common

MODULES: Final = {
    "alert": "alert",
    "ack": "ack",
    "unack": "unack",
    "history": "history",
    "replay": "replay",
    "shadow": "shadow",
    "test": "test",
    "silence": "silence",
    "explain": "explain",
    "cluster": "cluster",
    "template": "template",
    "receivers": "receivers",
    "check-config": "check",
    "config": "config",
}
"""The module of each command, in the order of the help. The module has it as ``COMMAND``."""
EXPAND_ENV: Final = (
    "Replace ${NAME} in secrets by that variable of the environment, as a node with this flag does."
)
"""The help of ``--config.expand-env``, for the commands that need the values."""


def command[Options](
    name: str, about: str, options: type[Options], run: Callable[[Options, Call], int | None]
) -> Command:
    """A command whose flags are the fields of a dataclass.

    A field without a declaration gets the value of the common flag with the same field.
    """
    declared: type = options
    names = {field.name for field in fields(declared)}

    def run_with(values: Mapping[str, Any], call: Call) -> int | None:
        return run(options(**{name: value for name, value in values.items() if name in names}), call)

    return Command(name, about, flags_of(options), words_of(options), run=run_with)


def group(
    name: str, about: str, *commands: Command, default: str = "", options: type | None = None
) -> Command:
    """A command that has commands, of which one may be meant where none is named, and maybe flags for all of them."""
    flags = {} if options is None else flags_of(options)
    aliases = {"list": default} if default == "query" else {}
    return Command(
        name,
        about,
        flags,
        commands={child.name: child for child in commands},
        default=default,
        aliases=aliases,
    )


class _Commands(Mapping[str, Command]):
    """All commands. The module of one is loaded when it is looked up."""

    def __init__(self, *, has_aliases: bool) -> None:
        self._has_aliases = has_aliases

    def __getitem__(self, name: str) -> Command:
        loaded: Command = import_module(f"amfast.programs.tool.{MODULES[name]}").COMMAND
        return loaded if self._has_aliases else replace(loaded, aliases={})

    def __iter__(self) -> Iterator[str]:
        return iter(MODULES)

    def __len__(self) -> int:
        return len(MODULES)


def program(name: str) -> Command:
    """The tool under the name by which it was called."""
    about = "Shows what a node of amfast or Alertmanager does, or would do, and changes its silences."
    # Scripts ask amtool for its version to find out what it can do.
    version = API_VERSION if name == AMTOOL else __version__
    # To amtool, the word in "silence list" is an alertname.
    return Command(
        name, about, flags_of(Common), commands=_Commands(has_aliases=name != AMTOOL), version=version
    )
