"""Parses the body of ``POST /api/v2/silences`` (docs/development/alertmanager/api.md, Silences)."""

from collections.abc import Callable
from typing import Any, Final

from msgspec import Struct

from amfast.matching.regex import CompileBudget, Pattern, PatternError
from amfast.model.error_code import ErrorCode
from amfast.model.goquote import quote
from amfast.model.labels import Labels, make_labels
from amfast.model.schedule import ScheduleError, schedule_of
from amfast.model.silence import REPEAT, UNTIL, MatcherSpec, Silence, SilenceRefused
from amfast.model.silence_limits import CREATED_BYTES_MAX, MATCHERS_MAX
from amfast.model.timestamp import ZERO_NS, Time
from amfast.web.api import json_in
from amfast.web.errors import RequestRefused, body_unreadable, required, too_few

type NameCheck = Callable[[str], bool]
"""Whether a text may be the name of a label (docs/development/alertmanager/configuration.md, Matchers)."""

_FIELDS: Final = {
    name.lower(): name
    for name in ("annotations", "comment", "createdBy", "endsAt", "id", "matchers", "startsAt")
}
_MATCHER_FIELDS: Final = {name.lower(): name for name in ("isEqual", "isRegex", "name", "value")}
_NAMES: Final = frozenset(_FIELDS.values())
_MATCHER_NAMES: Final = frozenset(_MATCHER_FIELDS.values())
_EQUAL, _REGEX, _NOT_EQUAL, _NOT_REGEX = range(4)
_JSON_BYTES_MAX: Final = CREATED_BYTES_MAX + (1 << 20)
"""The largest silence, and room for the names of its properties and for white space."""
_ANNOTATION_BYTES: Final = 6
"""An annotation is stored with at least so many bytes beside its name and its value."""
_TOO_LARGE: Final = f"a silence can have at most {CREATED_BYTES_MAX} bytes"


type _Matcher = tuple[str | None, str | None, bool | None, bool]
"""A matcher is its name, its value, whether it is a regular expression, and whether it must match. None is unset."""


class _Posted(Struct):
    id: str = ""
    comment: str | None = None
    created_by: str | None = None
    starts_at: Time | None = None
    ends_at: Time | None = None
    matchers: list[_Matcher] | None = None
    annotations: dict[str, str] | None = None


def parse_silence(body: bytes, now_ns: int, is_name: NameCheck, user: str = "") -> Silence:
    """Read and validate a silence posted at ``now_ns``; without a start it starts then.

    Without an author it is by the ``user`` who is signed in.
    Raises RequestRefused when the body cannot be taken, SilenceRefused when the silence makes no sense.
    """
    posted = _read(body)
    if user and not posted.created_by:
        posted.created_by = user
    if posted.annotations and REPEAT in posted.annotations:
        _plan(posted, posted.annotations, now_ns)
    matchers = posted.matchers
    starts_at = posted.starts_at
    ends_at = posted.ends_at
    if posted.comment is None:
        raise required("comment")
    if posted.created_by is None:
        raise required("createdBy")
    if ends_at is None:
        raise required("endsAt")
    if matchers is None:
        raise required("matchers")
    specs = _matchers(matchers)
    if starts_at is None:
        raise required("startsAt")
    if starts_at.ns >= ends_at.ns:
        raise SilenceRefused("Failed to create silence: start time must be before end time")
    if ends_at.ns < now_ns:
        raise SilenceRefused("Failed to create silence: end time can't be in the past")
    _check_matchers(specs, is_name)
    return Silence(
        posted.id,
        (specs,),
        now_ns if starts_at.ns == ZERO_NS else starts_at.ns,
        ends_at.ns,
        now_ns,
        posted.created_by,
        posted.comment,
        make_labels(posted.annotations or {}),
    )


def _plan(posted: _Posted, annotations: Labels, now_ns: int) -> None:
    """Check the schedule of a recurring silence, and take its next window if the silence has no times."""
    try:
        window = next(schedule_of(annotations).windows(now_ns), None)
    except ScheduleError as error:
        raise SilenceRefused(f"invalid silence: {REPEAT} and {UNTIL}: {error}", error.code) from None
    if posted.starts_at is None and posted.ends_at is None:
        if window is None:
            raise SilenceRefused(
                f"invalid silence: no window is left until {annotations[UNTIL]}", ErrorCode.BAD_LAST_DAY
            )
        posted.starts_at, posted.ends_at = Time(window.starts_at_ns), Time(window.ends_at_ns)


def _matchers(matchers: list[_Matcher]) -> tuple[MatcherSpec, ...]:
    if not matchers:
        raise too_few("matchers")
    specs = []
    for index, (name, value, is_regex, is_equal) in enumerate(matchers):
        if is_regex is None:
            raise required(f"matchers.{index}.isRegex")
        if name is None:
            raise required(f"matchers.{index}.name")
        if value is None:
            raise required(f"matchers.{index}.value")
        plain_type = _EQUAL if is_equal else _NOT_EQUAL
        # The number of each type for regular expressions follows that of its plain type.
        specs.append(MatcherSpec(plain_type + is_regex, name, value))
    return tuple(specs)


