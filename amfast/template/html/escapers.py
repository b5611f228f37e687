"""The escapers that rewritten templates call, by the names they have in Go."""

from collections.abc import Callable, Mapping
from typing import Final

from amfast._ext.template.template_text import Escaper
from amfast.template.html import css, jsvalues, markup, urls
from amfast.template.html.printed import evaluated
from amfast.template.values import ANY, STRING, Function

_BY_NAME: Final[dict[str, Callable[..., str]]] = {
    "_html_template_attrescaper": Escaper("html", markup.quoted),
    "_html_template_commentescaper": markup.nothing,
    "_html_template_cssescaper": css.escaped,
    "_html_template_cssvaluefilter": css.filtered,
    "_html_template_htmlnamefilter": markup.name,
    "_html_template_htmlescaper": Escaper("html", markup.text),
    "_html_template_jsregexpescaper": jsvalues.regexp,
    "_html_template_jsstrescaper": jsvalues.string,
    "_html_template_jstmpllitescaper": jsvalues.template_literal,
    "_html_template_jsvalescaper": jsvalues.value,
    "_html_template_nospaceescaper": markup.unquoted,
    "_html_template_rcdataescaper": Escaper("html", markup.rcdata),
    "_html_template_srcsetescaper": urls.srcset,
    "_html_template_urlescaper": urls.escaped,
    "_html_template_urlfilter": Escaper("start of url", urls.filtered),
    "_html_template_urlnormalizer": Escaper("url", urls.normalized),
    "_eval_args_": evaluated,
}

ESCAPERS: Final[Mapping[str, Function]] = {
    name: Function(name, (ANY,), STRING, call, variadic=True) for name, call in _BY_NAME.items()
}
"""Every escaper takes any values and returns a string."""
