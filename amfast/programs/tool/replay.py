"""The command ``replay``: shows what another configuration would have sent."""

import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from copy import replace
from dataclasses import dataclass
from difflib import get_close_matches
from functools import cache, partial
from os.path import realpath
from pathlib import Path
from typing import TYPE_CHECKING, Final

from amfast.cli.declare import FILE, option, switch
from amfast.model.errors import AmfastError
from amfast.model.typed_times import Tense
from amfast.programs.tool import formats, history, times
from amfast.programs.tool.api import ApiError
from amfast.programs.tool.call import Call
from amfast.programs.tool.commands import command
from amfast.programs.tool.coverage import CoverageWatch

if TYPE_CHECKING:
    from amfast.config.types import Config, Receiver
    from amfast.programs.replay.past import Past
    from amfast.programs.replay.verdict import ReplayVerdict
    from amfast.programs.tool.replay_templates import TemplateComparison

EXIT_STATUS: Final = {"unchanged": 0, "changes": 2, "unknown": 3}
_BAR: Final = 30
_NAMES_SHOWN: Final = 10
_SAME_EXTRA: Final = "The present amfast.yml is taken to stay as it is; --config.extra tries another"
_DIGESTS: Final = (
    "salt",
    "original",
    "extra",
    "originalVariables",
    "extraVariables",
    "fileNames",
    "emptyLists",
    "templates",
)
_ABOUT: Final = """\
Say what another configuration would have notified. Also say what its reload would send.

The alerts that a node remembers go through the configuration that it has now and through another one, on virtual time.
Nothing is sent, and the node is only asked. The status is 0 if nothing changes, 2 if something does, 1 after an error,
and 3 if no change was found but one cannot be ruled out, as when the history is shorter than --since.

  amfast-tool replay --config.file=new.yml --since=7d
  amfast-tool replay --config.file=new.yml --present=old.yml --events=day.json --receivers='team-.*'"""


@dataclass(frozen=True, slots=True, kw_only=True)
class ReplayOptions:
    """The flags of ``replay``."""

    config_file: str = option("--config.file", type=FILE, help="The configuration to try.")
    config_extra: str = option(
        "--config.extra", type=FILE, help="The amfast.yml to try; the present one by default."
    )
    config_expand_env: bool = switch(
        "--config.expand-env",
        help="With --present, compare ${NAME} in secrets by its value where that is set. No variable has to be set.",
    )
    present: str = option(
        "--present", type=FILE, help="The one to compare it with; that of the node by default."
    )
    present_extra: str = option(
        "--present.extra",
        type=FILE,
        help="The amfast.yml that belongs to --present. The default is that of the node, or none if you give --events.",
    )
    events: str = option(
        "--events",
        type=FILE,
        help="Alerts to replay, in place of those of the node: what amfast-tool history --output=json has printed, or "
        "event_recorder has written.",
    )
    since: str = option(
        "--since", default="24h", help="From when on, as 2h, 03:00, 'yesterday 22:00' or 2026-12-18."
    )
    receivers: str = option("--receivers", help="Only these receivers; a regular expression.")
    json: bool = switch("--json", help="Print JSON, with all alerts and not only their names.")


def run(options: ReplayOptions, call: Call) -> int:
    """Replay with both configurations, and print the differences. Raises AmfastError."""
    if not options.config_file:
        raise AmfastError("required flag --config.file not provided")
    from amfast.programs.tool import replay_report  # noqa: PLC0415 - slow to load

    verdict = _verdict(options, call)
    if options.json or call.common.output == "json":
        call.write(formats.json_line(replay_report.as_json(verdict)))
    else:
        call.write(replay_report.in_words(verdict))
    return EXIT_STATUS[verdict.outcome]


def _verdict(options: ReplayOptions, call: Call) -> ReplayVerdict:
    from amfast.config.extra import Extra  # noqa: PLC0415 - slow to load
    from amfast.programs.replay.compare import compare  # noqa: PLC0415
    from amfast.programs.replay.pairing import paired  # noqa: PLC0415
    from amfast.programs.replay.printed import UnreadableError  # noqa: PLC0415
    from amfast.programs.replay.settings import TEMPLATE_FILES, Setting  # noqa: PLC0415
    from amfast.programs.replay.verdict import ReplayOutcome, judge, without_present  # noqa: PLC0415

    try:
        old, new = _configurations(options, call)
    except UnreadableError as error:
        _templates(options, call)
        return without_present(_past(options, call), str(error))
    is_chosen = _chosen(options.receivers, [*old.receivers, *new.receivers])
    past = _past(options, call)
    flaws, are_templates_changed, caveat = _templates(options, call, old, past.templates_digest)
    digests = None if options.present else cache(partial(_digests, call))
    pairing = paired(old, new, digests)
    with progress() as show_progress:
        differences = compare(old, new, past, show_progress, pairing)
    verdict = judge(
        old,
        new,
        past,
        differences,
        is_chosen=is_chosen,
        digests=digests,
        flaws=[*flaws, *_new_holes(old, new)],
        pairing=pairing,
    )
    if are_templates_changed:
        verdict = replace(verdict, general=[*verdict.general, Setting(TEMPLATE_FILES, "", "")])
    if not options.present and verdict.outcome is not ReplayOutcome.CHANGES:
        verdict = replace(verdict, unknown=[*verdict.unknown, *_doubts_about_node(new, call)])
    has_changes = verdict.changes_secret or any(finding.settings for finding in verdict.findings)
    if not options.config_extra and new.extra != Extra():
        caveat = ". ".join(filter(None, (caveat, _SAME_EXTRA)))
    if has_changes and not options.events:
        return replace(verdict, caveat=caveat, failing=_failing(call))
    return replace(verdict, caveat=caveat, failing=())


