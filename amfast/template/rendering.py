"""Renders texts with the templates of one configuration, and the labels of routes."""

from __future__ import annotations

import asyncio
import difflib
import re
from collections.abc import Callable, Sequence
from concurrent.futures import Executor, ThreadPoolExecutor
from functools import cached_property
from typing import Final, TypeVar

from amfast.config.template_marks import TEMPLATE_MARK
from amfast.template import builtin, functions, gotime, quoting, templates, values
from amfast.template import data as seen
from amfast.template.errors import TemplateError

T = TypeVar("T")

NESTED_MAX: Final = 16
"""Route labels that may ask for one another in a chain."""


_ERROR_CHARS_MAX: Final = 1000
_PLACE: Final = re.compile(r"template: :(\d+):(?:(\d+):)?")
_UNKNOWN: Final = re.compile(r'function "(\w+)" not defined')
_QUOTED: Final = r"""
    (?P<harmless>
        (?<=function\ )"\w{1,30}" | (?<=variable\ )"\$\w{0,30}" | (?<=unexpected\ )"[^\w\\"]{1,2}" |
        <[a-z]+> | U\+\w+(?:\ '.')?
    ) |
    "(?:\\.|[^"\\])*" | `[^`]*` | '[^']*'
    """
"""Parts of a template in an error of the parser: names, keywords and single characters, and what may be secret."""
_NEAR: Final = 0.7
"""How like each other two names of functions must be; ``env`` is not ``len``."""


def brief(error: TemplateError) -> str:
    """The text of an error for a line of the log: it may quote all the data there is."""
    text = str(error)
    return text if len(text) <= _ERROR_CHARS_MAX else f"{text[:_ERROR_CHARS_MAX]} ..."


def discreet(error: TemplateError) -> str:
    """The error of a secret template, without quoting it."""
    place = _PLACE.match(str(error))
    at = f" (line {place[1]}, column {place[2]})" if place and place[2] else ""
    return f"the template cannot be rendered{at}"


class Renderer:
    """Renders texts. It is not for several threads."""

    def __init__(
        self,
        sources: Sequence[tuple[str, str]],
        now: Callable[[], gotime.Time],
        built_in: Sequence[tuple[str, str]] = (),
    ) -> None:
        """Take definitions from pairs of a file's name and its text, in order. Raises TemplateError.

        Those that are ``built_in`` come first; where there are no others, they are read with the first template.
        """
        self.now = now
        self.fixed: dict[str, str] = {"": ""}
        """What texts say that need not be rendered again, as many of the default ones."""
        self._sources = (*built_in, *sources)
        self._labels: _RouteLabels | None = None
        self._rendering: tuple[Callable[[str, seen.Data], str], seen.Data] | None = None
        self._thread: Executor | None = None
        self._copy: Renderer | None = None
        """What works in that thread."""
        if sources:
            self._templates  # noqa: B018 - compiles them, so that errors show now

    @cached_property
    def _templates(self) -> templates.Templates:
        found = templates.Templates.of(self._sources, _functions(self._now, self._route_label))
        found.fixed = self.fixed
        return found

    async def aside(self, work: Callable[[Renderer], T]) -> T:
        """Do long work with a copy of this in a thread, while other things go on. One work waits for the other."""
        if self._thread is None:
            self._thread = ThreadPoolExecutor(1, "templates")
        return await asyncio.get_running_loop().run_in_executor(self._thread, self._with_copy, work)

    def _with_copy(self, work: Callable[[Renderer], T]) -> T:
        if self._copy is None:
            self._copy = Renderer(self._sources, self.now)
        return work(self._copy)

    def text(self, text: str, data: seen.Data) -> str:
        """Render a text. Raises TemplateError."""
        if (fixed := self.fixed.get(text)) is not None:
            return fixed
        return self._render(self._templates.text, text, data) if TEMPLATE_MARK in text else text

    def html(self, text: str, data: seen.Data) -> str:
        """Render HTML: what comes from data is escaped for the place where it stands. Raises TemplateError."""
        return "" if not text else self._render(self._templates.html, text, data)

    def problem(self, text: str) -> str | None:
        """Why a text of the configuration can never be rendered: it is no template, or runs one that is not there."""
        if TEMPLATE_MARK not in text:
            return None
        if found := problem(text):
            return found
        names = sorted(set(self._templates.missing(text)))
        return f"no template is named {', '.join(map(quoting.quote, names))}" if names else None

    def route_labels(self, data: seen.Data) -> tuple[dict[str, str], dict[str, TemplateError]]:
        """The labels of a route, each a text over the same data, and those that failed."""
        self._labels = labels = _RouteLabels(data, self._templates.text)
        rendered: dict[str, str] = {}
        failed: dict[str, TemplateError] = {}
        for name in data.route_labels:
            try:
                rendered[name] = labels.get(name)
            except TemplateError as error:
                failed[name] = error
        self._labels = None
        return rendered, failed

    def _render(self, run: Callable[[str, seen.Data], str], text: str, data: seen.Data) -> str:
        self._rendering = run, data
        try:
            return run(text, data)
        finally:
            self._rendering = self._labels = None

    def _now(self) -> gotime.Time:
        self._templates.vary()
        return self.now()

    def _route_label(self, name: str) -> str:
        """What ``routeLabels`` gives. Few templates ask for it: that there are any is found out here."""
        self._templates.vary()
        if self._labels is None:
            if self._rendering is None:
                return ""
            run, data = self._rendering
            self._labels = _RouteLabels(data, run)
        try:
            return self._labels.get(name)
        except TemplateError as error:
            raise values.FunctionError(str(error)) from None