def _check_matchers(specs: tuple[MatcherSpec, ...], is_name: NameCheck) -> None:
    all_match_empty = True
    effort = CompileBudget()
    for index, spec in enumerate(specs):
        if not is_name(spec.name):
            raise _invalid(index, f"invalid label name {quote(spec.name)}")
        if spec.type in (_REGEX, _NOT_REGEX):
            try:
                pattern = _compile(spec.pattern)
                effort.take(pattern)
            except PatternError as error:
                detail = f"invalid regular expression {quote(spec.pattern)}: error parsing regexp: {error}"
                raise _invalid(index, detail) from None
            matches_empty = spec.type == _REGEX and pattern.matches("")
        else:
            matches_empty = spec.type == _EQUAL and not spec.pattern
        all_match_empty = all_match_empty and matches_empty
    if all_match_empty:
        raise SilenceRefused(
            "invalid silence: matcher set 0: at least one matcher must not match the empty string",
            ErrorCode.BAD_MATCHERS,
        )


def patterns_in(body: bytes) -> list[Pattern]:
    """Return the uncompiled patterns of a silence, or none if the body is not a silence. Raises SilenceRefused."""
    try:
        matchers = _read(body).matchers or []
    except RequestRefused:
        return []
    return [Pattern.unchecked(value) for _, value, is_regex, _ in matchers if is_regex and value is not None]


def _compile(text: str) -> Pattern:
    """Compile a pattern that is valid both anchored and as it stands. ``a)|(b`` is valid only when anchored."""
    pattern = Pattern(text)
    if not pattern.is_whole:
        raise PatternError(f"unexpected ): `{text}`")
    return pattern


def _invalid(index: int, detail: str) -> SilenceRefused:
    return SilenceRefused(
        f"invalid silence: invalid label matcher {index} in set 0: {detail}", ErrorCode.BAD_MATCHERS
    )


def _read(body: bytes) -> _Posted:
    """Raises SilenceRefused for what is surely too large, before anything is compiled. The store measures exactly."""
    if len(body) > _JSON_BYTES_MAX and _unescaped_bytes(body) > _JSON_BYTES_MAX:
        raise SilenceRefused(_TOO_LARGE)
    posted = _read_json(body)
    size = len(posted.comment or "") + sum(len(value or "") for _, value, _, _ in posted.matchers or ())
    if annotations := posted.annotations:
        size += sum(map(len, annotations)) + sum(map(len, annotations.values()))
        size += _ANNOTATION_BYTES * len(annotations)
    if size > CREATED_BYTES_MAX:
        raise SilenceRefused(_TOO_LARGE)
    return posted


def _unescaped_bytes(body: bytes) -> int:
    """The length of a body in which each escape counts as one byte at most."""
    escapes = body.count(b"\\") - body.count(b"\\\\")
    return len(body) - escapes - len("0000") * body.count(b"\\u")


def _read_json(body: bytes) -> _Posted:
    try:
        value = json_in.first_value(body)
        return _Posted() if value is None else _read_silence(value)
    except json_in.JsonBodyEmpty:
        raise required("silence") from None
    except json_in.JsonBodyError as error:
        raise body_unreadable("silence", str(error)) from None


def _read_silence(value: Any) -> _Posted:  # noqa: ANN401 - any JSON value
    posted = _Posted()
    for name, field_value in json_in.pairs(value, "the silence"):
        field_name = name if name in _NAMES else _FIELDS.get(json_in.fold(name))
        if field_name == "annotations":
            posted.annotations = json_in.label_map(field_value, "annotations", posted.annotations)
        elif field_name == "matchers":
            posted.matchers = _read_matchers(field_value)
        elif field_name == "startsAt":
            posted.starts_at = None if field_value is None else json_in.time(field_value, "startsAt")
        elif field_name == "endsAt":
            posted.ends_at = None if field_value is None else json_in.time(field_value, "endsAt")
        elif field_name == "comment":
            posted.comment = None if field_value is None else json_in.text(field_value, "comment")
        elif field_name == "createdBy":
            posted.created_by = None if field_value is None else json_in.text(field_value, "createdBy")
        elif field_name == "id" and field_value is not None:
            posted.id = json_in.text(field_value, "id")
    return posted


def _read_matchers(value: Any) -> list[_Matcher] | None:  # noqa: ANN401 - any JSON value
    if value is None:
        return None
    elements = json_in.array(value, "matchers")
    if len(elements) > MATCHERS_MAX:
        raise SilenceRefused(f"a silence can have at most {MATCHERS_MAX} matchers", ErrorCode.BAD_MATCHERS)
    return [_read_matcher(element, f"matcher {index}") for index, element in enumerate(elements)]


def _read_matcher(value: Any, where: str) -> _Matcher:  # noqa: ANN401 - any JSON value
    label = pattern = is_regex = None
    is_equal = True
    for name, field_value in json_in.pairs(value, where):
        field_name = name if name in _MATCHER_NAMES else _MATCHER_FIELDS.get(json_in.fold(name))
        if field_name == "name":
            label = None if field_value is None else json_in.text(field_value, f"{where}: name")
        elif field_name == "value":
            pattern = None if field_value is None else json_in.text(field_value, f"{where}: value")
        elif field_name == "isRegex":
            is_regex = None if field_value is None else json_in.boolean(field_value, f"{where}: isRegex")
        elif field_name == "isEqual":
            is_equal = True if field_value is None else json_in.boolean(field_value, f"{where}: isEqual")
    return label, pattern, is_regex, is_equal