def _doubts_about_node(new: Config, call: Call) -> Iterator[str]:
    """The questions that remain, because what one node prints may not be all of the present configuration."""
    from amfast.config.file_names import FILE_NAMES, file_names_digest  # noqa: PLC0415 - slow to load

    if (names := file_names_digest(new)) and _digests(call).get(FILE_NAMES, names) != names:
        yield "whether all file names lead to the same files, as one is written otherwise. --present shows which"
    call.api.restart_timeout()
    with suppress(AmfastError), formats.expected():  # A proxy may refuse it, and Alertmanager has none.
        for problem in call.api.get("/cluster")["problems"]:
            if problem["kind"] == "configuration":
                yield f"whether anything changes for the other members, as {problem['text']}"


def _failing(call: Call) -> list[str]:
    """The integrations that fail at the node. Alertmanager names none, and a proxy may refuse the request."""
    call.api.restart_timeout()
    with suppress(AmfastError), formats.expected():
        return [
            f"{receiver['name']}/{status['name']}[{status['index']}]"
            for receiver in call.api.get("/receivers")
            for status in receiver.get("integrations", ())
            if "failingSince" in status
        ]
    return []


def _templates(
    options: ReplayOptions, call: Call, present: Config | None = None, exported_digest: str | None = None
) -> TemplateComparison:
    """Check the new templates, and compare their files with the present ones. Raises AmfastError."""
    from amfast.programs.tool.replay_templates import compare_templates, read_templates  # noqa: PLC0415 - slow to load

    def ask_node() -> str | None:
        is_offline = options.present and options.events
        return None if is_offline else _digests(call).get("templates")

    new = read_templates(options.config_file, options.config_extra, call.words.mode, present)
    return compare_templates(new, options.present, call.words.mode, ask_node, exported_digest)


def _new_holes(old: Config, new: Config) -> list[str]:
    """The safety nets that would catch nothing after the reload, by which the health check would fail."""
    from amfast.daemon.config_warnings import examine  # noqa: PLC0415 - slow to load
    from amfast.dispatch.route import build_routes  # noqa: PLC0415

    before, after = (examine(config, build_routes(config.route)).holes for config in (old, new))
    return [hole for hole in after if hole not in before]


def _digests(call: Call) -> dict[str, str]:
    """The digests of the node's secrets. Alertmanager gives none, and a proxy may refuse them."""
    call.api.restart_timeout()
    try:
        answer = call.api.get("/status/digests")
    except ApiError:
        return {}
    with formats.expected():
        return {name: str(answer[name]) for name in _DIGESTS if name in answer}


def _configurations(options: ReplayOptions, call: Call) -> tuple[Config, Config]:
    """The present configuration and the one to try, which keeps the present ``amfast.yml`` unless it has its own."""
    if options.present:
        extra = options.config_extra or options.present_extra
        nodes_extra = None
        if not (options.present_extra or options.events):
            nodes_extra = _extra_of_node(call)
        if nodes_extra and options.config_extra:
            # What the node prints of that file lacks its secrets, so all of them would seem to change.
            call.warning(
                "the node has an amfast.yml, whose secrets can only be compared with --present.extra"
            )
        if options.events and options.config_extra and not options.present_extra:
            call.warning("without --present.extra, the present configuration is taken to have no amfast.yml")
        if realpath(options.present) == realpath(options.config_file) and not options.config_extra:
            call.warning("--present and --config.file are the same file")
        new = _load(options.config_file, extra, nodes_extra, options, call)
        return _load(options.present, options.present_extra, nodes_extra, options, call), new
    if options.present_extra:
        raise AmfastError("--present.extra needs --present: without it, both files are those of the node")
    from amfast.programs.replay.printed import read_printed  # noqa: PLC0415 - slow to load

    with formats.expected():
        text = str(call.api.status["config"]["original"])
    nodes_extra = _extra_of_node(call)
    new = _load(options.config_file, options.config_extra, nodes_extra, options, call)
    if options.config_extra and _has_read("amfast_config_hash", new.hash_of_both, call):
        return new, new
    if _has_read("alertmanager_config_hash", new.hash, call) or _means_the_same(new, text, call):
        return _load(options.config_file, "", nodes_extra, options, call), new
    empty_lists = _digests(call).get("emptyLists", "")
    return read_printed(text, nodes_extra, call.words.mode, empty_lists), new


