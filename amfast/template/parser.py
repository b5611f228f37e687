"""Parses the text of a template into trees (Go's text/template, parse/parse.go)."""

from collections.abc import Container
from typing import Final, NoReturn

from msgspec import Struct, field

from amfast.template import nodes
from amfast.template.errors import parse_error
from amfast.template.lexer import Token, TokenKind, tokens
from amfast.template.nodes import ListNode, Node, PipeNode, Tree
from amfast.template.numbers import character, number
from amfast.template.quoting import quote, unquote

SOURCE_MAX: Final = 1_000_000
"""One source may have this many characters."""
NODES_MAX: Final = 20_000
"""One source may have this many nodes. A node is one token or more."""
PARENTHESES_MAX: Final = 50
"""Pipelines in parentheses may nest this deeply."""
NESTING_MAX: Final = 50
"""Control structures may nest this deeply."""
RANGES_MAX: Final = 15
"""Loops may nest this deeply in one definition."""
CHAIN_MAX: Final = 100
"""One ``if`` may have this many branches."""

_OPERANDS: Final = frozenset(
    {
        TokenKind.BOOL, TokenKind.CHARACTER, TokenKind.COMPLEX, TokenKind.DOT, TokenKind.FIELD,
        TokenKind.IDENTIFIER, TokenKind.NUMBER, TokenKind.NIL, TokenKind.RAW_STRING, TokenKind.STRING,
        TokenKind.VARIABLE, TokenKind.LEFT_PAREN,
    }
)  # fmt: skip
_SPACES: Final = " \t\n\v\f\r\x85\xa0\u1680\u2028\u2029\u202f\u205f\u3000" + "".join(
    map(chr, range(0x2000, 0x200B))
)
_CONTROLS: Final = {
    TokenKind.IF: nodes.IfNode,
    TokenKind.WITH: nodes.WithNode,
    TokenKind.RANGE: nodes.RangeNode,
}


def parse(name: str, text: str, functions: Container[str]) -> dict[str, Tree]:
    """Return the templates of a source by name: those that it defines, and last the source itself as ``name``.

    Only ``functions`` may be called. Raises TemplateError.
    """
    if len(text) > SOURCE_MAX:
        raise parse_error(name, f"longer than {SOURCE_MAX} characters")
    try:
        return _TemplateParser(name, text, functions).run()
    except RecursionError:
        raise parse_error(name, "nested too deeply") from None


def is_empty(listing: ListNode) -> bool:
    """Return whether a template has nothing but white space. Such a template does not replace another one."""
    return all(isinstance(node, nodes.TextNode) and not node.text.strip(_SPACES) for node in listing.nodes)


class _Scope(Struct):
    """The state of the parser inside one definition."""

    variables: list[str] = field(default_factory=lambda: ["$"])
    ranges: int = 0
    parentheses: int = 0
    action_line: int = 0


