"""The templates of one configuration, and texts rendered with them."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import lru_cache
from typing import Final, NamedTuple, Self, TypeAlias

from amfast._ext.template.render_budget import Run

from . import html
from .access import type_of_all
from .builtin import BUILTINS
from .compiler import compiled
from .errors import TemplateError
from .meter import DEPTH_MAX, OUTPUT_MAX, Meter
from .nodes import Call, Dot, Text, Tree, called
from .parser import is_empty, parse
from .quoting import whole
from .values import Function, Value

_NOWHERE: Final = Dot(0)
_KEPT_MAX: Final = 2_000
"""Texts that are kept compiled; a configuration has fewer."""
_FIXED_DEPTH_MAX: Final = 3
"""The depth to which nested templates are searched for fixed text."""
_SOURCES_KEPT: Final = 4
"""Sources that are kept parsed for the next reload, the built-in ones among them; they take the longest as a rule."""


class _Definition(dict[type, Callable[..., None]]):
    """One template: what executes it, by the class of the dot. It is compiled for each when that comes first."""

    def __init__(self, tree: Tree, functions: Mapping[str, Function], meter: Meter) -> None:
        super().__init__()
        self.tree = tree
        self._functions = functions
        self._meter = meter
        self.mark: object = None
        """Which data it has spoken of last, as a call in another template."""
        self.said = ""

    def __missing__(self, dot: type) -> Callable[..., None]:
        dot_type = None if dot is type(None) else type_of_all(dot)
        self[dot] = function = compiled(self.tree, self._functions, self._meter, dot_type)
        return function


class _Prepared(NamedTuple):
    """What a text became."""

    main: _Definition
    definitions: Mapping[str, _Definition]
    """The templates that it can call."""
    fixed: str | None = None
    """What it always says, as many a default text that is there to be replaced."""
    is_apart: bool = False
    """Whether a name may mean another template here than in other texts."""


_Known: TypeAlias = dict[str, _Prepared]
"""Prepared templates by their text."""


class Templates:
    """The set of definitions that all texts of a configuration can use."""

    def __init__(self, functions: Mapping[str, Function]) -> None:
        self._functions = {**BUILTINS, **functions}
        self._meter = Meter()
        self._definitions: dict[str, _Definition] = {}
        self._calls_nameless = False
        """Whether a template runs the text that it is used in."""
        self.fixed: dict[str, str] = {}
        """What texts say that were rendered and always say the same."""
        self._texts: _Known = {}
        self._pages: _Known = {}

    @classmethod
    def of(cls, sources: Iterable[tuple[str, str]], functions: Mapping[str, Function]) -> Self:
        """The templates of sources (name and text, in order), which may call ``functions`` and those of Go.

        A later definition replaces an earlier one, but one of nothing but space replaces none. Raises TemplateError.
        """
        templates = cls(functions)
        for name, text in sources:
            templates._add(templates._definitions, _parsed(name, text, frozenset(templates._functions)))
        return templates

    def text(self, text: str, data: Value) -> str:
        """``text`` rendered with ``data`` as its dot. Raises TemplateError."""
        if not text:
            return ""
        found = self._texts.get(text)
        if found is None:
            found = _keep(self._texts, text, _direct(self._prepared(text)))
        if found.fixed is None:
            return self._rendered(found, data)
        if len(self.fixed) >= _KEPT_MAX:
            self.fixed.clear()
            self.fixed[""] = ""
        self.fixed[text] = found.fixed
        return found.fixed

    def vary(self) -> None:
        """Hear that the template that is rendered would say something else another time."""
        self._meter.varied += 1

    def missing(self, text: str) -> Iterator[str]:
        """Names of templates that the text runs, itself or through others, and that nobody has defined."""
        main, definitions, *_ = self._texts.get(text) or _keep(
            self._texts, text, _direct(self._prepared(text))
        )
        names, seen = list(called(main.tree.root)), set[str]()
        while names:
            name = names.pop()
            if name not in definitions:
                yield name
            elif name not in seen:
                seen.add(name)
                names.extend(called(definitions[name].tree.root))

    def html(self, text: str, data: Value) -> str:
        """``text``, which is HTML, rendered so that no value can be markup or code. Raises TemplateError."""
        if not text:
            return ""
        found = self._pages.get(text)
        if found is None:
            found = _keep(self._pages, text, self._escaped(text))
        return self._rendered(found, data)

    def _add(self, definitions: dict[str, _Definition], trees: Mapping[str, Tree]) -> None:
        for name, tree in trees.items():
            if name not in definitions or not is_empty(tree.root):
                definitions[name] = _Definition(tree, self._functions, self._meter)
                self._calls_nameless = self._calls_nameless or (bool(name) and "" in called(tree.root))

    def _prepared(self, text: str) -> _Prepared:
        trees = parse("", text, self._functions)
        main = _Definition(trees[""], self._functions, self._meter)
        definitions = self._definitions
        if len(trees) > 1 or not is_empty(trees[""].root):
            definitions = dict(definitions)
            self._add(definitions, trees)
        is_apart = len(trees) > 1 or self._calls_nameless
        return _Prepared(main, definitions, _fixed(main.tree, definitions), is_apart)

    def _escaped(self, text: str) -> _Prepared:
        main, definitions, *_ = self._prepared(text)
        trees = {"": main.tree} | {name: definition.tree for name, definition in definitions.items()}
        functions = {**self._functions, **html.ESCAPERS}
        pages = {
            name: _Definition(tree, functions, self._meter) for name, tree in html.escape(trees, "").items()
        }
        return _Prepared(pages[""], pages, is_apart=True)

    def _rendered(self, prepared: _Prepared, data: Value) -> str:
        mark = None if prepared.is_apart else getattr(data, "mark", None)
        main, run, meter = prepared.main, Run(prepared.definitions, data, mark), self._meter
        outer = meter.enter(run.output)
        try:
            main[type(data)](run, data)
            text = "".join(run.output)
            if meter.left < 0 or len(text) > OUTPUT_MAX:
                meter.look(main.tree, main.tree.root.nodes[0] if main.tree.root.nodes else _NOWHERE)
        except TemplateError as error:
            error.written = whole("".join(run.output))
            raise
        except RecursionError:
            raise TemplateError(f"template: exceeded maximum template depth ({DEPTH_MAX})") from None
        except MemoryError:
            raise TemplateError("template: the text takes too much memory") from None
        finally:
            meter.leave(outer)
        return whole(text)


@lru_cache(_SOURCES_KEPT)
def _parsed(name: str, text: str, functions: frozenset[str]) -> Mapping[str, Tree]:
    return parse(name, text, functions)


def _keep(known: _Known, text: str, prepared: _Prepared) -> _Prepared:
    if len(known) >= _KEPT_MAX:
        known.clear()
    known[text] = prepared
    return prepared


def _direct(prepared: _Prepared) -> _Prepared:
    """A text that is nothing but the call of a template, as most defaults are, is that template."""
    match prepared.main.tree.root.nodes:
        case [Call(name=name, pipe=pipe)] if name in prepared.definitions and str(pipe) == ".":
            return prepared._replace(main=prepared.definitions[name])
    return prepared


def _fixed(tree: Tree, definitions: Mapping[str, _Definition], depth: int = 0) -> str | None:
    """What a template says whatever the data are; None if that depends on them."""
    parts: list[str] = []
    for node in tree.root.nodes:
        part = node.text if isinstance(node, Text) else None
        if isinstance(node, Call) and depth < _FIXED_DEPTH_MAX and node.name in definitions:
            takes_dot = node.pipe is None or str(node.pipe) == "."
            part = _fixed(definitions[node.name].tree, definitions, depth + 1) if takes_dot else None
        if part is None:
            return None
        parts.append(part)
    return whole("".join(parts))
