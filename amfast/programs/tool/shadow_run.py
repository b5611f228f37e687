"""Does the run of ``shadow``: the polls with their pauses and signals, and then the report."""

import signal
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager
from functools import partial
from itertools import filterfalse
from pathlib import Path
from typing import Final

from amfast.config.cluster_tls import load_cluster_tls
from amfast.config.load import loads, read_config_bytes, read_extra_bytes
from amfast.config.types import Config
from amfast.model.duration import format_duration
from amfast.model.errors import AmfastError
from amfast.model.timestamp import NS
from amfast.programs.configtest.messages import Messages
from amfast.programs.shadow import report
from amfast.programs.shadow.compare import compare
from amfast.programs.shadow.files import TriedFile
from amfast.programs.shadow.gossip import GossipPort
from amfast.programs.shadow.journal import ShadowJournal, continued, read_journal
from amfast.programs.shadow.observed import Observed
from amfast.programs.shadow.run import FIRINGS_MAX, ShadowRun
from amfast.programs.tool import formats
from amfast.programs.tool.call import Call
from amfast.programs.tool.operator_secret import unpacked
from amfast.programs.tool.replay import EXIT_STATUS, progress
from amfast.programs.tool.shadow_options import ShadowOptions
from amfast.receivers.template_warnings import typos
from amfast.template import globs
from amfast.template.rendering import problem

_LOG_LINE_S: Final = 600
"""Without a terminal, the progress is printed this often."""


def run_and_report(options: ShadowOptions, call: Call) -> int:
    """Raises AmfastError."""
    config, as_written = _load(options, call)
    observed, path = Observed(), Path(options.file)
    if path.is_dir():
        raise AmfastError("--file must name a file, and not a folder")
    if options.duration_s:
        with continued(path, observed.take) as journal:
            watched_ns = observed.end_ns + observed.spacing_at_ns() - observed.begin_ns
            if observed.polls and watched_ns >= options.duration_s * NS:
                call.warn(f"The run in {options.file} is over. A longer --duration goes on with it.\n")
            else:
                _run(options, call, observed, journal)
    else:
        read_journal(path, observed.take)
    if not observed.polls:
        raise AmfastError(f"{options.file} has no run to report on. Give a --duration")
    with progress() as show_progress:
        peer_timeout_ns = int(options.cluster_peer_timeout_s * NS)
        verdict = compare(observed, config, TriedFile(observed, as_written), peer_timeout_ns, show_progress)
    if options.json or call.common.output == "json":
        call.write(formats.json_line(report.as_json(verdict)))
    else:
        call.write("".join(f"{formats.printable(line)}\n" for line in report.in_words(verdict)))
    return EXIT_STATUS[verdict.outcome]


def _load(options: ShadowOptions, call: Call) -> tuple[Config, Config]:
    """The configuration, and the same without its folder in front of file names.

    Whatever is wrong with the files has to show now, and not after a week.
    """
    read = partial(
        loads,
        unpacked(read_config_bytes(options.config_file), options.config_file),
        extra=read_extra_bytes(options.config_extra) if options.config_extra else None,
        extra_name=options.config_extra,
        keeps_variables=True,
    )
    config = read(options.config_file, call.words.mode, problem)
    for line in config.unsupported:
        call.warning(f"amfast would refuse this file: {line}")
    with closing(Messages(config)) as messages:
        # The default files of Helm's charts name templates that do not exist, and call none.
        if any(typos(config, messages.templates)):
            for pattern in filterfalse(globs.expand, config.templates):
                call.warning(
                    f"no file matches the templates {pattern}. Copy them here, or messages will seem to fail"
                )
        return config, read("", call.words.mode)


def _run(options: ShadowOptions, call: Call, observed: Observed, journal: ShadowJournal) -> None:
    url = call.api.where
    if observed.url not in ("", url):
        raise AmfastError(f"{options.file} has a run against {observed.url}. Name another --file")
    tls = load_cluster_tls(options.cluster_tls_config).client if options.cluster_tls_config else None
    gossip = GossipPort(options.gossip_address, call.api.host, options.cluster_label, tls)
    run = ShadowRun(call.api, gossip, observed, journal.add, int(options.interval_s * NS))
    with formats.optional():
        if not (observed.polls or options.config_extra) and call.api.status["config"].get("extra"):
            call.warning(
                "the node has an amfast.yml. Without --config.extra, its escalations will seem different"
            )
    said, said_at_s = "", -float(_LOG_LINE_S)
    with _stopping() as stop:
        while True:
            trouble = _poll(run, url, observed)
            journal.flush()
            if trouble != said:
                call.warn(f"{formats.printable(trouble) or 'The node can be read again.'}\n")
                said = trouble
            left_ns = observed.begin_ns + int(options.duration_s * NS) - run.now_ns()
            if len(observed.firings) + len(observed.unseen) >= FIRINGS_MAX:
                call.warning(f"the run ends early, as it holds at most {FIRINGS_MAX:,} firings")
                return
            if left_ns <= 0:
                return
            if sys.stderr.isatty() or time.monotonic() - said_at_s >= _LOG_LINE_S:
                said_at_s = time.monotonic()
                _show(observed, left_ns)
            if stop.wait(min(run.spacing_ns, left_ns) / NS):
                return


def _poll(run: ShadowRun, url: str, observed: Observed) -> str:
    """Give what has gone wrong. Only the first poll of a file must succeed, as nodes restart."""
    try:
        with formats.expected():
            run.poll(url)
    except AmfastError as error:
        if not observed.polls:
            raise
        run.note_failed_poll()
        return f"Warning: {error}. The run goes on."
    if run.gossip_error:
        remedy = report.without_log(has_gossip=run.has_gossip)
        return f"Warning: the notification log cannot be read ({run.gossip_error}). {remedy}"
    return ""


def _show(observed: Observed, left_ns: int) -> None:
    left = format_duration(left_ns // NS * NS)
    line = f"{len(observed.firings)} alerts so far, {len(observed.firing_now)} firing. {left} to go; Ctrl-C reports."
    # The cursor stays at the start of the line, so that whatever comes next replaces it.
    sys.stderr.write(f"\033[K{line}\r" if sys.stderr.isatty() else f"{line}\n")
    sys.stderr.flush()


@contextmanager
def _stopping() -> Iterator[threading.Event]:
    """The first Ctrl-C or SIGTERM lets the present poll end, so that the file stays whole. A second one does not."""
    stop = threading.Event()

    def restore() -> None:
        for number, handler in usual.items():
            # As process 1 the packaged program has a handler in C, which Python reports as None.
            signal.signal(number, signal.SIG_DFL if handler is None else handler)

    def on_signal(*_: object) -> None:
        restore()
        stop.set()

    usual = {number: signal.signal(number, on_signal) for number in (signal.SIGINT, signal.SIGTERM)}
    try:
        yield stop
    finally:
        restore()
        if sys.stderr.isatty():
            sys.stderr.write("\033[K")
