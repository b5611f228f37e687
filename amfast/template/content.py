"""The types of strings that html/template does not escape where they fit (html/template, content.go)."""

from typing import Final

from amfast.template.values import GoKind, Type

CSS: Final = Type("template.CSS", GoKind.STRING)
HTML: Final = Type("template.HTML", GoKind.STRING)
HTML_ATTR: Final = Type("template.HTMLAttr", GoKind.STRING)
JS: Final = Type("template.JS", GoKind.STRING)
JS_STR: Final = Type("template.JSStr", GoKind.STRING)
URL: Final = Type("template.URL", GoKind.STRING)
SRCSET: Final = Type("template.Srcset", GoKind.STRING)
