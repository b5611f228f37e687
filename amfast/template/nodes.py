"""The tree of a parsed template (Go's text/template/parse). ``str(node)`` is Go's text of it, which errors quote.

Every node but a list has ``position``: its offset in characters into the template's text, from which errors compute
line and column. Parsed trees are cached and shared, so the HTML escaper rewrites copies of them.
"""

from collections.abc import Iterator

from msgspec import Struct, field


class Node(Struct):
    """The base class of all nodes."""

    position: int


class TextNode(Node):
    """Text outside actions, which is copied to the output."""

    text: str

    def __str__(self) -> str:
        return self.text


class ListNode(Struct):
    """The sequence of nodes between two keywords."""

    nodes: list[Node] = field(default_factory=list)

    def __str__(self) -> str:
        return "".join(map(str, self.nodes))


# Operands.


class DotNode(Node):
    """The operand ``.``."""

    def __str__(self) -> str:
        return "."


class NilNode(Node):
    """The operand ``nil``."""

    def __str__(self) -> str:
        return "nil"


class BoolNode(Node):
    """The operand ``true`` or ``false``."""

    value: bool

    def __str__(self) -> str:
        return "true" if self.value else "false"


class NumberNode(Node):
    """A number constant, with its value as each kind of number, or None for a kind that cannot hold it."""

    text: str
    int_value: int | None
    uint_value: int | None
    float_value: float | None
    complex_value: complex | None

    def __str__(self) -> str:
        return self.text


class StringNode(Node):
    """A string constant, as written and unquoted."""

    quoted: str
    text: str

    def __str__(self) -> str:
        return self.quoted


class IdentifierNode(Node):
    """The name of a function."""

    name: str

    def __str__(self) -> str:
        return self.name


class VariableNode(Node):
    """``$x.Field``: the variable with its dollar, then names of fields."""

    names: list[str]

    def __str__(self) -> str:
        return ".".join(self.names)


class FieldNode(Node):
    """The operand ``.A.B``."""

    names: list[str]

    def __str__(self) -> str:
        return "".join(f".{name}" for name in self.names)


class ChainNode(Node):
    """``(pipeline).A.B``, or fields of another operand."""

    node: Node
    names: list[str]

    def __str__(self) -> str:
        head = str(self.node)
        if isinstance(self.node, PipeNode):
            head = f"({head})"
        return head + "".join(f".{name}" for name in self.names)


# Pipelines.


class CommandNode(Node):
    """A list of operands. The first may be a function or a method that takes the others."""

    arguments: list[Node]

    def __str__(self) -> str:
        return " ".join(f"({node})" if isinstance(node, PipeNode) else str(node) for node in self.arguments)


class PipeNode(Node):
    """Commands, and the variables that are declared (or, with ``assigns``, set) to what the last one gives."""

    assigns: bool
    variables: list[VariableNode]
    commands: list[CommandNode]

    def __str__(self) -> str:
        head = ""
        if self.variables:
            operator = " = " if self.assigns else " := "
            head = ", ".join(map(str, self.variables)) + operator
        return head + " | ".join(map(str, self.commands))


# Actions.


class ActionNode(Node):
    """``{{pipeline}}``."""

    pipe: PipeNode

    def __str__(self) -> str:
        return f"{{{{{self.pipe}}}}}"


class _Branch(Node):
    pipe: PipeNode
    body: ListNode
    otherwise: ListNode | None

    keyword = ""

    def __str__(self) -> str:
        else_branch = "" if self.otherwise is None else f"{{{{else}}}}{self.otherwise}"
        return f"{{{{{self.keyword} {self.pipe}}}}}{self.body}{else_branch}{{{{end}}}}"


class IfNode(_Branch):
    """``{{if pipeline}} … {{else}} … {{end}}``."""

    keyword = "if"


class WithNode(_Branch):
    """``{{with pipeline}} … {{else}} … {{end}}``."""

    keyword = "with"


class RangeNode(_Branch):
    """``{{range pipeline}} … {{else}} … {{end}}``."""

    keyword = "range"


class BreakNode(Node):
    """``{{break}}``."""

    def __str__(self) -> str:
        return "{{break}}"


class ContinueNode(Node):
    """``{{continue}}``."""

    def __str__(self) -> str:
        return "{{continue}}"


class CallNode(Node):
    """``{{template "name" pipeline}}``."""

    quoted: str
    name: str
    pipe: PipeNode | None

    def __str__(self) -> str:
        argument = "" if self.pipe is None else f" {self.pipe}"
        return f"{{{{template {self.quoted}{argument}}}}}"


def called(nodes: ListNode) -> Iterator[str]:
    """The names of the templates that ``template`` runs, at any depth of branches."""
    for node in nodes.nodes:
        if isinstance(node, CallNode):
            yield node.name
        elif isinstance(node, _Branch):
            yield from called(node.body)
            yield from called(node.otherwise or ListNode())


class Tree(Struct):
    """One template: its name, the name of the file or field it was parsed from, and its whole source."""

    name: str
    parse_name: str
    source: str
    root: ListNode
