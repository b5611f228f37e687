"""Replaces ``${NAME}`` in secrets, and finds variables such as ``$TOKEN`` that nobody has replaced by a value."""

import re
from collections.abc import Container
from typing import Final

from amfast.config.cursor import ConfigWalk, YamlCursor
from amfast.config.template_marks import TEMPLATE_MARK

THE_FLAG: Final = "--config.expand-env replaces ${NAME} in the secrets of alertmanager.yml and amfast.yml"
_NAME: Final = r"[A-Za-z_]\w{0,99}"
_VARIABLE: Final = rf"(?:\$\{{{_NAME}[^}}]{{0,99}}\}}|\$\({_NAME}\)|\$[A-Z]+(?:_[A-Z0-9]+)+)"
_PART: Final = rf"(?:.*[:/=])?{_VARIABLE}(?:[:/&].*)?"
_ANYWHERE: Final = (
    rf"{_VARIABLE}|\A(?:\${_NAME}|%{_NAME}%|\{{\{{[-\s]*(?:(?:env|getenv)\b.*|[\w.]*)[-\s]*\}}\}})\Z"
)
_REFERENCE: Final = r"(?a)\$\$\{|\$\{(?:([A-Za-z_]\w{0,99})\})?"
"""This matches the escape ``$${``, a reference with its name, or a ``${`` that is neither."""
_ACTION: Final = r"(?s)\{\{.*?(?:\}\}|\Z)"


class _ExpansionError(ValueError):
    """The reason why a secret cannot be expanded. It quotes neither the secret nor a value."""


def is_variable(text: str) -> bool:
    """Whether a text is a variable, or has one in place of a part, as a URL or an address can."""
    return re.fullmatch(_PART, text) is not None


def has_variable(text: str) -> bool:
    """Whether a text has an error because of a variable."""
    return re.search(_ANYWHERE, text) is not None


def names_in(text: str) -> list[str]:
    """The names of the variables that a secret refers to, in order."""
    return [name for name in re.findall(_REFERENCE, text) if name]


def unreplaced(walk: ConfigWalk, key: str, known_keys: Container[str]) -> str:
    """The warning about a variable that is the value of a key."""
    or_file = f", or use {key}_file" if f"{key}_file" in known_keys else ""
    advice = THE_FLAG if walk.environment is None else "only ${NAME} in a secret stands for a variable"
    return f"variables are not replaced: write the value itself{or_file}; {advice}"


def with_example_values(url: str) -> str:
    """A URL whose variables were kept, with a value for each that is right for a host, a port and a path."""
    if url.startswith("${"):
        return "https://example.org"
    return re.sub(rf"\$\{{{_NAME}\}}", "1", url)


def expanded(cursor: YamlCursor, text: str, *, may_be_template: bool) -> tuple[str, tuple[str, ...]] | None:
    """A secret with its references replaced, and the values that were put in; None after an error.

    A value never becomes a part of a template, because errors of templates quote their text.
    """
    if cursor.walk.environment is None or "${" not in text:
        return text, ()
    try:
        return _expanded(cursor.walk, text, may_be_template=may_be_template)
    except _ExpansionError as error:
        # If no environment is read, the file may be meant for a node that takes the text as it is.
        if cursor.walk.keeps_variables and not cursor.walk.environment:
            cursor.warn(f"a node that replaces variables would refuse this: {error}")
            return text, ()
        cursor.refuse(str(error))
        return None


def _expanded(walk: ConfigWalk, text: str, *, may_be_template: bool) -> tuple[str, tuple[str, ...]]:
    values = list[str]()
    if may_be_template and TEMPLATE_MARK in text:
        if "${" not in re.sub(_ACTION, "", text):
            return text, ()  # Within an action, ${name} is a group of reReplaceAll.
        raise _ExpansionError(
            "${NAME} is not replaced in a template: put the whole template into the file of this key"
        )

    def replacement(reference: re.Match[str]) -> str:
        if reference[0] == "$${":
            return "${"
        values.append(_value(walk, reference[1]))
        return values[-1]

    text = re.sub(_REFERENCE, replacement, text)
    if may_be_template and TEMPLATE_MARK in text:
        raise _ExpansionError(
            f"the value from the environment has {TEMPLATE_MARK}, and this key would run it as a template"
        )
    return text, tuple(values)


def _value(walk: ConfigWalk, name: str | None) -> str:
    """An empty value is an error, because the key would count as unset and inherit somebody else's secret."""
    if name is None:
        raise _ExpansionError(
            "${ begins a variable, which is written ${NAME}; write $${ for these two characters"
        )
    environment = walk.environment or {}
    value = environment.get(name, "").strip("\r\n")
    if not value and walk.keeps_variables:
        return f"${{{name}}}"
    if not value:
        state = "empty" if name in environment else "not set"
        raise _ExpansionError(f"the environment variable {name} is {state}")
    if re.search(r"[\ud800-\udfff]", value):
        raise _ExpansionError(f"the environment variable {name} is not UTF-8")
    return value
