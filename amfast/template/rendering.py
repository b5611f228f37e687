"""Renders texts with the templates of one configuration, and the labels of routes."""

import difflib
import hashlib
import re
from collections.abc import Callable, Sequence
from functools import cached_property
from typing import TYPE_CHECKING, Final

from amfast.config.template_marks import TEMPLATE_MARK
from amfast.model.errors import drop_frames
from amfast.template import builtin, functions, gotime, quoting, templates, values
from amfast.template.data import Data
from amfast.template.errors import TemplateError
from amfast.template.meter import UNSTOPPED, Meter

if TYPE_CHECKING:  # It imports asyncio, which would delay check-config.
    from amfast.memory.messages import MessageTurns

NESTED_MAX: Final = 16
"""Route labels may refer to one another in a chain of this length."""


_AHEAD_NS: Final = 60 * 10**9
"""The clock of a sender may be this far ahead, and its alerts count as begun."""
_ERROR_CHARS_MAX: Final = 1000
_QUOTED: Final = r"""
    (?P<harmless>
        (?<=function\ )"\w{1,30}" | (?<=variable\ )"\$\w{0,30}" | (?<=unexpected\ )"[^\w\\"]{1,2}" |
        <[a-z]+> | U\+\w+(?:\ '.')?
    ) |
    "(?:\\.|[^"\\])*" | `[^`]*` | '[^']*'
    """
"""This finds quotations in an error of the parser. Names, keywords and single characters cannot be secret."""
_DIGEST_CHARS: Final = 16
_NEAR: Final = 0.7
"""A suggested function name must be this similar, so that ``len`` is not suggested for ``env``."""
_IN_ZONE: Final = "TIME | tz ZONE | date LAYOUT"
_INSTEAD: Final = {"dateInZone": _IN_ZONE, "date_in_zone": _IN_ZONE}
"""Templates of bridges such as prometheus-webhook-dingtalk call these functions, which have no namesake here."""


def brief(error: TemplateError) -> str:
    """Return an error cut to the length of a log line, because it may quote all the data."""
    text = str(error)
    if len(text) <= _ERROR_CHARS_MAX:
        return text
    return f"{text[:_ERROR_CHARS_MAX]} ..."


def discreet(error: TemplateError) -> str:
    """Return the error of a secret template without quoting the template."""
    if error.column is not None and not error.source_name:
        return f"the template cannot be rendered (line {error.line}, column {error.column})"
    return "the template cannot be rendered"


class Renderer:
    """Renders texts. A long rendering pauses, and others may run meanwhile. It is not thread-safe."""

    def __init__(
        self,
        sources: Sequence[tuple[str, str]],
        now: Callable[[], gotime.GoTime],
        built_in: Sequence[tuple[str, str]] = (),
    ) -> None:
        """Parse definitions from pairs of a file's name and its text, in order. Raises TemplateError.

        The ``built_in`` ones come first. If there are no others, they are parsed when the first text is rendered.
        """
        self.now = now
        self.turns: MessageTurns | None = None
        """Large messages take their turn and their memory here."""
        self.fixed: dict[str, str] = {"": ""}
        """This caches the output of texts that do not depend on the data, as many default ones do not."""
        self._sources = (*built_in, *sources)
        self._current = _Current(now)
        if sources:
            self._templates  # noqa: B018 - compiles them, so that errors show now

    @cached_property
    def _templates(self) -> templates.Templates:
        current = self._current
        parsed = templates.Templates.of(self._sources, _functions(current), current.meter)
        parsed.fixed = self.fixed
        return parsed

    @property
    def clock_reads(self) -> int:
        """This grows whenever the output of a template depends on the time."""
        return self._current.clock_reads

    @cached_property
    def digest(self) -> str:
        """A hash of the names and the content of the user's files; empty if there are none."""
        user_sources = [source for source in self._sources if source[0]]
        if not user_sources:
            return ""
        return hashlib.sha256(ascii(user_sources).encode()).hexdigest()[:_DIGEST_CHARS]

    def text(self, text: str, data: Data, stop_at: int = UNSTOPPED) -> str:
        """Render a text. Raises TemplateError.

        With ``stop_at``, the rendering of a longer text is stopped, and its first ``stop_at + 1`` characters returned.
        """
        if (fixed := self.fixed.get(text)) is not None:
            return fixed
        if TEMPLATE_MARK not in text:
            return text
        return self._render(self._templates.text, text, data, stop_at)

    def html(self, text: str, data: Data, stop_at: int = UNSTOPPED) -> str:
        """Render HTML: what comes from data is escaped for the context in which it stands. Raises TemplateError."""
        return "" if not text else self._render(self._templates.html, text, data, stop_at)

    def sole_action(self, text: str) -> str:
        """Return the pipeline that is all that a text prints, such as ``.Alerts | toJson``, or else ""."""
        try:
            return self._templates.sole_action(text) if TEMPLATE_MARK in text else ""
        except TemplateError:
            return ""  # Its rendering reports the error.

    def definitions_for(self, text: str) -> dict[str, str]:
        """Return the user's templates that a text calls, by name and without comments. Any thread may ask."""
        try:
            trees = self._templates.reached(text) if self.digest else {}
        except TemplateError:
            return {}  # Its rendering reports the error.
        return {name: str(tree.root) for name, tree in trees.items() if tree.parse_name}

    def problem(self, text: str, *, is_html: bool = False) -> str | None:
        """Return why a text can never be rendered: it is malformed, or uses an unknown template or field."""
        if TEMPLATE_MARK not in text:
            return None
        if parse_problem := problem(text):
            return parse_problem
        if names := sorted(set(self._templates.missing(text))):
            return f"no template is named {', '.join(map(quoting.quote, names))}"
        try:
            if is_html:
                self._templates.check_html(text)
        except TemplateError as error:
            return brief(error)
        return self._templates.mistake(text)

    def route_labels(self, data: Data) -> tuple[dict[str, str], dict[str, TemplateError]]:
        """Render the labels of a route with the data. Return them, and the errors of those that failed."""
        meter = self._current.meter
        meter.scope = labels = _RouteLabels(data, self._templates.text)
        rendered: dict[str, str] = {}
        failed: dict[str, TemplateError] = {}
        try:
            for name in data.route_labels:
                try:
                    rendered[name] = labels.get(name)
                except TemplateError as error:
                    drop_frames(error)
                    failed[name] = error
        finally:
            meter.scope = None
        return rendered, failed

    def _render(self, run: Callable[[str, Data, int], str], text: str, data: Data, stop_at: int) -> str:
        meter = self._current.meter
        meter.scope = data, run
        try:
            return run(text, data, stop_at)
        finally:
            meter.scope = None


