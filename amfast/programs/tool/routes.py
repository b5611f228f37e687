"""Draws routing trees as amtool does."""

from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from amfast.config.load import load, loads
from amfast.dispatch.route import Route, build_routes
from amfast.matching.matcher import format_matchers
from amfast.model.errors import AmfastError
from amfast.model.labels import Labels
from amfast.programs.tool.call import Call
from amfast.programs.tool.formats import expected, lines

_BELOW: Final = "│   "
"""The indentation below a node that has further siblings."""


class DrawnRoute(NamedTuple):
    """What is drawn of a route."""

    text: str
    children: Sequence[DrawnRoute]


def root(config_file: str, call: Call, *, expand_env: bool = False) -> Route:
    """The routing tree of a file, or else of the node. Raises AmfastError."""
    mode = call.words.mode
    if config_file:
        if call.common.alertmanager_url:
            call.warn("Warning: --config.file flag overrides the --alertmanager.url.\n")
        return build_routes(load(config_file, mode, _template_problem, expand_env=expand_env).route)
    if not call.common.alertmanager_url:
        raise AmfastError("You have to specify one of --config.file or --alertmanager.url flags.")
    status = call.api.status
    with expected():
        text = status["config"]["original"]
    return build_routes(loads(text, call.common.alertmanager_url, mode, _template_problem).route)


def _template_problem(text: str) -> str | None:
    from amfast.template.rendering import problem  # noqa: PLC0415 - slow to load, and few files need it

    return problem(text)


def tree(route: Route) -> str:
    """All routes, with their receivers."""
    return _drawn(_all(route))


def matching_tree(route: Route, labels: Labels) -> str:
    """The routes that an alert passes, with the receivers that it reaches."""
    return _drawn(_matching(route, labels))


def _all(route: Route) -> DrawnRoute:
    goes_on = "  continue: true" if route.goes_on else ""
    text = f"{_name(route)}{goes_on}  receiver: {route.options.receiver}"
    return DrawnRoute(text, [_all(child) for child in route.children])


def _matching(route: Route, labels: Labels) -> DrawnRoute:
    children = []
    for child in route.children:
        if all(matcher.matches_labels(labels) for matcher in child.matchers):
            children.append(_matching(child, labels))
            if not child.goes_on:
                break
    receiver = "" if children else f"  receiver: {route.options.receiver}"
    return DrawnRoute(_name(route) + receiver, children)


def _name(route: Route) -> str:
    return format_matchers(route.matchers) if route.matchers else "default-route"


def _drawn(node: DrawnRoute) -> str:
    return lines((".", *_lines([node], "")))


def _lines(nodes: Sequence[DrawnRoute], margin: str) -> Iterator[str]:
    for node in nodes:
        is_last = node is nodes[-1]
        branch = "└──" if is_last else "├──"
        indent = "    " if is_last else _BELOW
        yield f"{margin}{branch} {node.text}"
        yield from _lines(node.children, margin + indent)
