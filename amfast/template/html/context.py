"""The context of an action in HTML, CSS or a script (Go's html/template, context.go)."""

from copy import replace
from dataclasses import dataclass, field
from enum import Enum
from typing import Final

from msgspec import Struct


class HtmlState(Enum):
    """What kind of text is being read. The values are Go's names, which errors show."""

    TEXT = "stateText"
    TAG = "stateTag"
    ATTR_NAME = "stateAttrName"
    AFTER_NAME = "stateAfterName"
    BEFORE_VALUE = "stateBeforeValue"
    HTML_COMMENT = "stateHTMLCmt"
    RCDATA = "stateRCDATA"
    ATTR = "stateAttr"
    URL = "stateURL"
    SRCSET = "stateSrcset"
    META_CONTENT = "stateMetaContent"
    META_CONTENT_URL = "stateMetaContentURL"
    JS = "stateJS"
    JS_DOUBLE = "stateJSDqStr"
    JS_SINGLE = "stateJSSqStr"
    JS_LITERAL = "stateJSTmplLit"
    JS_REGEXP = "stateJSRegexp"
    JS_BLOCK_COMMENT = "stateJSBlockCmt"
    JS_LINE_COMMENT = "stateJSLineCmt"
    JS_HTML_OPEN_COMMENT = "stateJSHTMLOpenCmt"
    JS_HTML_CLOSE_COMMENT = "stateJSHTMLCloseCmt"
    CSS = "stateCSS"
    CSS_DOUBLE = "stateCSSDqStr"
    CSS_SINGLE = "stateCSSSqStr"
    CSS_DOUBLE_URL = "stateCSSDqURL"
    CSS_SINGLE_URL = "stateCSSSqURL"
    CSS_URL = "stateCSSURL"
    CSS_BLOCK_COMMENT = "stateCSSBlockCmt"
    CSS_LINE_COMMENT = "stateCSSLineCmt"
    ERROR = "stateError"
    """An error has occurred, and no transition leaves this state."""
    DEAD = "stateDead"
    """The text follows a ``break`` or ``continue``, and is never reached."""


class Delim(Enum):
    """What ends the value of the attribute."""

    NONE = "delimNone"
    DOUBLE = "delimDoubleQuote"
    SINGLE = "delimSingleQuote"
    SPACE = "delimSpaceOrTagEnd"


class UrlPart(Enum):
    """The part of a URL that is being read."""

    NONE = "urlPartNone"
    BEFORE_QUERY = "urlPartPreQuery"
    QUERY = "urlPartQueryOrFrag"
    UNKNOWN = "urlPartUnknown"
    """The part depends on which branch was taken."""


class Slash(Enum):
    """What a slash means in a script."""

    REGEXP = "jsCtxRegexp"
    DIVISION = "jsCtxDivOp"
    UNKNOWN = "jsCtxUnknown"
    """The meaning depends on which branch was taken."""


class Element(Enum):
    """Elements whose content or attributes are read in their own way."""

    NONE = "elementNone"
    SCRIPT = "elementScript"
    STYLE = "elementStyle"
    TEXTAREA = "elementTextarea"
    TITLE = "elementTitle"
    META = "elementMeta"


class Attr(Enum):
    """What the value of an attribute is."""

    NONE = "attrNone"
    SCRIPT = "attrScript"
    SCRIPT_TYPE = "attrScriptType"
    STYLE = "attrStyle"
    URL = "attrURL"
    SRCSET = "attrSrcset"
    META_CONTENT = "attrMetaContent"


COMMENTS: Final = frozenset(
    {
        HtmlState.HTML_COMMENT,
        HtmlState.JS_BLOCK_COMMENT,
        HtmlState.JS_LINE_COMMENT,
        HtmlState.JS_HTML_OPEN_COMMENT,
        HtmlState.JS_HTML_CLOSE_COMMENT,
        HtmlState.CSS_BLOCK_COMMENT,
        HtmlState.CSS_LINE_COMMENT,
    }
)
SCRIPT_LITERALS: Final = frozenset(
    {HtmlState.JS_DOUBLE, HtmlState.JS_SINGLE, HtmlState.JS_LITERAL, HtmlState.JS_REGEXP}
)
TAG_PARTS: Final = frozenset(
    {HtmlState.TAG, HtmlState.ATTR_NAME, HtmlState.AFTER_NAME, HtmlState.BEFORE_VALUE, HtmlState.ATTR}
)

