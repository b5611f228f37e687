"""The values that the templates of tests/conformance/html print, the same as in its values.go."""

import base64
from typing import Any

from amfast.template.content import CSS, HTML, HTML_ATTR, JS, JS_STR, SRCSET, URL
from amfast.template.values import INT, STRINGS, GoKind, Type, TypedSlice, TypedString

VALUES: dict[str, Any] = {
    "A": "<b onclick=\"x('y')\">&amp; a+b</b>\u2028",
    "B": "javascript:alert(1)",
    "D": "a b/c?d=e&f#g%20%zz,ü",
    "E": "",
    "N": -42,
    "F": 1.5,
    "L": TypedSlice(["a", "<b>"], STRINGS),
    "M": {"k": "</script>", "a": None},
    "R": TypedSlice([1, 2], Type("[]int", GoKind.SLICE, elem=INT)),
    "T": True,
    "O": False,
    "Nil": None,
    "Bytes": "x\udcffy\x00\t\v\x01",
    "CSS": "color: \\3c expr/**/ession(1)",
    "Path": "/x y?z=é",
    "Word": "word",
    "Evil": "\"'`--></title></textarea></style><script>*/ \\ ]]> ${x}{y} {{z}}",
    "H": TypedString('<i title=\'a>b\'>H &amp; "q"</i><!-- c --><style>p<b title=">x</style>y', HTML),
    "U": TypedString("javascript:u('%41 ,')", URL),
    "J": TypedString('f("</x>")', JS),
    "JS": TypedString("a\\n'\"</x>", JS_STR),
    "C": TypedString("p{color:red}</style>", CSS),
    "At": TypedString('dir="ltr"', HTML_ATTR),
    "S": TypedString("/a 2x, javascript:b 1x", SRCSET),
}


def plain(text: str) -> str:
    """A string of the vectors, where bytes that are no UTF-8 stand as base64."""
    if text.startswith("base64:"):
        return base64.b64decode(text[7:]).decode(errors="surrogateescape")
    return text