def _extra_of_node(call: Call) -> str | None:
    from amfast.programs.replay.printed import extra_as_in_a_file  # noqa: PLC0415 - slow to load

    with formats.expected():
        printed = call.api.status["config"].get("extra")
    return extra_as_in_a_file(printed) if printed else None


def _means_the_same(new: Config, printed: str, call: Call) -> bool:
    """Whether the first file differs from that of the node only in how it is written, as in comments."""
    from amfast.config import secret_digests  # noqa: PLC0415 - slow to load
    from amfast.programs.replay.settings import prints_as  # noqa: PLC0415

    if not prints_as(new, printed) or not (digests := _digests(call)):
        return False
    return secret_digests.is_first_file(new, digests)


def _load(path: str, extra_path: str, nodes_extra: str | None, options: ReplayOptions, call: Call) -> Config:
    """Check files as a node does. In the result, relative file names stay as they are, to be compared."""
    from amfast.config.load import loads, read_config_bytes, read_extra_bytes  # noqa: PLC0415
    from amfast.programs.replay.printed import NODES_EXTRA  # noqa: PLC0415
    from amfast.template.rendering import problem  # noqa: PLC0415

    data = read_config_bytes(path)
    mode = call.words.mode
    extra = read_extra_bytes(extra_path) if extra_path else nodes_extra
    read = partial(loads, data, extra=extra, expand_env=options.config_expand_env, keeps_variables=True)
    checked = read(path, mode, problem, extra_name=extra_path or NODES_EXTRA)
    for line in checked.unsupported:
        call.warn(f"Warning: amfast would refuse this file: {line}\n")
    return read("", mode)


def _has_read(metric: str, config_hash: int, call: Call) -> bool:
    """Whether the node has read just the bytes with this hash, so that not even a secret differs."""
    with suppress(AmfastError):  # A proxy may keep the metrics to itself.
        return call.api.gauge(metric) == config_hash
    return False


def _past(options: ReplayOptions, call: Call) -> Past:
    """Read the past alerts to replay. Raises AmfastError."""
    from amfast.programs.replay import sources  # noqa: PLC0415 - slow to load

    def warn(text: str) -> None:
        call.warn(f"Warning: {text}.\n")

    if options.events:
        try:
            return sources.of_file(Path(options.events).read_bytes(), warn)
        except (OSError, AmfastError) as error:
            raise AmfastError(f"{options.events}: {getattr(error, 'strerror', error)}") from None
    query = history.HistoryOptions(since=options.since, events=("fired", "ended", "silence"), limit=0)
    since = times.given(options.since, Tense.SINCE)
    coverage = CoverageWatch(call)
    try:
        entries = list(history.entries(query, call, history.ALERTS_MAX, coverage))
    except history.NoHistoryError:
        with formats.expected():
            return sources.of_snapshot(history.snapshot(since, call))
    entries += history.entries_if_kept(replace(query, events=("reloaded",)), call, coverage)
    with formats.expected():
        entries.sort(key=lambda entry: times.order(entry["at"]), reverse=True)
        return sources.of_history(entries, history.snapshot(since, call), coverage.of_history)


def _chosen(text: str, receivers: Sequence[Receiver]) -> Callable[[str], bool]:
    """A function that says whether ``--receivers`` asks for an integration. Raises AmfastError if it asks for none."""
    from amfast.matching.regex import Pattern, PatternError  # noqa: PLC0415 - slow to load

    names = [receiver.name for receiver in receivers]
    try:
        chosen = set(filter(Pattern(text).matches, names)) if text else set(names)
    except PatternError as error:
        raise AmfastError(f"--receivers: {error}") from None
    if not chosen:
        all_names = sorted(set(names))
        near = [name for name in all_names if text in name] or get_close_matches(text, all_names) or all_names
        raise AmfastError(
            f"--receivers: {text!r} matches the whole name of no receiver; there are, for example, "
            f"{', '.join(map(repr, near[:_NAMES_SHOWN]))}"
        )
    # A receiver and its fallback are shown together.
    pairs = [{receiver.name, receiver.extra.fallback} for receiver in receivers]
    chosen = chosen.union(*(pair for pair in pairs if pair & chosen))
    return lambda integration: integration.rpartition("/")[0] in chosen


@contextmanager
def progress() -> Iterator[Callable[[float], None]]:
    """Show the progress if the output is a terminal."""
    if not sys.stderr.isatty():
        yield lambda _part: None
        return

    def show(part: float) -> None:
        done = round(part * _BAR)
        sys.stderr.write(f"\r[{'#' * done}{'.' * (_BAR - done)}] {part:4.0%}")
        sys.stderr.flush()

    try:
        yield show
    finally:
        sys.stderr.write("\r\033[K")


COMMAND: Final = command("replay", _ABOUT, ReplayOptions, run)