VALUE_STATES: Final = {
    Attr.NONE: HtmlState.ATTR,
    Attr.SCRIPT: HtmlState.JS,
    Attr.SCRIPT_TYPE: HtmlState.ATTR,
    Attr.STYLE: HtmlState.CSS,
    Attr.URL: HtmlState.URL,
    Attr.SRCSET: HtmlState.SRCSET,
    Attr.META_CONTENT: HtmlState.META_CONTENT,
}
"""The value of each kind of attribute starts in this state."""


class EscapeProblem(Struct, frozen=True):
    """Why a template cannot be escaped, and where: a location (``name:line:column``) or a line, if known."""

    text: str
    location: str = ""
    line: int = 0

    def message(self, name: str) -> str:
        """Return Go's message for the problem, as an error of the template ``name``."""
        location = self.location
        if not location:
            location = f"{name}:{self.line}" if self.line else name
        if location:
            return f"html/template:{location}: {self.text}"
        return f"html/template: {self.text}"


@dataclass(frozen=True, slots=True)
class Context:
    """The state of the HTML parser at one position, which decides how a value is escaped there."""

    state: HtmlState = HtmlState.TEXT
    delim: Delim = Delim.NONE
    url: UrlPart = UrlPart.NONE
    slash: Slash = Slash.REGEXP
    braces: tuple[int, ...] = ()
    """For each ``${`` of a JavaScript template literal we are in, the braces open inside it."""
    attr: Attr = Attr.NONE
    element: Element = Element.NONE
    problem: EscapeProblem | None = None
    """In the state ERROR, this says what is wrong."""
    saw_literal: bool = field(default=False, compare=False)
    """This is true after a ``${``. It shows only in the names of derived templates."""

    def __str__(self) -> str:
        braces = " ".join(map(str, self.braces))
        parts = (self.state, self.delim, self.url, self.slash, self.attr, self.element)
        state, delim, url, slash, attr, element = (part.value for part in parts)
        return f"{{{state} {delim} {url} {slash} [{braces}] {attr} {element} <nil>}}"

    def derived(self, name: str) -> str:
        """Return the name of the template ``name`` when it is called in this context."""
        if self.state is HtmlState.TEXT:
            return name
        parts = [f"{name}$htmltemplate_{self.state.value}"]
        if self.delim is not Delim.NONE:
            parts.append(self.delim.value)
        if self.url is not UrlPart.NONE:
            parts.append(self.url.value)
        if self.slash is not Slash.REGEXP:
            parts.append(self.slash.value)
        if self.saw_literal:
            parts.append(f"jsBraceDepth([{' '.join(map(str, self.braces))}])")
        if self.attr is not Attr.NONE:
            parts.append(self.attr.value)
        if self.element is not Element.NONE:
            parts.append(self.element.value)
        return "_".join(parts)

    def nudged(self) -> Context:
        """Return the context of the next character, if it is neither space nor markup."""
        if self.state is HtmlState.TAG:
            return replace(self, state=HtmlState.ATTR_NAME)
        if self.state is HtmlState.BEFORE_VALUE:
            return replace(self, state=VALUE_STATES[self.attr], delim=Delim.SPACE, attr=Attr.NONE)
        if self.state is HtmlState.AFTER_NAME:
            return replace(self, state=HtmlState.ATTR_NAME, attr=Attr.NONE)
        return self


DEAD: Final = Context(HtmlState.DEAD)


def failed(text: str, location: str = "") -> Context:
    """Return the error context for something that cannot be escaped."""
    return Context(HtmlState.ERROR, problem=EscapeProblem(text, location))


def joined(first: Context, second: Context, keyword: str) -> Context:
    """Return the context after two branches, or an error if they would need different escaping afterwards."""
    for branch, sibling in ((first, second), (second, first)):
        if branch.state is HtmlState.ERROR or sibling.state is HtmlState.DEAD:
            return branch
    if first == second or replace(first, url=second.url) == second:
        return first if first == second else replace(first, url=UrlPart.UNKNOWN)
    if replace(first, slash=second.slash) == second:
        return replace(first, slash=Slash.UNKNOWN)
    nudged = first.nudged(), second.nudged()
    if nudged != (first, second):
        meeting = joined(*nudged, keyword)
        if meeting.state is not HtmlState.ERROR:
            return meeting
    return failed(f"{{{{{keyword}}}}} branches end in different contexts: {first}, {second}")
