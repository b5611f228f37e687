"""What the query of a listing of alerts asks for (docs/development/alertmanager/api.md, Listing alerts)."""

import re
from collections.abc import Callable, Collection, Iterable
from dataclasses import dataclass
from typing import Final
from weakref import WeakValueDictionary

from amfast.matching.budget import Budget
from amfast.matching.matcher import Matcher, MatcherError, MatcherMode, parse_matcher, parse_matchers
from amfast.matching.regex import CompileBudget, Pattern, PatternError
from amfast.model.labels import Labels
from amfast.web.params import Params
from amfast.web.ports import STATES, AlertFilter, GroupSortKey, LabelsAsked, ReceiverFilter, SummaryPage

type Receivers = Callable[[], Iterable[tuple[str, Labels]]]
"""Gives the names and labels of the receivers. Most queries need none."""

PAGE_GROUPS: Final = 50
PAGE_GROUPS_MAX: Final = 1000
PAGE_ALERTS_MAX: Final = 1000
LABELS: Final = 20
LABELS_MAX: Final = 100
OF_FILTER: Final = "failed to parse filter param: "
"""An error of the parameter ``filter`` begins with this, except where Alertmanager has a text for it."""
WORDS_MAX: Final = 8
WORD_MAX: Final = 200
MATCHERS_MAX: Final = 1000
"""A silence has as many, so that a client can ask for the alerts of any silence."""
FEW_MATCHERS: Final = 100
"""So many are taken however many alerts or receivers the node has."""
MATCHES_MAX: Final = 2_000_000
"""With more than a few, matchers times alerts may be this much. Each pair takes a byte of memory and a test."""
_QUOTED = re.compile(r'\\[^,]|"(?:[^"\\]++|\\.)*+"?', re.DOTALL)
_NUMBER = re.compile(r"[0-9]{1,6}")
_CURSOR = re.compile(r"([0-4])\.([0-9])\.(-?[0-9]{1,21})\.([0-9a-f]{16})")


class BadParameter(Exception):  # noqa: N818 - an answer more than an error
    """A query parameter that cannot be understood; the text goes back as a JSON string."""


@dataclass(frozen=True)
class ParsedFilter:
    """The matchers of a filter, or why it has none."""

    matchers: tuple[Matcher, ...] = ()
    error: str = ""


_prepared: Final = WeakValueDictionary[tuple[tuple[str, ...], MatcherMode], ParsedFilter]()


