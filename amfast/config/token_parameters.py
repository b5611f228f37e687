"""The ``endpoint_params`` of OAuth 2, of which some are secrets and the others are printed as by Alertmanager."""

import re
from typing import Final

from amfast.config.containers import MapOf
from amfast.config.emit import Tree
from amfast.config.kinds import SECRET, SECRET_TEXT, TEXT, Secret
from amfast.config.schema import JsonSchema, Kind, YamlCursor
from amfast.config.variables import is_variable, names_in, unreplaced

TokenParameters = tuple[tuple[str, "str | Secret"], ...]

_SECRET_WORDS: Final = (
    "token",
    "secret",
    "pass",
    "pwd",
    "assertion",
    "key",
    "code",
    "credential",
    "jwt",
    "ticket",
)
_ABOUT_A_SECRET: Final = re.compile(r"_(type|use|format|method)\Z")
"""A parameter such as ``subject_token_type`` only describes a secret."""


def _is_secret(name: str, text: str) -> bool:
    """Whether a parameter is secret. No flag affects it, so node and tool agree, also on a printed configuration."""
    is_named_so = any(word in name.lower() for word in _SECRET_WORDS) and not _ABOUT_A_SECRET.search(name)
    return is_named_so or text == SECRET_TEXT or bool(names_in(text))


class _Parameter(Kind["str | Secret"]):
    title = "text"

    def read(self, cursor: YamlCursor) -> str | Secret:
        text = TEXT.read(cursor)
        if not text or not _is_secret(cursor.key, text):
            return text
        if is_variable(text) and (cursor.walk.environment is None or "${" not in text):
            cursor.warn(unreplaced(cursor.walk, cursor.key, ()))
        return SECRET.read(cursor) or ""

    def show(self, value: str | Secret) -> Tree:
        return SECRET_TEXT if isinstance(value, Secret) else value

    def json_schema(self) -> JsonSchema:
        return TEXT.json_schema()


class _Parameters(MapOf["str | Secret"]):
    def show(self, value: TokenParameters) -> Tree:
        return super().show(tuple((_shown_name(name, text), text) for name, text in value))


def _shown_name(name: str, text: str | Secret) -> str:
    """Without a blank, YAML reads all of ``{refresh_token:abc}`` as the name."""
    meant = re.split("[:=]", name, maxsplit=1)[0]
    if text == "" and meant != name and _is_secret(meant, ""):
        return f"{meant}:{SECRET_TEXT}"
    return name


TOKEN_PARAMETERS: Final = _Parameters(_Parameter(""))
