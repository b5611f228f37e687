"""The templates of one configuration, and texts rendered with them."""

from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import lru_cache
from itertools import accumulate
from typing import Final, NamedTuple, Self

from amfast._ext.template.render_budget import RenderRun, length_from
from amfast.template import html
from amfast.template.access import type_of_all
from amfast.template.builtin import BUILTINS
from amfast.template.compiler import compiled
from amfast.template.errors import TemplateError
from amfast.template.fields import mistake
from amfast.template.meter import DEPTH_MAX, OUTPUT_MAX, UNSTOPPED, Meter
from amfast.template.nodes import ActionNode, CallNode, DotNode, TextNode, Tree, called
from amfast.template.parser import is_empty, parse
from amfast.template.quoting import whole
from amfast.template.values import Function, Value

_NOWHERE: Final = DotNode(0)
_CACHED_MAX: Final = 2_000
"""The cache holds this many compiled texts, which is more than a configuration has."""
_WRITTEN_MAX: Final = 1 << 20
"""An error keeps so much of the output before it, which is more than any service shows."""
_FIXED_DEPTH_MAX: Final = 3
"""The depth to which nested templates are searched for fixed text."""
_SOURCES_CACHED: Final = 4
"""This many sources stay parsed for the next reload. They include the built-in ones, which usually take longest."""


class _Definition(dict[type, Callable[..., None]]):
    """One template's compiled functions, by the class of the dot. Each is compiled on first use."""

    def __init__(self, tree: Tree, functions: Mapping[str, Function], meter: Meter) -> None:
        super().__init__()
        self.tree = tree
        self._functions = functions
        self._meter = meter
        self.mark: object = None
        """This is the mark of the data with which another template last called this one.

        ``cached_output`` is that call's output.
        """
        self.cached_output = ""

    def __missing__(self, dot: type) -> Callable[..., None]:
        dot_type = None if dot is type(None) else type_of_all(dot)
        self[dot] = function = compiled(self.tree, self._functions, self._meter, dot_type)
        return function


class _Prepared(NamedTuple):
    """A parsed text, ready to be rendered."""

    main: _Definition
    definitions: Mapping[str, _Definition]
    """The text can call these templates."""
    fixed: str | None = None
    """This is the output if it does not depend on the data, as with many default texts."""
    is_apart: bool = False
    """This is true if a name may mean another template here than in other texts."""
    sole_action: str = ""
    """This is the pipeline of a text that has nothing else but white space."""


type _Cache = dict[str, _Prepared]
"""Prepared templates by their text."""


