"""The program: read the command line, set up the log, run the node."""

import json
import logging
import os
import shlex
import sys
from collections.abc import Sequence
from pathlib import Path

from amfast.cli import flags, grammar
from amfast.cli.checks import check_options
from amfast.cli.example import EXAMPLE
from amfast.cli.flags import Options
from amfast.cli.texts import TextAsked
from amfast.config.json_schema import extra_json_schema, json_schema
from amfast.daemon import process
from amfast.model.errors import AmfastError
from amfast.telemetry import logs

_INTERRUPTED = 130

log = logging.getLogger("amfast")


def main(argv: Sequence[str] | None = None) -> int:
    """Run the program with ``argv`` (without its name, default: the process's) and return the exit status."""
    called = Path(sys.argv[0]).name
    name = called if called.endswith("alertmanager") else "amfast"
    try:
        options = flags.parse(sys.argv[1:] if argv is None else argv, name)
    except TextAsked as text_asked:
        return _print(text_asked.text)
    except grammar.UsageError as error:
        advice = "" if str(error).endswith("?") else ", try --help"
        print(f"{name}: error: {str(error).removesuffix('.')}{advice}", file=sys.stderr)  # noqa: T201 - a command line's answer
        return 1
    if options.config_example:
        return _print(EXAMPLE if name == "amfast" else _for_archive(EXAMPLE, name))
    if options.config_schema or options.config_extra_schema:
        schema = json_schema() if options.config_schema else extra_json_schema()
        return _print(json.dumps(schema, indent=2) + "\n")
    logs.setup(options.log_level, options.log_format, sys.stderr)
    return _run(options, name)


def _for_archive(text: str, name: str) -> str:
    """Replace the names of the programs in a text by those that they have in the archive and the Debian package."""
    return text.replace("`amfast-tool ", "`amtool ").replace("`amfast ", f"`{name} ")


def _run(options: Options, name: str) -> int:
    try:
        check_options(options)
        if not Path(options.config_file).exists():
            return _log_missing_config(name, options.config_file)

        return process.run(options)
    except AmfastError as error:
        first, *further_lines = str(error).splitlines()
        err = first
        if further_lines:
            err = f"{first} (and {len(further_lines)} more, see above)"
        log.error("amfast exited with error", extra={"attrs": {"err": err}})  # noqa: TRY400 - no traceback
    except KeyboardInterrupt:
        return _INTERRUPTED
    except Exception:
        log.exception("amfast exited with an unexpected error")
    return 1


def _log_missing_config(name: str, path: str) -> int:
    log.error("There is no configuration file", extra={"attrs": {"file": path}})
    log.error("To write one: %s --config.example > %s", name, shlex.quote(path))
    return 1


def _print(text: str) -> int:
    try:
        sys.stdout.write(text)
        sys.stdout.flush()
    except BrokenPipeError:
        # The reader has ended. Without this, the interpreter would try to write again when it exits.
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
    return 0