def check_matcher_counts(params: Params, alerts: int) -> None:
    """Refuse too many matchers before they are parsed. Each will be tried on ``alerts``. Raises BadParameter."""
    matchers = sum(map(_matchers_in, params.many("filter")))
    if matchers > MATCHERS_MAX:
        raise BadParameter(f"filter takes up to {MATCHERS_MAX} matchers, and this request has {matchers}")
    if matchers > FEW_MATCHERS and matchers * alerts > MATCHES_MAX:
        maximum = max(FEW_MATCHERS, MATCHES_MAX // alerts)
        raise BadParameter(
            f"filter takes up to {maximum} matchers while the node has {alerts} alerts, and this request has {matchers}"
        )
    if sum(map(_matchers_in, params.many("receiver_matchers"))) > FEW_MATCHERS:
        raise BadParameter(f"receiver_matchers takes up to {FEW_MATCHERS} matchers")


def _matchers_in(text: str) -> int:
    """In both grammars, the commas outside quotes divide a list. One more may stand at its end."""
    if not _is_list(text):
        return 1
    return _QUOTED.sub("_", text).removesuffix(",}").count(",") + 1


def _is_list(text: str) -> bool:
    return text.startswith("{") and text.endswith("}")


def prepare_filter(texts: Iterable[str], mode: MatcherMode) -> ParsedFilter:
    """Parse a filter ahead, as in a thread. :func:`parse_filter` takes the result while the caller keeps it."""
    key = tuple(texts), mode
    parsed = _prepared[key] = _prepared.get(key) or _parse(*key)
    return parsed


def parse_filter(texts: Iterable[str], mode: MatcherMode, error_prefix: str = "") -> list[Matcher]:
    """Parse texts that each hold one matcher, or several in braces as in a selector of Prometheus.

    Raises BadParameter, whose text begins with ``error_prefix``.
    """
    key = tuple(texts), mode
    parsed = _prepared.get(key) or _parse(*key)
    if parsed.error:
        raise BadParameter(error_prefix + parsed.error)
    return list(parsed.matchers)


def _parse(texts: Iterable[str], mode: MatcherMode) -> ParsedFilter:
    matchers: list[Matcher] = []
    effort = CompileBudget()
    try:
        for text in texts:
            parsed = parse_matchers(text, mode) if _is_list(text) else [parse_matcher(text, mode)]
            for matcher in parsed:
                effort.take(matcher.pattern)
                matchers.append(matcher)
    except (MatcherError, PatternError) as error:
        return ParsedFilter(error=str(error))
    return ParsedFilter(tuple(matchers))


def read_filter(
    params: Params,
    mode: MatcherMode,
    receivers: Receivers,
    budget: Budget | None = None,
    error_prefix: str = "",
) -> AlertFilter:
    """What is to be listed. Raises BadParameter for the first parameter that is wrong."""
    matchers = parse_filter(params.many("filter"), mode, error_prefix)
    return AlertFilter(
        matchers,
        params.flag("active"),
        params.flag("silenced"),
        params.flag("inhibited"),
        params.flag("muted"),
        receiver_filter(params, mode, receivers, budget),
        read_words(params),
        params.last("id"),
        params.flag("acknowledged") if params.many("acknowledged") else None,
    )


def read_words(params: Params) -> tuple[str, ...]:
    """The texts of the parameter ``search``. Raises BadParameter."""
    words = tuple(dict.fromkeys(filter(None, params.many("search"))))
    if len(words) > WORDS_MAX or any(len(word) > WORD_MAX for word in words):
        raise BadParameter(f"search takes up to {WORDS_MAX} texts of {WORD_MAX} characters")
    return words


def read_labels_asked(params: Params) -> LabelsAsked:
    """Which labels are asked for. Raises BadParameter."""
    part = params.last("part")
    if len(part) > WORD_MAX:
        raise BadParameter(f"part takes up to {WORD_MAX} characters")
    return LabelsAsked(part, params.last("name"), read_limit(params, LABELS, LABELS_MAX))


def read_limit(params: Params, default: int, maximum: int, name: str = "limit") -> int:
    """A number from 1 to ``maximum``. Raises BadParameter."""
    limit = params.last(name)
    if not limit:
        return default
    if not _NUMBER.fullmatch(limit) or not 1 <= int(limit) <= maximum:
        raise BadParameter(f"{name} must be a number from 1 to {maximum}")
    return int(limit)


def read_page(params: Params) -> SummaryPage:
    """Which part of the summary of groups is asked for. Raises BadParameter."""
    limit = read_limit(params, PAGE_GROUPS, PAGE_GROUPS_MAX)
    alerts = read_limit(params, 0, PAGE_ALERTS_MAX, name="alerts")
    if limit * alerts > PAGE_ALERTS_MAX:
        raise BadParameter(f"limit times alerts must be at most {PAGE_ALERTS_MAX}")
    after = params.last("after")
    match = _CURSOR.fullmatch(after)
    if after and match is None:
        raise BadParameter('after must be the "next" of another page')
    states = frozenset(params.many("state"))
    if not states.issubset(STATES):
        raise BadParameter(f"state must be one of {', '.join(STATES)}")
    cursor = None
    if match:
        cursor = GroupSortKey(int(match[1]), -int(match[2]), -int(match[3]), match[4])
    as_problems = bool(params.many("incidents")) and params.flag("incidents")
    with_heartbeats = not as_problems or bool(params.last("id"))
    if params.many("heartbeats"):
        with_heartbeats = params.flag("heartbeats")
    is_folded = bool(params.many("fold")) and params.flag("fold")
    if is_folded and (alerts or params.last("id") or not as_problems):
        raise BadParameter("fold needs incidents=true, and takes neither alerts nor id")
    return SummaryPage(
        limit, cursor, alerts, states, as_problems, with_heartbeats, is_folded, params.last("by")
    )


def receiver_filter(
    params: Params, mode: MatcherMode, receivers: Receivers, budget: Budget | None
) -> ReceiverFilter | None:
    """Return a test of whether any of some receivers fits the query; None if the query does not select receivers."""
    pattern = receiver_pattern(params)
    matchers = parse_filter(
        params.many("receiver_matchers"), mode, "failed to parse receiver_matchers param: "
    )
    if pattern is None and not matchers:
        return None

    # The receivers are matched here, where a long search can be awaited, and not while the list is written.
    receiver_labels = dict(receivers())
    by_name = {name for name in receiver_labels if pattern is not None and pattern.matches(name, budget)}
    by_labels = {
        name
        for name, labels in receiver_labels.items()
        if matchers and all(matcher.matches_filter(labels, budget) for matcher in matchers)
    }

    def takes(names: Collection[str]) -> bool:
        if pattern is not None and by_name.isdisjoint(names):
            return False
        return not matchers or not by_labels.isdisjoint(names)

    return takes


def receiver_pattern(params: Params) -> Pattern | None:
    """What the name of a receiver has to match; None for any. Raises BadParameter."""
    text = params.last("receiver")
    if not text:
        return None
    try:
        return Pattern(text)
    except PatternError as error:
        raise BadParameter(f"failed to parse receiver param: error parsing regexp: {error}") from None
