"""Reads and escapes style sheets (Go's html/template, css.go)."""

import re
from copy import replace
from typing import Final

from amfast.template.content import CSS
from amfast.template.html import urls
from amfast.template.html.context import Context, HtmlState, failed
from amfast.template.html.printed import FAILSAFE, printed
from amfast.template.html.tags import SPACE, skip_space
from amfast.template.quoting import quote
from amfast.template.values import Value

_TOKEN: Final = re.compile(r"""["']|/[/*]|\(""")
_IN_IDENTIFIER: Final = r"[a-zA-Z0-9_-]|[^\x00-\x7f\ufffe\uffff]"
_URL_WORD: Final = re.compile(f"(?<!{_IN_IDENTIFIER})[uU][rR][lL]\\Z")
_URL_WORD_LENGTH: Final = 3
_QUOTED_URL_STATES: Final = {'"': HtmlState.CSS_DOUBLE_URL, "'": HtmlState.CSS_SINGLE_URL}
_TOKEN_STATES: Final = {
    '"': HtmlState.CSS_DOUBLE,
    "'": HtmlState.CSS_SINGLE,
    "//": HtmlState.CSS_LINE_COMMENT,
    "/*": HtmlState.CSS_BLOCK_COMMENT,
}
_STRING_ENDS: Final = {
    HtmlState.CSS_DOUBLE: re.compile(r'[\\"]'),
    HtmlState.CSS_DOUBLE_URL: re.compile(r'[\\"]'),
    HtmlState.CSS_SINGLE: re.compile(r"[\\']"),
    HtmlState.CSS_SINGLE_URL: re.compile(r"[\\']"),
    HtmlState.CSS_URL: re.compile(r"[\\\t\n\f\r )]"),
}
_LINE_END: Final = re.compile("[\n\f\r]")

_ESCAPE: Final = re.compile(
    r"\\(?:(0[0-9a-fA-F]{5}|10[0-9a-fA-F]{4}|[0-9a-fA-F]{1,5})(?:\r\n|[\t\n\f\r ])?|(.)|\Z)", re.DOTALL
)
_SURROGATES: Final = range(0xD800, 0xE000)

_SPECIAL: Final = re.compile("([\0\t\n\f\r\"&'()+/:;<>\\\\{}])(?=([0-9a-fA-F\t\n\f\r ]|\\Z)?)")
_UNSAFE_VALUE: Final = re.compile("""[\0"'()/;@\\[\\\\\\]`{}<>]|--""")
_NAME_CHAR: Final = re.compile("[a-zA-Z0-9_]+")
_PROGRAMS: Final = ("expression", "mozbinding")


def sheet(context: Context, source: str, start: int, end: int) -> tuple[Context, int]:
    """Read CSS up to and including the start of a string, a URL or a comment."""
    for match in _TOKEN.finditer(source, start, end):
        mark = match[0]
        if mark != "(":
            return replace(context, state=_TOKEN_STATES[mark]), match.end()
        if _is_after_url(source, start, match.start()):
            at = skip_space(source, match.end(), end)
            quoted = _QUOTED_URL_STATES.get(source[at : min(at + 1, end)])
            return replace(context, state=quoted or HtmlState.CSS_URL), at + (quoted is not None)
    return context, end


def _is_after_url(source: str, start: int, end: int) -> bool:
    """Return whether the last word of the span is ``url``."""
    while end > start and source[end - 1] in SPACE:
        end -= 1
    word = source[max(start, end - _URL_WORD_LENGTH - 1) : end]
    return _URL_WORD.search(word) is not None


def literal(context: Context, source: str, start: int, end: int) -> tuple[Context, int]:
    """Read a string or URL. Every string may be a URL, so the part of the URL is tracked."""
    seen = at = start
    while match := _STRING_ENDS[context.state].search(source, at, end):
        if match[0] != "\\":
            return replace(context, state=HtmlState.CSS), match.end()
        at = match.end() + 1
        if at > end:
            return failed(f"unfinished escape sequence in CSS string: {quote(source[start:end])}"), end
        # Go decodes up to the character after the backslash, even in the middle of an escape, and so do we.
        context = _after_url(context, source[seen:at])
        seen = match.start()
    return urls.after(context, source, at, end), end


def _after_url(context: Context, text: str) -> Context:
    text = decoded(text)
    return urls.after(context, text, 0, len(text))


def block_comment(context: Context, source: str, start: int, end: int) -> tuple[Context, int]:
    """Read a comment ``/* … */``."""
    closing = source.find("*/", start, end)
    if closing < 0:
        return context, end
    return replace(context, state=HtmlState.CSS), closing + 2


def line_comment(context: Context, source: str, start: int, end: int) -> tuple[Context, int]:
    """Read a comment ``// …``, which is in no standard but which browsers accept."""
    match = _LINE_END.search(source, start, end)
    if match is None:
        return context, end
    return replace(context, state=HtmlState.CSS), match.start()


def decoded(text: str) -> str:
    """Return ``text`` with its escapes replaced by what they mean."""
    return _ESCAPE.sub(_meaning, text) if "\\" in text else text


def _meaning(match: re.Match[str]) -> str:
    if match[1] is None:
        return match[2] or ""
    code = int(match[1], 16)
    return "\ufffd" if code in _SURROGATES else chr(code)


def escaped(*values: Value) -> str:
    """Escape a value for a CSS string."""
    return _SPECIAL.sub(_escape, printed(values)[0])


def _escape(match: re.Match[str]) -> str:
    if match[1] == "\\":
        return "\\\\"
    terminator = "" if match[2] is None else " "
    return f"\\{ord(match[1]):x}{terminator}"


def filtered(*values: Value) -> str:
    """Return the value of a property if it is a mere number, colour or name, and otherwise the failsafe word."""
    text, content = printed(values)
    if content is CSS:
        return text
    text = decoded(text)
    names = "".join(_NAME_CHAR.findall(text)).lower()
    if _UNSAFE_VALUE.search(text) or any(program in names for program in _PROGRAMS):
        return FAILSAFE
    return text
