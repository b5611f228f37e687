"""The commands of ``amfast-tool``, each a module of its own that is loaded when it is called.

To add one, write ``amfast/programs/tool/NAME.py``, and give it a line in :data:`SUMMARIES`::

    @dataclass(frozen=True, slots=True, kw_only=True)
    class ExplainOptions:
        labels: tuple[str, ...] = argument("[LABEL]...", help="The alert, as name=value.")
        everywhere: bool = switch("--all-nodes", help="Ask each node of the cluster.")


    def run(options: ExplainOptions, call: Call) -> int | None:
        answer = call.api.get("/explain", [("filter", label) for label in options.labels])
        call.write(json.dumps(answer) if call.common.output == "json" else ...)


    COMMAND: Final = command("explain", "Say what became of an alert.", ExplainOptions, run)

``run`` returns an exit status (None is 0), or raises AmfastError, whose text is printed. The common flags, such as
``--output``, are in ``call.common`` (``Common`` in ``call.py``); a command's own flags must have other names
unless they mean the same. A command's help loads its module, so ``run`` itself imports the large parts that it needs,
such as the configuration or the templates.
"""

from collections.abc import Callable
from importlib import import_module
from typing import Any, Final, override

import click

from amfast.cli import texts
from amfast.cli.declare import given_to, parameters_of
from amfast.cli.grammar import Command, CommandGroup
from amfast.programs.tool import defaults
from amfast.programs.tool.call import AMTOOL, Call, Common

SUMMARIES: Final = {
    "alert": "See which alerts there are, or add one.",
    "ack": "Acknowledge the alerts that fire now.",
    "unack": "Take back the acknowledgement of alerts, which page again.",
    "history": "List what fired, was notified, failed and was muted.",
    "replay": "Say what another configuration would have notified.",
    "shadow": "Watch a cluster, and say what amfast would have notified.",
    "test": "Run tests for a configuration.",
    "silence": "Add, change, end or list silences.",
    "explain": "Say why somebody was notified of an alert, or was not.",
    "cluster": "See the nodes of the cluster, and how they are.",
    "template": "Try the templates of notifications.",
    "receivers": "Try whether receivers can be reached.",
    "check-config": "Say whether a node takes a configuration file.",
    "config": "See the configuration of a node, and where it sends alerts.",
}
"""The commands as the help lists them, which thus loads none of them."""
MODULES: Final = {name: name for name in SUMMARIES} | {"check-config": "check"}
"""The module of each command, which has it as ``COMMAND``."""
EXPAND_ENV: Final = (
    "Replace ${NAME} in secrets by that variable of the environment, as a node with this flag does."
)
"""The help of ``--config.expand-env``, for the commands that need the values."""


def command[Options](
    name: str, about: str, options: type[Options], run: Callable[[Options, Call], int | None]
) -> click.Command:
    """A command whose flags are the fields of a dataclass.

    A field without a declaration gets the value of the flag of a group above with the same field.
    """

    @click.pass_context
    def callback(ctx: click.Context, /, **_values: object) -> int | None:
        call: Call = ctx.obj(Common(**given_to(Common, ctx)))
        return run(options(**given_to(options, ctx)), call)

    return _Command(name, about, params=parameters_of(options), callback=callback)


def group(
    name: str, about: str, *commands: click.Command, default: str = "", options: type | None = None
) -> CommandGroup:
    """A command that has commands, of which one may be meant where none is named, and maybe flags for all of them."""
    return _Group(name, about, default, commands=commands, params=parameters_of(options) if options else [])


def program(name: str) -> CommandGroup:
    """The tool under the name by which it was called. The object of its context makes a Call of the common flags."""
    about = "Shows what a node of amfast or Alertmanager does, or would do, and changes its silences."
    return _Tool(name, about, params=[*parameters_of(Common), *texts.options()])


class _Command(Command):
    @override
    def defaults(self, ctx: click.Context) -> dict[str, Any]:
        """As in amtool, the files count for the flags of the tool and of the command, and not of a group between."""
        in_files = defaults.read()
        return {
            param.name: [text] if param.multiple else text
            for param in (*ctx.find_root().command.params, *self.params)
            if isinstance(param, click.Option)
            and not param.is_eager
            and (text := in_files.get(param.opts[0][2:])) is not None
        }


class _Group(CommandGroup):
    @override
    def default_name(self, ctx: click.Context) -> str:
        # Scripts for amtool expect the output of "show", and not the health check with its exit statuses.
        is_amtools_cluster = self.name == "cluster" and ctx.find_root().info_name == AMTOOL
        return "show" if is_amtools_cluster else self.default

    @override
    def get_command(self, ctx: click.Context, cmd_name: str) -> click.Command | None:
        # To amtool, the word in "silence list" is an alertname.
        is_query = cmd_name == "list" and ctx.find_root().info_name != AMTOOL
        return super().get_command(ctx, "query" if is_query else cmd_name)


class _Tool(CommandGroup):
    """Loads the module of a command when it is looked up."""

    @override
    def list_commands(self, ctx: click.Context) -> list[str]:
        return list(MODULES)

    @override
    def format_commands(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        with formatter.section("Commands"):
            formatter.write_dl(SUMMARIES.items())

    @override
    def get_command(self, ctx: click.Context, cmd_name: str) -> click.Command | None:
        module = MODULES.get(cmd_name)
        return import_module(f"amfast.programs.tool.{module}").COMMAND if module else None
