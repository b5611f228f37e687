"""Splits a template into tokens (Go's text/template, parse/lex.go)."""

import re
from collections.abc import Iterator
from enum import Enum, auto
from typing import Final, NamedTuple

from amfast.template.quoting import bytes_of, is_printable, quote, valid


class TokenKind(Enum):
    """The kind of a token."""

    ERROR = auto()
    BOOL = auto()
    CHAR = auto()
    CHARACTER = auto()
    COMPLEX = auto()
    ASSIGN = auto()
    DECLARE = auto()
    EOF = auto()
    FIELD = auto()
    IDENTIFIER = auto()
    LEFT = auto()
    LEFT_PAREN = auto()
    NUMBER = auto()
    PIPE = auto()
    RAW_STRING = auto()
    RIGHT = auto()
    RIGHT_PAREN = auto()
    SPACE = auto()
    STRING = auto()
    TEXT = auto()
    VARIABLE = auto()
    BLOCK = "block"
    BREAK = "break"
    CONTINUE = "continue"
    DOT = "."
    DEFINE = "define"
    ELSE = "else"
    END = "end"
    IF = "if"
    NIL = "nil"
    RANGE = "range"
    TEMPLATE = "template"
    WITH = "with"


_KEYWORDS: Final = {
    kind.value: kind for kind in TokenKind if isinstance(kind.value, str) and kind is not TokenKind.DOT
}
_SHOWN_MAX: Final = 10


class Token(NamedTuple):
    """A token, with the offset in characters at which it starts, and its line."""

    kind: TokenKind
    position: int
    text: str
    line: int

    def __str__(self) -> str:
        """Return the token as errors name it."""
        if self.kind is TokenKind.EOF:
            return "EOF"
        if self.kind is TokenKind.ERROR:
            return self.text
        if isinstance(self.kind.value, str):
            return f"<{self.text}>"
        if len(bytes_of(self.text)) > _SHOWN_MAX:
            return f"{quote(self.text[:_SHOWN_MAX])}..."
        return quote(self.text)


LEFT: Final = "{{"
RIGHT: Final = "}}"
_SPACES: Final = " \t\r\n"
_TRIM_LEFT: Final = re.compile(r"-[ \t\r\n]")
_RIGHT: Final = re.compile(r"(?P<trim>[ \t\r\n]-)?\}\}")
_SPACE_RUN: Final = re.compile(r"[ \t\r\n]+")
_NAME: Final = re.compile(r"\w*")
_QUOTED: Final = {
    '"': (TokenKind.STRING, re.compile(r'"[^"\\\n]*(?:\\[^\n][^"\\\n]*)*"'), "unterminated quoted string"),
    "`": (TokenKind.RAW_STRING, re.compile(r"`[^`]*`"), "unterminated raw quoted string"),
    "'": (
        TokenKind.CHARACTER,
        re.compile(r"'[^'\\\n]*(?:\\[^\n][^'\\\n]*)*'"),
        "unterminated character constant",
    ),
}
_NUMBER: Final = re.compile(
    r"""[+-]?(?:
        0[xX][0-9a-fA-F_]*(?:\.[0-9a-fA-F_]*)?(?:[pP][+-]?[0-9_]*)? |
        0[oO][0-7_]*(?:\.[0-7_]*)? | 0[bB][01_]*(?:\.[01_]*)? |
        [0-9_]*(?:\.[0-9_]*)?(?:[eE][+-]?[0-9_]*)?
    )i?""",
    re.VERBOSE,
)
_SINGLE: Final = {
    "=": TokenKind.ASSIGN,
    "|": TokenKind.PIPE,
    "(": TokenKind.LEFT_PAREN,
    ")": TokenKind.RIGHT_PAREN,
}


class _LexError(Exception):
    """A malformed token. Its text becomes that of the error token, which starts where the malformed one did."""


def tokens(source: str) -> Iterator[Token]:
    """Yield the tokens of ``source``. The last one is EOF, or an ERROR whose text says what is wrong."""
    return _Lexer(source).run()


