"""The command ``shadow``: watches a running cluster, and says what amfast would have done."""

from typing import Final

from amfast.model.errors import AmfastError
from amfast.programs.tool.call import Call
from amfast.programs.tool.commands import command
from amfast.programs.tool.shadow_options import ShadowOptions

_ABOUT: Final = """\
Watch a cluster, and say what amfast would have notified.

It never joins, writes nothing to the cluster, reaches no receiver and needs no receiver's secret. Ctrl-C ends the run
with a report, and the same command goes on from the file. The status is 0 if all is the same, 2 if something differs,
1 after an error, and 3 if no difference was found but one cannot be ruled out.

  amfast-tool shadow --alertmanager.url=http://am-0:9093 --config.file=alertmanager.yml --duration=7d"""


def run(options: ShadowOptions, call: Call) -> int:
    """Raises AmfastError."""
    if not options.config_file:
        raise AmfastError("required flag --config.file not provided")
    if options.interval_s <= 0 or min(options.duration_s, options.cluster_peer_timeout_s) < 0:
        raise AmfastError("--interval must be above 0, and no duration may be negative")
    from amfast.programs.tool.shadow_run import run_and_report  # noqa: PLC0415 - slow to load

    return run_and_report(options, call)


COMMAND: Final = command("shadow", _ABOUT, ShadowOptions, run)
