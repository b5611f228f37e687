"""The command ``check-config``."""

from dataclasses import dataclass
from typing import Final

from amfast.cli.declare import FILE, argument, option, switch
from amfast.programs.tool.call import Call
from amfast.programs.tool.commands import EXPAND_ENV, command


@dataclass(frozen=True, slots=True, kw_only=True)
class CheckOptions:
    """The flags of ``check-config``."""

    paths: tuple[str, ...] = argument("[FILE]...", help="Configuration files; what comes in by default.")
    config_extra: str = option(
        "--config.extra",
        type=FILE,
        help="The amfast.yml to check with each of them. Lists what Alertmanager would not do.",
    )
    config_expand_env: bool = switch("--config.expand-env", help=EXPAND_ENV)
    strict: bool = switch("--strict", help="Fail on warnings too.")


def run(options: CheckOptions, call: Call) -> None:
    """Check configuration files. Raises AmfastError."""
    from amfast.programs.tool import config_check  # noqa: PLC0415 - slow to load

    config_check.run(
        options.paths, options.config_extra, call, expand_env=options.config_expand_env, strict=options.strict
    )


COMMAND: Final = command("check-config", "Say whether a node takes a configuration file.", CheckOptions, run)
