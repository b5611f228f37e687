"""Adds to the pipeline of an action the escapers that its context needs.

After Go's html/template, escape.go (escapeAction, ensurePipelineContains).
"""

from copy import replace
from typing import Final

from amfast.template.html.context import COMMENTS, Context, Delim, HtmlState, Slash, UrlPart, failed
from amfast.template.nodes import ActionNode, CommandNode, IdentifierNode, Node, PipeNode
from amfast.template.quoting import quote

_PREFIX: Final = "_html_template_"
EVALUATE: Final = "_eval_args_"

_URL_STATES: Final = frozenset(
    {
        HtmlState.URL,
        HtmlState.CSS_DOUBLE,
        HtmlState.CSS_SINGLE,
        HtmlState.CSS_DOUBLE_URL,
        HtmlState.CSS_SINGLE_URL,
        HtmlState.CSS_URL,
    }
)
_CSS_STRINGS: Final = frozenset({HtmlState.CSS_DOUBLE, HtmlState.CSS_SINGLE})
_BY_STATE: Final = {
    HtmlState.TEXT: ("htmlescaper",),
    HtmlState.RCDATA: ("rcdataescaper",),
    HtmlState.ATTR: (),
    HtmlState.ATTR_NAME: ("htmlnamefilter",),
    HtmlState.SRCSET: ("srcsetescaper",),
    HtmlState.META_CONTENT: (),
    HtmlState.META_CONTENT_URL: ("urlfilter",),
    HtmlState.JS: ("jsvalescaper",),
    HtmlState.JS_DOUBLE: ("jsstrescaper",),
    HtmlState.JS_SINGLE: ("jsstrescaper",),
    HtmlState.JS_LITERAL: ("jstmpllitescaper",),
    HtmlState.JS_REGEXP: ("jsregexpescaper",),
    HtmlState.CSS: ("cssvaluefilter",),
} | dict.fromkeys(COMMENTS, ("commentescaper",))
_BY_DELIM: Final = {
    Delim.NONE: (),
    Delim.SPACE: ("nospaceescaper",),
    Delim.SINGLE: ("attrescaper",),
    Delim.DOUBLE: ("attrescaper",),
}

PREDEFINED: Final = frozenset({"html", "urlquery"})
"""A template may name these escapers itself, at the end of a pipeline."""
_EQUIVALENT: Final = {
    f"{_PREFIX}{name}": "html" for name in ("attrescaper", "htmlescaper", "rcdataescaper")
} | {f"{_PREFIX}{name}": "urlquery" for name in ("urlescaper", "urlnormalizer")}
_REDUNDANT: Final = frozenset(
    (f"{_PREFIX}{first}", f"{_PREFIX}{second}")
    for first, second in (
        ("commentescaper", "attrescaper"),
        ("commentescaper", "htmlescaper"),
        ("cssescaper", "attrescaper"),
        ("jsregexpescaper", "attrescaper"),
        ("jsstrescaper", "attrescaper"),
        ("jstmpllitescaper", "attrescaper"),
        ("urlescaper", "urlnormalizer"),
    )
)
"""In each of these pairs, the second escaper would not change the output of the first."""


def escapers(context: Context, action: ActionNode) -> tuple[Context, tuple[str, ...]]:
    """Return the context behind an action in ``context``, and the escapers that its value has to go through."""
    context = context.nudged()
    last = len(action.pipe.commands) - 1
    for number, command in enumerate(action.pipe.commands):
        name = _function(command)
        unquoted = context.state is HtmlState.ATTR and context.delim is Delim.SPACE and name == "html"
        if name in PREDEFINED and (number < last or unquoted):
            return failed(f"predefined escaper {quote(name)} disallowed in template"), ()
    if context.state is HtmlState.ERROR:
        return context, ()
    if context.state in _URL_STATES:
        if context.url is UrlPart.UNKNOWN:
            return failed(f"{action} appears in an ambiguous context within a URL"), ()
        names = _for_url(context)
    else:
        names = _BY_STATE[context.state]
    if context.state is HtmlState.JS:  # A slash after a value is a division.
        context = replace(context, slash=Slash.DIVISION)
    return context, tuple(_PREFIX + name for name in (*names, *_BY_DELIM[context.delim]))


def _for_url(context: Context) -> tuple[str, ...]:
    if context.url is UrlPart.QUERY:
        return ("urlescaper",)
    names = ("cssescaper",) if context.state in _CSS_STRINGS else ("urlnormalizer",)
    return ("urlfilter", *names) if context.url is UrlPart.NONE else names


def _function(command: CommandNode) -> str:
    """Return the name of the function that a command calls, or an empty text if it calls none by name."""
    first = command.arguments[0]
    return first.name if isinstance(first, IdentifierNode) else ""


def escaped(pipe: PipeNode, names: tuple[str, ...]) -> PipeNode:
    """Return ``pipe`` with escapers appended. A predefined escaper at its end replaces the equivalent one."""
    if not names:
        return pipe
    commands = list(pipe.commands)
    last_function = _function(commands[-1])
    if last_function in PREDEFINED:
        # {{html a b}} is rewritten as {{evaluated a b | html}}.
        if len(commands) == 1 and len(commands[0].arguments) > 1:
            commands = [_with_function(commands[0], EVALUATE), _call(last_function, pipe.position)]
        if any(_EQUIVALENT.get(name) == last_function for name in names):
            names = tuple(last_function if _EQUIVALENT.get(name) == last_function else name for name in names)
            commands.pop()
    present = {_EQUIVALENT.get(name, name) for name in map(_function, commands)}
    for name in names:
        before = _function(commands[-1]) if commands else ""
        if _EQUIVALENT.get(name, name) not in present and (before, name) not in _REDUNDANT:
            commands.append(_call(name, pipe.position))
    return replace(pipe, commands=commands)


def _call(name: str, position: int) -> CommandNode:
    return CommandNode(position, [IdentifierNode(position, name)])


def _with_function(command: CommandNode, name: str) -> CommandNode:
    arguments: list[Node] = [IdentifierNode(command.arguments[0].position, name), *command.arguments[1:]]
    return replace(command, arguments=arguments)
