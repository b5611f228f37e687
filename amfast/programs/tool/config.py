"""The command ``config``: what a node runs with, and where it sends alerts."""

from dataclasses import dataclass
from typing import Final

from amfast.cli.declare import FILE, argument, option, switch
from amfast.model.errors import AmfastError
from amfast.programs.tool import formats
from amfast.programs.tool.call import Call
from amfast.programs.tool.commands import EXPAND_ENV, command, group

_BUILD: Final = ("buildUser", "goVersion", "revision", "version", "branch", "buildDate")
_TEST: Final = """\
Print the receivers that an alert with these labels goes to. They are in the order of the routes.

  amfast-tool config routes test --config.file=alertmanager.yml --verify.receivers=db,pager service=database"""


@dataclass(frozen=True, slots=True, kw_only=True)
class ConfigShowOptions:
    """The flags of ``config show``."""


def show(_options: ConfigShowOptions, call: Call) -> None:
    """Print the configuration of the node. Raises AmfastError."""
    status = call.api.status
    if call.common.output == "json":
        call.write(formats.json_line(status))
        return
    with formats.expected():
        text = status["config"]["original"] + "\n"
        if call.common.output == "extended":
            text += "".join(f"{name} {call.shown(status['versionInfo'][name])}\n" for name in _BUILD)
            text += f"uptime {call.shown(status['uptime'])}\n"
        call.write_exactly(text)


@dataclass(frozen=True, slots=True, kw_only=True)
class RoutesOptions:
    """The flags that all commands of ``config routes`` share."""

    config_file: str = option(
        "--config.file", type=FILE, help="A configuration file; overrides that of --alertmanager.url."
    )
    config_expand_env: bool = switch("--config.expand-env", help=EXPAND_ENV)


@dataclass(frozen=True, slots=True, kw_only=True)
class TreeOptions:
    """The flags of ``config routes show``."""

    config_file: str = ""
    config_expand_env: bool = False


def show_routes(options: TreeOptions, call: Call) -> None:
    """Print the routing tree. Raises AmfastError."""
    from amfast.programs.tool import routes  # noqa: PLC0415 - slow to load

    root = routes.root(options.config_file, call, expand_env=options.config_expand_env)
    call.write(f"Routing tree:\n{routes.tree(root)}\n")


@dataclass(frozen=True, slots=True, kw_only=True)
class RoutesTestOptions:
    """The flags of ``config routes test``."""

    config_file: str = ""
    config_expand_env: bool = False
    receivers: str = option(
        "--verify.receivers", help="Receivers that are expected, separated by commas; others are a failure."
    )
    shows_tree: bool = switch("--tree", help="Print the routes that match, too.")
    labels: tuple[str, ...] = argument("[LABEL]...", help="The labels, as name=value.")


def test_routes(options: RoutesTestOptions, call: Call) -> int:
    """Print where an alert goes; fails when that is not as expected. Raises AmfastError."""
    from amfast.programs.tool import routes  # noqa: PLC0415 - slow to load

    root = routes.root(options.config_file, call, expand_env=options.config_expand_env)
    try:
        labels = call.words.pairs(options.labels, "labels") if options.labels else {}
    except AmfastError as error:
        raise AmfastError(f"Failed to parse labels: {error}") from None
    if options.shows_tree:
        call.write(f"Matching routes:\n{routes.matching_tree(root, labels)}\n\n")
    receivers = ",".join(route.options.receiver for route in root.match(labels))
    call.write(f"{call.shown(receivers)}\n")
    if options.receivers and options.receivers != receivers:
        call.write("WARNING: Expected receivers did not match resolved receivers.\n")
        return 1
    return 0


COMMAND: Final = group(
    "config",
    "See the configuration of a node, and where it sends alerts.",
    command(
        "show", "Print the configuration; with --output=extended also the version.", ConfigShowOptions, show
    ),
    group(
        "routes",
        "See where alerts go, by a file or by a node's configuration.",
        command("show", "Print the routing tree.", TreeOptions, show_routes),
        command("test", _TEST, RoutesTestOptions, test_routes),
        default="show",
        options=RoutesOptions,
    ),
    default="show",
)