class _TemplateParser:
    def __init__(self, name: str, text: str, functions: Container[str]) -> None:
        self._name = name
        self._source = text
        self._functions = functions
        self._tokens = tokens(text)
        self._seen: list[Token] = []
        """This has the consumed tokens, which may be put back, and then those that were only peeked at."""
        self._at = 0
        """This is the index of the next token in ``_seen``."""
        self._scope = _Scope()
        self._trees: dict[str, Tree] = {}
        self._depth = 0
        self._nodes = 0

    def run(self) -> dict[str, Tree]:
        root = ListNode()
        while True:
            token = self._peek()
            if token.kind is TokenKind.EOF:
                break
            if token.kind is TokenKind.LEFT:
                self._next()
                if self._next_non_space().kind is TokenKind.DEFINE:
                    self._definition()
                    continue
                self._back_to(token)
            node = self._text_or_action()
            if isinstance(node, Token):
                self._fail(f"unexpected {_shown(node)}")
            root.nodes.append(node)
        self._add(self._name, root)
        return self._trees

    # Tokens.

    def _peek(self) -> Token:
        if self._at == len(self._seen):
            last = self._seen[-1] if self._seen else None
            self._seen.append(next(self._tokens, last) or Token(TokenKind.EOF, 0, "", 1))
        return self._seen[self._at]

    def _next(self) -> Token:
        token = self._peek()
        self._at += 1
        return token

    def _peek_non_space(self) -> Token:
        """Skip spaces, and return the next token without consuming it."""
        token = self._next_non_space()
        self._at -= 1
        return token

    def _next_non_space(self) -> Token:
        token = self._next()
        while token.kind is TokenKind.SPACE:
            token = self._next()
        return token

    def _back_to(self, token: Token) -> None:
        while self._seen[self._at - 1] is not token:
            self._at -= 1
        self._at -= 1

    def _expect(self, context: str, *kinds: TokenKind) -> Token:
        token = self._next_non_space()
        if token.kind not in kinds:
            self._unexpected(token, context)
        return token

    # Errors.

    def _fail(self, message: str, unknown_function: str = "") -> NoReturn:
        line = self._seen[-1].line if self._seen else 0
        raise parse_error(self._name, message, line, unknown_function)

    def _unexpected(self, token: Token, context: str) -> NoReturn:
        if token.kind is not TokenKind.ERROR:
            self._fail(f"unexpected {token} in {context}")
        started = ""
        if self._scope.action_line not in (0, token.line):
            in_action = "" if token.text.endswith(" action") else " in action"
            started = f"{in_action} started at {self._name}:{self._scope.action_line}"
        self._fail(f"{token.text}{started}")

    def _unquoted(self, quoted: str) -> str:
        try:
            return unquote(quoted)
        except ValueError as error:
            self._fail(str(error))

    def _count(self) -> None:
        self._nodes += 1
        if self._nodes > NODES_MAX:
            self._fail(f"more than {NODES_MAX} words")

    # Definitions.

    def _add(self, name: str, root: ListNode) -> None:
        old = self._trees.get(name)
        if old is None or is_empty(old.root):
            self._trees[name] = Tree(name, self._name, self._source, root)
        elif not is_empty(root):
            self._fail(f"template: multiple definition of template {quote(name)}")

    def _definition(self) -> None:
        outer, self._scope = self._scope, _Scope()
        token = self._expect("define clause", TokenKind.STRING, TokenKind.RAW_STRING)
        name = self._unquoted(token.text)
        self._expect("define clause", TokenKind.RIGHT)
        self._body_of_definition(name, "define clause")
        self._scope = outer

    def _body_of_definition(self, name: str, context: str) -> None:
        body, end = self._list()
        if end.kind is not TokenKind.END:
            self._fail(f"unexpected {_shown(end)} in {context}")
        self._add(name, body)

    # Lists and actions.

    def _list(self) -> tuple[ListNode, Token]:
        """Parse nodes up to ``end`` or ``else``, and return them with that token."""
        body = ListNode()
        while self._peek_non_space().kind is not TokenKind.EOF:
            node = self._text_or_action()
            if isinstance(node, Token):
                return body, node
            body.nodes.append(node)
        return self._fail("unexpected EOF")

    def _text_or_action(self) -> Node | Token:
        """Parse one node, or return the token ``end`` or ``else`` that is there instead."""
        self._count()
        token = self._next_non_space()
        if token.kind is TokenKind.TEXT:
            return nodes.TextNode(token.position, token.text)
        if token.kind is not TokenKind.LEFT:
            self._unexpected(token, "input")
        self._scope.action_line = token.line
        node = self._action()
        self._scope.action_line = 0
        return node

    def _action(self) -> Node | Token:  # noqa: PLR0911 - a case for each kind of action
        token = self._next_non_space()
        if token.kind in _CONTROLS:
            return self._control(token.kind)
        match token.kind:
            case TokenKind.BLOCK:
                return self._block()
            case TokenKind.BREAK | TokenKind.CONTINUE:
                return self._jump(token)
            case TokenKind.ELSE:
                if self._peek_non_space().kind not in (TokenKind.IF, TokenKind.WITH):
                    self._expect("else", TokenKind.RIGHT)
                return token
            case TokenKind.END:
                self._expect("end", TokenKind.RIGHT)
                return token
            case TokenKind.TEMPLATE:
                return self._call()
        self._at -= 1
        return nodes.ActionNode(token.position, self._pipeline("command", TokenKind.RIGHT))

    def _jump(self, token: Token) -> Node:
        written = f"{{{{{token.text}}}}}"
        self._expect(written, TokenKind.RIGHT)
        if not self._scope.ranges:
            self._fail(f"{written} outside {{{{range}}}}")
        if token.kind is TokenKind.BREAK:
            return nodes.BreakNode(token.position)
        return nodes.ContinueNode(token.position)

    def _control(self, kind: TokenKind) -> Node:
        """Parse a control structure. Its ``else if`` branches become a tree in its ``else``."""
        outer_count = len(self._scope.variables)
        self._depth += 1
        if self._depth > NESTING_MAX:
            self._fail(f"more than {NESTING_MAX} controls in each other")
        branches = [self._branch(kind)]
        otherwise: ListNode | None = None
        while branches[-1][2].kind is TokenKind.ELSE:
            if kind is not TokenKind.RANGE and self._peek().kind is kind:
                self._next()
                branches.append(self._branch(kind))
                if len(branches) > CHAIN_MAX:
                    self._fail(f"more than {CHAIN_MAX} branches")
                continue
            otherwise, end = self._list()
            if end.kind is not TokenKind.END:
                self._fail(f"expected end; found {_shown(end)}")
            break
        self._depth -= 1
        del self._scope.variables[outer_count:]
        while True:
            pipe, body, _ = branches.pop()
            node = _CONTROLS[kind](pipe.position, pipe, body, otherwise)
            if not branches:
                return node
            otherwise = ListNode([node])

    def _branch(self, kind: TokenKind) -> tuple[PipeNode, ListNode, Token]:
        """Parse a condition and its body, and return them with the token that ends the body."""
        pipe = self._pipeline(kind.value, TokenKind.RIGHT)
        in_range = kind is TokenKind.RANGE
        self._scope.ranges += in_range
        if self._scope.ranges > RANGES_MAX:
            self._fail(f"more than {RANGES_MAX} ranges in each other")
        body, end = self._list()
        self._scope.ranges -= in_range
        return pipe, body, end

    def _block(self) -> Node:
        token = self._next_non_space()
        name = self._template_name(token, "block clause")
        pipe = self._pipeline("block clause", TokenKind.RIGHT)
        outer, self._scope = self._scope, _Scope()
        self._depth += 1
        if self._depth > NESTING_MAX:
            self._fail(f"more than {NESTING_MAX} controls in each other")
        self._body_of_definition(name, "block clause")
        self._depth -= 1
        self._scope = outer
        return nodes.CallNode(token.position, quote(name), name, pipe)

    def _call(self) -> Node:
        token = self._next_non_space()
        name = self._template_name(token, "template clause")
        pipe = None
        if self._next_non_space().kind is not TokenKind.RIGHT:
            self._at -= 1
            pipe = self._pipeline("template clause", TokenKind.RIGHT)
        return nodes.CallNode(token.position, quote(name), name, pipe)

    def _template_name(self, token: Token, context: str) -> str:
        if token.kind not in (TokenKind.STRING, TokenKind.RAW_STRING):
            self._unexpected(token, context)
        return self._unquoted(token.text)

    # Pipelines.

    def _pipeline(self, context: str, end: TokenKind) -> PipeNode:
        if end is TokenKind.RIGHT:
            del self._seen[: self._at]
            self._at = 0
        pipe = PipeNode(self._peek_non_space().position, False, [], [])
        self._declarations(pipe, context)
        while True:
            token = self._next_non_space()
            if token.kind is end:
                break
            if token.kind not in _OPERANDS:
                self._unexpected(token, context)
            self._at -= 1
            pipe.commands.append(self._command())
        if not pipe.commands:
            self._fail(f"missing value for {context}")
        for stage, command in enumerate(pipe.commands[1:], 2):
            if isinstance(
                command.arguments[0],
                nodes.BoolNode | nodes.DotNode | nodes.NilNode | nodes.NumberNode | nodes.StringNode,
            ):
                self._fail(f"non executable command in pipeline stage {stage}")
        return pipe

    def _declarations(self, pipe: PipeNode, context: str) -> None:
        while (token := self._peek_non_space()).kind is TokenKind.VARIABLE:
            self._next()
            following = self._peek_non_space()
            is_first_of_two = following.kind is TokenKind.CHAR and following.text == ","
            if following.kind not in (TokenKind.ASSIGN, TokenKind.DECLARE) and not is_first_of_two:
                self._back_to(token)
                return
            self._next()
            pipe.variables.append(nodes.VariableNode(token.position, [token.text]))
            self._scope.variables.append(token.text)
            if not is_first_of_two:
                pipe.assigns = following.kind is TokenKind.ASSIGN
                return
            if context != "range" or len(pipe.variables) > 1:
                self._fail(f"too many declarations in {context}")
            if self._peek_non_space().kind not in (
                TokenKind.VARIABLE,
                TokenKind.RIGHT,
                TokenKind.RIGHT_PAREN,
            ):
                self._fail("range can only initialize variables")

    def _command(self) -> nodes.CommandNode:
        command = nodes.CommandNode(self._peek_non_space().position, [])
        while True:
            self._peek_non_space()
            operand = self._operand()
            if operand is not None:
                command.arguments.append(operand)
            token = self._next()
            if token.kind is TokenKind.SPACE:
                continue
            if token.kind in (TokenKind.RIGHT, TokenKind.RIGHT_PAREN):
                self._at -= 1
            elif token.kind is not TokenKind.PIPE:
                self._unexpected(token, "operand")
            break
        if not command.arguments:
            self._fail("empty command")
        return command

    def _operand(self) -> Node | None:
        node = self._term()
        following = self._peek()
        if node is None or following.kind is not TokenKind.FIELD:
            return node
        names: list[str] = []
        while self._peek().kind is TokenKind.FIELD:
            self._count()
            names.append(self._next().text[1:])
        match node:
            case nodes.FieldNode(names=before):
                return nodes.FieldNode(following.position, before + names)
            case nodes.VariableNode(names=before):
                return nodes.VariableNode(following.position, before + names)
            case (
                nodes.BoolNode() | nodes.StringNode() | nodes.NumberNode() | nodes.NilNode() | nodes.DotNode()
            ):
                self._fail(f"unexpected . after term {quote(str(node))}")
        return nodes.ChainNode(following.position, node, names)

    def _term(self) -> Node | None:  # noqa: C901, PLR0911 - a case for each kind of token
        self._count()
        kind, position, text, _ = token = self._next_non_space()
        match kind:
            case TokenKind.IDENTIFIER:
                if text not in self._functions:
                    self._fail(f"function {quote(text)} not defined", unknown_function=text)
                return nodes.IdentifierNode(position, text)
            case TokenKind.DOT:
                return nodes.DotNode(position)
            case TokenKind.NIL:
                return nodes.NilNode(position)
            case TokenKind.VARIABLE:
                if text not in self._scope.variables:
                    self._fail(f"undefined variable {quote(text)}")
                return nodes.VariableNode(position, [text])
            case TokenKind.FIELD:
                return nodes.FieldNode(position, [text[1:]])
            case TokenKind.BOOL:
                return nodes.BoolNode(position, text == "true")
            case TokenKind.CHARACTER | TokenKind.COMPLEX | TokenKind.NUMBER:
                return self._constant(token)
            case TokenKind.LEFT_PAREN:
                return self._parenthesised()
            case TokenKind.STRING | TokenKind.RAW_STRING:
                return nodes.StringNode(position, text, self._unquoted(text))
        self._at -= 1
        return None

    def _constant(self, token: Token) -> Node:
        try:
            read = character if token.kind is TokenKind.CHARACTER else number
            return read(token.position, token.text)
        except ValueError as error:
            self._fail(str(error))

    def _parenthesised(self) -> Node:
        if self._scope.parentheses >= PARENTHESES_MAX:
            self._fail("max expression depth exceeded")
        self._scope.parentheses += 1
        pipe = self._pipeline("parenthesized pipeline", TokenKind.RIGHT_PAREN)
        self._scope.parentheses -= 1
        return pipe


def _shown(token: Token) -> str:
    return f"{{{{{token.text}}}}}"