def problem(text: str) -> str | None:
    """Why a text of the configuration is no template, without what the reason quotes that may be secret."""
    try:
        check("", text)
    except TemplateError as error:
        line, _, reason = str(error).removeprefix("template: :").partition(": ")
        where = f" (line {line} of the text)" if "\n" in text else ""
        shown = re.sub(
            _QUOTED, lambda part: _harmless(part["harmless"] or "", text) or "…", reason, flags=re.VERBOSE
        )
        shown = shown.replace("unexpected EOF", "{{end}} is missing").replace(
            "started at :", "started in line "
        )
        return f"the template cannot be parsed: {shown}{near_function(shown)}{where}"
    return None


def _harmless(part: str, text: str) -> str:
    """What can be shown of a text: nothing where braces may be there by chance, and no word that a quote begins."""
    return part if "}}" in text and part[:-1] not in text else ""


def near_function(reason: str) -> str:
    """``, did you mean "toUpper"?`` for an error about an unknown function, if one has nearly its name."""
    unknown = _UNKNOWN.search(reason)
    if unknown is None:
        return ""
    known = {name.lower(): name for name in (*builtin.BUILTINS, *_functions(lambda: gotime.ZERO, str))}
    near = difflib.get_close_matches(unknown[1].lower(), known, n=1, cutoff=_NEAR)
    return f', did you mean "{known[near[0]]}"?' if near else ""


def check(name: str, text: str) -> None:
    """Raise TemplateError if the text of a file cannot be parsed."""
    templates.Templates.of([(name, text)], _functions(lambda: gotime.ZERO, str))


def _functions(
    now: Callable[[], gotime.Time], route_label: Callable[[str], str]
) -> dict[str, values.Function]:
    """What templates may call beside the functions of the language."""
    route_labels = values.Function("routeLabels", (values.STRING,), values.STRING, route_label)
    return {**functions.FUNCTIONS, **functions.timed(now), route_labels.name: route_labels}


class _RouteLabels:
    """The labels of a route during one rendering: each is rendered once, when it is asked for."""

    def __init__(self, data: seen.Data, run: Callable[[str, seen.Data], str]) -> None:
        self._data = data
        self._run = run
        self._done: dict[str, str] = {}
        self._asked: list[str] = []
        """Labels that are being rendered, each for the one before it."""

    def get(self, name: str) -> str:
        """Raises TemplateError, also for labels that need each other."""
        text: str = self._data.route_labels.get(name, "")
        if self._data.route_labels_rendered or TEMPLATE_MARK not in text:
            return text
        if name not in self._done:
            if name in self._asked:
                raise TemplateError(f"route label cycle detected: {' -> '.join([*self._asked, name])}")
            if len(self._asked) >= NESTED_MAX:
                raise TemplateError(f"more than {NESTED_MAX} route labels that need one another")
            self._asked.append(name)
            try:
                self._done[name] = self._run(text, self._data)
            finally:
                self._asked.pop()
        return self._done[name]