class _Current:
    """Implements the functions of templates that depend on the rendering under way.

    The templates refer to this and not to their renderer. It refers to them only during a rendering, so that no cycle
    keeps them when a reload has replaced them.
    """

    def __init__(self, now: Callable[[], gotime.GoTime]) -> None:
        self._now = now
        self.clock_reads = 0
        self.meter = Meter()
        """Its ``scope`` has the route labels of the rendering under way, or the arguments from which to make them."""

    def now(self) -> gotime.GoTime:
        self.meter.vary()
        self.clock_reads += 1
        return self._now()

    def has_begun(self, time: gotime.GoTime) -> bool:
        """Implement ``__begun`` of the default mail. Unlike the result of ``since``, a yes holds for a retry too."""
        if time.ns < self._now().ns + _AHEAD_NS:
            return True
        self.now()  # A no may change, so it counts as a reading of the clock.
        return False

    def route_label(self, name: str) -> str:
        """Implement ``routeLabels``. Few templates call it, so the labels are prepared only here."""
        meter = self.meter
        meter.vary()
        if meter.scope is None:
            return ""
        if isinstance(meter.scope, tuple):
            meter.scope = _RouteLabels(*meter.scope)
        labels: _RouteLabels = meter.scope
        try:
            return labels.get(name)
        except TemplateError as error:
            raise values.FunctionError(str(error)) from None


def problem(text: str) -> str | None:
    """Return why a text of the configuration cannot be parsed, without quotations that may be secret, or None."""
    try:
        check("", text)
    except TemplateError as error:
        where = ""
        if error.line is not None and "\n" in text:
            where = f" (line {error.line} of the text)"
        shown = re.sub(
            _QUOTED,
            lambda part: _harmless(part["harmless"] or "", text) or "…",
            error.reason,
            flags=re.VERBOSE,
        )
        shown = shown.replace("unexpected EOF", "{{end}} is missing").replace(
            "started at :", "started in line "
        )
        # A suggestion would give away a name that was hidden.
        suggestion = ""
        if quoting.quote(error.unknown_function) in shown:
            suggestion = near_function(error)
        return f"the template cannot be parsed: {shown}{suggestion}{where}"
    return None


def _harmless(part: str, text: str) -> str:
    """Return a quotation if it is safe to show: not if the braces may be accidental, or a quote begins the word."""
    is_safe = "}}" in text and part[:-1] not in text
    return part if is_safe else ""


def near_function(error: TemplateError) -> str:
    """Return ``, did you mean "toUpper"?`` for an error about an unknown function, if another does its job."""
    unknown = error.unknown_function
    if not unknown:
        return ""
    if unknown in _INSTEAD:
        return f", write {_INSTEAD[unknown]}"
    spellings = {
        name.lower(): name for name in (*builtin.BUILTINS, *_functions(_Current(lambda: gotime.ZERO)))
    }
    near = difflib.get_close_matches(unknown.lower(), spellings, n=1, cutoff=_NEAR)
    return f', did you mean "{spellings[near[0]]}"?' if near else ""


def check(name: str, text: str) -> None:
    """Raise TemplateError if the text of a file cannot be parsed."""
    templates.Templates.of([(name, text)], _functions(_Current(lambda: gotime.ZERO)))


def _functions(current: _Current) -> dict[str, values.Function]:
    """Return the functions that templates may call besides the built-in ones of the language."""
    own = (
        values.Function("routeLabels", (values.STRING,), values.STRING, current.route_label),
        values.Function("__begun", (gotime.TIME,), values.BOOL, current.has_begun),
    )
    return {**functions.FUNCTIONS, **functions.timed(current.now), **{each.name: each for each in own}}


class _RouteLabels:
    """The labels of a route during one rendering: each is rendered once, when it is asked for."""

    def __init__(self, data: Data, run: Callable[[str, Data], str]) -> None:
        self._data = data
        self._run = run
        self._done: dict[str, str] = {}
        self._in_progress: list[str] = []
        """These labels are being rendered, each on behalf of the one before it."""

    def get(self, name: str) -> str:
        """Return a rendered label. Raises TemplateError, also for labels that refer to each other."""
        text: str = self._data.route_labels.get(name, "")
        if self._data.route_labels_rendered or TEMPLATE_MARK not in text:
            return text
        if name not in self._done:
            if name in self._in_progress:
                raise TemplateError(f"route label cycle detected: {' -> '.join([*self._in_progress, name])}")
            if len(self._in_progress) >= NESTED_MAX:
                raise TemplateError(f"more than {NESTED_MAX} route labels that need one another")
            self._in_progress.append(name)
            try:
                self._done[name] = self._run(text, self._data)
            finally:
                self._in_progress.pop()
        return self._done[name]
