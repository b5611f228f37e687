"""The command ``test``: runs the tests that people have written for a configuration."""

import json
import time
from collections.abc import Callable
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path
from textwrap import indent
from typing import TYPE_CHECKING, Final

from amfast.cli.declare import argument, option, switch
from amfast.model.errors import AmfastError
from amfast.programs.tool.call import Call
from amfast.programs.tool.commands import command
from amfast.programs.tool.formats import printable

if TYPE_CHECKING:
    from amfast.programs.tool.test_report import Suite

_ABOUT: Final = """\
Run tests for a configuration: which receivers are notified of which alerts, and when.

The tests run on virtual time. Nothing is sent, and no secret has to exist. The status is 0 if all pass, else 1.

  amfast-tool test routing.test.yml --junit=report.xml

  # routing.test.yml
  config: alertmanager.yml
  tests:
  - name: a host that is down pages
    alerts: [{labels: {alertname: HostDown, severity: page}, from: 0m, to: 1h}]
    notified: [{receiver: pager, by: 1m}]"""


@dataclass(frozen=True, slots=True, kw_only=True)
class ConfigTestOptions:
    """The flags of ``test``."""

    paths: tuple[str, ...] = argument("[FILE]...", help="Files of tests.")
    only: str = option("--run", help="Only the tests in whose name this regular expression is found.")
    junit: str = option("--junit", help="Write the results to this file too, as JUnit XML.")
    schema: bool = switch("--schema", help="Print a JSON Schema of the files, for editors.")


def run(options: ConfigTestOptions, call: Call) -> int:
    """Run all tests, and print those that fail. Raises AmfastError."""
    from amfast.programs.configtest.file import json_schema  # noqa: PLC0415 - slow to load
    from amfast.programs.tool.test_report import Suite, junit  # noqa: PLC0415

    if options.schema:
        call.write(json.dumps(json_schema(), indent=2) + "\n")
        return 0
    if not options.paths:
        raise AmfastError("which tests? Name their files, such as routing.test.yml")
    if call.common.output == "json":
        raise AmfastError("test prints no JSON: --junit=FILE has the results for programs")
    is_chosen = _name_filter(options.only)
    suites = [Suite(path) for path in options.paths]
    for suite in suites:
        try:
            _run_file(suite, is_chosen, call)
        except AmfastError as error:
            suite.error = str(error)
            call.warn(f"{suite.path}: cannot be run\n{indent(suite.error, '  ')}\n")
        else:
            call.write(f"{suite.path}: {len(suite.results) - suite.failed} passed, {suite.failed} failed\n")
    try:
        if options.junit:
            Path(options.junit).write_bytes(junit(suites))
    except OSError as error:
        raise AmfastError(f"--junit: cannot write {options.junit}: {error.strerror}") from None
    if not any(suite.results or suite.error for suite in suites):
        raise AmfastError(f"--run: {options.only!r} is found in the name of no test")
    return int(any(suite.failed or suite.error for suite in suites))


def _run_file(suite: Suite, is_chosen: Callable[[str], bool], call: Call) -> None:
    """Run the tests of a file, and print each failure at once. Raises AmfastError."""
    from amfast.programs.configtest.file import read_tests  # noqa: PLC0415 - slow to load
    from amfast.programs.configtest.messages import Messages  # noqa: PLC0415
    from amfast.programs.configtest.run import run_test  # noqa: PLC0415
    from amfast.programs.tool.test_report import failure  # noqa: PLC0415
    from amfast.receivers.template_warnings import typos  # noqa: PLC0415

    config, tests = read_tests(suite.path, call.words.mode)
    with closing(Messages(config)) as messages:
        warnings = dict.fromkeys((*config.warnings, *typos(config, messages.templates)))
        for test in tests:
            if not is_chosen(test.name):
                continue
            began_s = time.perf_counter()
            result = run_test(test, config, messages)
            warnings |= result.warnings
            if result.problems:
                call.write(f"FAILED  {printable(test.name)}\n{indent(failure(suite.path, result), '  ')}\n")
            else:
                result.sent.clear()  # Only a failure shows the notifications, whose messages may be large.
                if call.common.verbose:
                    call.write(f"passed  {printable(test.name)}\n")
            suite.results.append((result, time.perf_counter() - began_s))
    for warning in warnings:
        call.warn(f"Warning: {printable(warning)}\n")


def _name_filter(text: str) -> Callable[[str], bool]:
    from amfast.matching.regex import Pattern, PatternError  # noqa: PLC0415 - slow to load

    try:
        Pattern(text)
        return Pattern(f"(?s:.*)(?:{text})(?s:.*)").matches
    except PatternError as error:
        raise AmfastError(f"--run: {error}") from None


COMMAND: Final = command("test", _ABOUT, ConfigTestOptions, run)
