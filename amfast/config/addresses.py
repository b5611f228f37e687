"""The kinds of values that are addresses: URLs and ``host:port``."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import ClassVar, Final

from amfast.config.emit import Tree
from amfast.config.kinds import SECRET_TEXT, Secret, Text, secret_of, text_of
from amfast.config.schema import JsonSchema, Kind, YamlCursor
from amfast.config.template_marks import TEMPLATE_MARK
from amfast.config.url import Url, normal_url, proxy_problem, url_problem
from amfast.config.variables import with_example_values

_HTTP: Final = "^[hH][tT][tT][pP][sS]?://[^/?#]"
_VARIABLE: Final = "^[$][{][A-Za-z_][A-Za-z0-9_]*[}]"
"""Editors cannot know whether the node has ``--config.expand-env``."""


class _Url(Kind["Url | None"]):
    """A URL that may be shown, apart from its password and the values of its query."""

    def __init__(self, title: str, problem: Callable[[str], str | None], pattern: str) -> None:
        super().__init__(None)
        self.title = title
        self._problem = problem
        self._pattern = pattern

    def read(self, cursor: YamlCursor) -> Url | None:
        text = text_of(cursor)
        if text is None:
            return None
        if problem := self._problem(text):
            cursor.refuse(problem)
            return None
        return normal_url(text)

    def show(self, value: Url | None) -> Tree:
        return None if value is None else value.shown()

    def json_schema(self) -> JsonSchema:
        return {"type": "string", "pattern": self._pattern}

    def empty(self, value: Url | None) -> bool:
        return value is None


class TextWithSecrets(str):
    """The text of a URL that has a password or values in its query."""

    __slots__ = ()


class _UrlText(Text):
    """A URL that Alertmanager loads as any text. It is masked as other URLs are, unless it is a template."""

    is_text = False

    def read(self, cursor: YamlCursor) -> str:
        text = super().read(cursor)
        return TextWithSecrets(text) if TEMPLATE_MARK not in text and Url(text).secrets() else text

    def show(self, value: str) -> Tree:
        return Url(str(value)).shown() if isinstance(value, TextWithSecrets) else value


class _SecretUrl(Kind["Secret | None"]):
    """A URL that may contain a token.

    The mask that a printed configuration shows in its place is accepted, with a warning.
    """

    title = "secret URL"
    is_secret: ClassVar = True

    def read(self, cursor: YamlCursor) -> Secret | None:
        return self._checked(cursor, secret_of(cursor, may_be_template=False))

    def _checked(self, cursor: YamlCursor, secret: Secret | None) -> Secret | None:
        if secret is None or secret.reveal() == SECRET_TEXT:
            return secret
        if secret.parts and cursor.walk.keeps_variables:
            if problem := url_problem(with_example_values(secret.reveal())):
                cursor.refuse(problem)
        elif problem := url_problem(secret.reveal()):
            if secret.parts:
                problem += ", with the values from the environment"
            cursor.refuse(problem)
        return secret

    def show(self, value: Secret | None) -> Tree:
        return None if value is None else SECRET_TEXT

    def json_schema(self) -> JsonSchema:
        return {"type": "string", "pattern": f"^{SECRET_TEXT}$|{_VARIABLE}|{_HTTP}"}


class _SecretTemplateUrl(_SecretUrl):
    """A secret URL that may contain a template. An empty one counts as missing."""

    title = "secret URL template"

    def read(self, cursor: YamlCursor) -> Secret | None:
        secret = secret_of(cursor, may_be_template=True)
        if secret is None or not secret.reveal():
            return None
        if TEMPLATE_MARK not in secret.reveal():
            return self._checked(cursor, secret)
        if problem := cursor.walk.template_problem(secret.reveal()):
            cursor.refuse(problem)
        return secret

    def json_schema(self) -> JsonSchema:
        return {"type": "string", "pattern": f"^$|^{SECRET_TEXT}$|[{{]{{2}}|{_VARIABLE}|{_HTTP}"}


@dataclass(frozen=True, slots=True)
class HostPort:
    """The address of a server. An IPv6 address is kept without its brackets."""

    host: str
    port: str

    def __str__(self) -> str:
        if ":" in self.host:
            return f"[{self.host}]:{self.port}"
        return f"{self.host}:{self.port}"


class _HostPort(Kind["HostPort | None"]):
    title = "host:port"

    def read(self, cursor: YamlCursor) -> HostPort | None:
        text = text_of(cursor)
        if not text:
            return None
        host, colon, port = text.rpartition(":")
        bracketed = host.startswith("[") and host.endswith("]")
        bare = host[1:-1] if bracketed else host
        if not colon or not port or "]" in port:
            cursor.refuse("expected host:port, with a port")
        elif (":" in bare and not bracketed) or "[" in bare or "]" in bare:
            cursor.refuse("expected host:port, with brackets around an IPv6 address")
        return HostPort(bare, port)

    def show(self, value: HostPort | None) -> Tree:
        return None if value is None else str(value)

    def json_schema(self) -> JsonSchema:
        return {"type": "string", "pattern": "^$|:[^:\\]]+$"}


URL: Final = _Url("URL", url_problem, _HTTP)
PROXY_URL: Final = _Url("proxy URL", proxy_problem, "")
URL_TEXT: Final = _UrlText()
URL_TEMPLATE: Final = _UrlText("template")
SECRET_URL: Final = _SecretUrl(None)
SECRET_TEMPLATE_URL: Final = _SecretTemplateUrl(None)
HOST_PORT: Final = _HostPort(None)