class _Lexer:
    def __init__(self, source: str) -> None:
        self._source = source
        self._position = 0
        """The position up to which the text has been read."""
        self._start = 0
        """The beginning of the token that is being read."""
        self._line = 1
        self._line_known_to = 0

    def run(self) -> Iterator[Token]:
        try:
            yield from self._texts()
        except _LexError as error:
            yield self._token(TokenKind.ERROR, self._start, str(error))

    def _token(self, kind: TokenKind, start: int, text: str) -> Token:
        self._line += self._source.count("\n", self._line_known_to, start)
        self._line_known_to = start
        return Token(kind, start, text, self._line)

    def _texts(self) -> Iterator[Token]:
        source = self._source
        while True:
            self._start = start = self._position
            end = source.find(LEFT, start)
            if end < 0:
                break
            self._position = end + len(LEFT)
            trims = _TRIM_LEFT.match(source, self._position) is not None
            text = source[start:end]
            if trims:
                text = text.rstrip(_SPACES)
            if text:
                yield self._token(TokenKind.TEXT, start, text)
            after = self._position + 2 * trims
            if source.startswith("/*", after):
                self._start = after
                self._comment(after)
                continue
            yield self._token(TokenKind.LEFT, end, LEFT)
            self._position = after
            yield from self._action()
        if start < len(source):
            yield self._token(TokenKind.TEXT, start, source[start:])
        yield self._token(TokenKind.EOF, len(source), "")

    def _comment(self, start: int) -> None:
        end = self._source.find("*/", start + 2)
        if end < 0:
            raise _LexError("unclosed comment")
        right = _RIGHT.match(self._source, end + 2)
        if right is None:
            raise _LexError("comment ends before closing delimiter")
        self._leave(right)

    def _leave(self, right: re.Match[str]) -> None:
        """Move past the end of an action, and past the spaces that it trims."""
        self._position = right.end()
        if right["trim"] and (spaces := _SPACE_RUN.match(self._source, self._position)):
            self._position = spaces.end()

    def _action(self) -> Iterator[Token]:
        """Yield the tokens of an action, up to and including the right delimiter."""
        depth = 0
        while True:
            self._start = self._position
            right = _RIGHT.match(self._source, self._position)
            if right is not None:
                if depth:
                    raise _LexError("unclosed left paren")
                yield self._token(TokenKind.RIGHT, right.end() - len(RIGHT), RIGHT)
                self._leave(right)
                return
            token = self._next()
            depth += (token.kind is TokenKind.LEFT_PAREN) - (token.kind is TokenKind.RIGHT_PAREN)
            if depth < 0:
                raise _LexError("unexpected right paren")
            yield token

    def _next(self) -> Token:  # noqa: C901, PLR0911 - a case for each kind of token
        source = self._source
        start = self._position
        char = source[start : start + 1]
        if not char:
            raise _LexError("unclosed action")
        spaces = _SPACE_RUN.match(source, start)
        if spaces is not None:
            # The last space may belong to the delimiter.
            return self._taken(
                TokenKind.SPACE, spaces.end() - (_RIGHT.match(source, spaces.end() - 1) is not None)
            )
        if char in _QUOTED:
            kind, pattern, error = _QUOTED[char]
            quoted = pattern.match(source, start)
            if quoted is None:
                raise _LexError(error)
            return self._taken(kind, quoted.end())
        if char in _SINGLE:
            return self._taken(_SINGLE[char], start + 1)
        if char == ":":
            if not source.startswith(":=", start):
                raise _LexError("expected :=")
            return self._taken(TokenKind.DECLARE, start + 2)
        if char == "$":
            return self._name(TokenKind.VARIABLE, start + 1)
        following = source[start + 1 : start + 2]
        if char == "." and following and following not in "0123456789":
            return self._name(TokenKind.FIELD, start + 1)
        if char in ".+-0123456789":
            return self._number()
        if _is_alphanumeric(char):
            return self._name(TokenKind.IDENTIFIER, start)
        if char.isascii() and char.isprintable():
            return self._taken(TokenKind.CHAR, start + 1)
        raise _LexError(f"unrecognized character in action: {_named(char)}")

    def _taken(self, kind: TokenKind, end: int) -> Token:
        start, self._position = self._position, end
        return self._token(kind, start, self._source[start:end])

    def _name(self, kind: TokenKind, start: int) -> Token:
        """Read a name that continues at ``start``. It may turn out to be a keyword, a boolean or the dot."""
        end = start
        match = _NAME.match(self._source, start)
        if match is not None:
            end = match.end()
            if not match[0].isascii():
                end = next((at for at in range(start, end) if not _is_alphanumeric(self._source[at])), end)
        if not self._ends(end):
            raise _LexError(f"bad character {_named(self._source[end])}")
        token = self._taken(kind, end)
        if kind is TokenKind.FIELD and token.text == ".":
            return token._replace(kind=TokenKind.DOT)
        if kind is TokenKind.IDENTIFIER:
            if token.text in ("true", "false"):
                return token._replace(kind=TokenKind.BOOL)
            return token._replace(kind=_KEYWORDS.get(token.text, kind))
        return token

    def _ends(self, position: int) -> bool:
        """Return whether the character at ``position`` may follow a name."""
        char = self._source[position : position + 1]
        return char in " \t\r\n.,|:()" or self._source.startswith(RIGHT, position)

    def _number(self) -> Token:
        end = self._number_end(self._position)
        if self._source[end : end + 1] in ("+", "-"):
            end = self._number_end(end)
            if self._source[end - 1] != "i":
                raise self._bad_number(end)
            return self._taken(TokenKind.COMPLEX, end)
        return self._taken(TokenKind.NUMBER, end)

    def _number_end(self, start: int) -> int:
        match = _NUMBER.match(self._source, start)
        end = match.end() if match is not None else start
        following = self._source[end : end + 1]
        if following and _is_alphanumeric(following):
            raise self._bad_number(end + 1)
        return end

    def _bad_number(self, end: int) -> _LexError:
        return _LexError(f"bad number syntax: {quote(self._source[self._start : end])}")


def _is_alphanumeric(char: str) -> bool:
    return char == "_" or char.isalpha() or char.isdecimal()


def _named(char: str) -> str:
    char = valid(char)
    if is_printable(char):
        return f"U+{ord(char):04X} '{char}'"
    return f"U+{ord(char):04X}"