class Templates:
    """The set of definitions that all texts of a configuration can use."""

    def __init__(self, functions: Mapping[str, Function], meter: Meter | None = None) -> None:
        self._functions = {**BUILTINS, **functions}
        self._meter = meter or Meter()
        self._definitions: dict[str, _Definition] = {}
        self._calls_nameless = False
        """This is true if a template calls the unnamed one, which is the text that uses it."""
        self.fixed: dict[str, str] = {}
        """This caches the output of rendered texts that do not depend on the data."""
        self._texts: _Cache = {}
        self._html_texts: _Cache = {}

    @classmethod
    def of(
        cls, sources: Iterable[tuple[str, str]], functions: Mapping[str, Function], meter: Meter | None = None
    ) -> Self:
        """Parse sources, which are pairs of name and text. They may call ``functions`` and those of Go.

        A later definition replaces an earlier one, unless it has nothing but white space. Raises TemplateError.
        """
        templates = cls(functions, meter)
        for name, text in sources:
            templates._add(templates._definitions, _parsed(name, text, frozenset(templates._functions)))
        return templates

    def text(self, text: str, data: Value, stop_at: int = UNSTOPPED) -> str:
        """Return ``text`` rendered with ``data`` as its dot. Raises TemplateError.

        With ``stop_at``, a text that has more characters is no error, and only one more is returned.
        """
        if not text:
            return ""
        prepared = self._texts.get(text) or self._kept(text)
        if prepared.fixed is None:
            return self._rendered(prepared, data, stop_at)
        if len(self.fixed) >= _CACHED_MAX:
            self.fixed.clear()
            self.fixed[""] = ""
        self.fixed[text] = prepared.fixed
        return prepared.fixed

    def sole_action(self, text: str) -> str:
        """Return the pipeline that is all that a text prints, such as ``.Alerts | toJson``, or else "".

        Raises TemplateError.
        """
        return (self._texts.get(text) or self._kept(text)).sole_action

    def missing(self, text: str) -> Iterator[str]:
        """Yield the names of undefined templates that the text calls, directly or through others."""
        main, definitions, *_ = self._texts.get(text) or self._kept(text)
        names = list(called(main.tree.root))
        seen = set[str]()
        while names:
            name = names.pop()
            if name not in definitions:
                yield name
            elif name not in seen:
                seen.add(name)
                names.extend(called(definitions[name].tree.root))

    def reached(self, text: str) -> dict[str, Tree]:
        """Return the templates that a text calls, directly or through others. Raises TemplateError.

        This touches no cache, so another thread may render meanwhile.
        """
        names = [name for tree in parse("", text, self._functions).values() for name in called(tree.root)]
        trees: dict[str, Tree] = {}
        while names:
            if (name := names.pop()) in self._definitions and name not in trees:
                trees[name] = self._definitions[name].tree
                names.extend(called(trees[name].root))
        return trees

    def mistake(self, text: str) -> str | None:
        """Return what the text asks of the data of a notification although it is never there, or None."""
        main, definitions, *_ = self._texts.get(text) or self._prepared(text)
        return mistake(main.tree, lambda name: definitions[name].tree if name in definitions else None)

    def check_html(self, text: str) -> None:
        """Raise TemplateError if the text cannot be escaped as HTML."""
        if text not in self._html_texts:
            _keep(self._html_texts, text, self._escaped(text))

    def html(self, text: str, data: Value, stop_at: int = UNSTOPPED) -> str:
        """Return ``text``, which is HTML, rendered so that no value can be markup or code. Raises TemplateError."""
        if not text:
            return ""
        prepared = self._html_texts.get(text)
        if prepared is None:
            prepared = _keep(self._html_texts, text, self._escaped(text))
        return self._rendered(prepared, data, stop_at)

    def _add(self, definitions: dict[str, _Definition], trees: Mapping[str, Tree]) -> None:
        for name, tree in trees.items():
            if name not in definitions or not is_empty(tree.root):
                definitions[name] = _Definition(tree, self._functions, self._meter)
                if name and not self._calls_nameless:
                    self._calls_nameless = "" in called(tree.root)

    def _kept(self, text: str) -> _Prepared:
        prepared = _direct(self._prepared(text))
        return _keep(self._texts, text, prepared._replace(sole_action=_sole_action(prepared.main.tree)))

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
        escaped = {
            name: _Definition(tree, functions, self._meter) for name, tree in html.escape(trees, "").items()
        }
        return _Prepared(escaped[""], escaped, is_apart=True)

    def _rendered(self, prepared: _Prepared, data: Value, stop_at: int) -> str:
        mark = None if prepared.is_apart else getattr(data, "mark", None)
        main = prepared.main
        run = RenderRun(prepared.definitions, data, mark)
        meter = self._meter
        output_max = getattr(data, "output_max", OUTPUT_MAX)
        outer = meter.enter(run.output, stop_at, output_max, getattr(data, "steps_max", 0))
        try:
            main[type(data)](run, data)
            if meter.until_check < 0 or length_from(run.output, 0) > meter.size_max:
                first_node = main.tree.root.nodes[0] if main.tree.root.nodes else _NOWHERE
                meter.check_limits(main.tree, first_node)
            text = "".join(run.output)
        except TemplateError as error:
            if error.overflow is not None and stop_at < output_max:
                # Dots stand for what a function has not given.
                return _beginning([*run.output, error.overflow], stop_at + 1).ljust(stop_at + 1, ".")
            error.written = _beginning(run.output, _WRITTEN_MAX)
            raise
        except RecursionError:
            raise TemplateError(f"template: exceeded maximum template depth ({DEPTH_MAX})") from None
        except MemoryError:
            raise TemplateError("template: the text takes too much memory") from None
        finally:
            meter.leave(outer)
        return text if text.isascii() else whole(text)


def _beginning(parts: list[str], length: int) -> str:
    """Return at most so many characters of the output, without joining all of it."""
    needed = 1 + sum(written < length for written in accumulate(map(len, parts)))
    return whole("".join(parts[:needed])[:length])


@lru_cache(_SOURCES_CACHED)
def _parsed(name: str, text: str, functions: frozenset[str]) -> Mapping[str, Tree]:
    return parse(name, text, functions)


def _keep(cache: _Cache, text: str, prepared: _Prepared) -> _Prepared:
    if len(cache) >= _CACHED_MAX:
        cache.clear()
    cache[text] = prepared
    return prepared


def _direct(prepared: _Prepared) -> _Prepared:
    """Skip the outer call of a text that only calls a template, as most default texts do."""
    match prepared.main.tree.root.nodes:
        case [CallNode(name=name, pipe=pipe)] if name in prepared.definitions and str(pipe) == ".":
            return prepared._replace(main=prepared.definitions[name])
    return prepared


def _sole_action(tree: Tree) -> str:
    match [node for node in tree.root.nodes if not isinstance(node, TextNode) or node.text.strip(" \n")]:
        case [ActionNode(pipe=pipe)]:
            return str(pipe)
    return ""


def _fixed(tree: Tree, definitions: Mapping[str, _Definition], depth: int = 0) -> str | None:
    """Return the output of a template if it does not depend on the data, and otherwise None."""
    parts: list[str] = []
    length = 0
    for node in tree.root.nodes:
        part = node.text if isinstance(node, TextNode) else None
        if isinstance(node, CallNode) and depth < _FIXED_DEPTH_MAX and node.name in definitions:
            takes_dot = node.pipe is None or str(node.pipe) == "."
            if takes_dot:
                part = _fixed(definitions[node.name].tree, definitions, depth + 1)
        if part is None or (length := length + len(part)) > OUTPUT_MAX:
            return None
        parts.append(part)
    return whole("".join(parts))
