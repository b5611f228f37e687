"""Follows a destination to where its value stands: a ``_file``, a variable, a template file or a route label.

A value that is the same for all alerts counts as if it were inline. Any other counts by the texts of the templates and
route labels that it reads. It is not rendered, because it may depend on the status or carry the message, and the
destination of a group must not change from one flush to the next.
"""

import re
from collections.abc import Callable, Mapping
from typing import Final

from msgspec import Struct

from amfast.config.kinds import Secret
from amfast.config.remembered import remembered
from amfast.config.schema import Block, rows_of
from amfast.config.template_marks import TEMPLATE_MARK
from amfast.config.types import IntegrationConfig
from amfast.model.labels import Labels

_LABEL: Final = (
    r"""(?:routeLabels\s+"|index\s+\$?\.RouteLabels\s+"|\$?\.RouteLabels\.)(?P<label>[^"\\\s|(){}]+)"?"""
)
_ANY_LABEL: Final = re.compile(rf"{_LABEL}|[rR]outeLabels")
_REFERENCE: Final = re.compile(
    rf"""\{{\{{-?\s*(?:template\s+"(?P<template>[^"\\]*)"\s*[.$]?|{_LABEL})\s*-?\}}\}}"""
)
"""An action that only prints a template or a route label."""
_NESTED_MAX: Final = 4
_CHARS_MAX: Final = 4000


class Sources(Struct, frozen=True):
    """What a configuration refers to. Without ``files``, as in a replay, a file counts by its name."""

    definitions_for: Callable[[str], Mapping[str, str]] = lambda _text: {}
    """See :meth:`amfast.template.rendering.Renderer.definitions_for`."""
    files: Mapping[str, str] | None = None
    """The contents of the :func:`destination_files`; empty or missing for one that was never readable."""

    def lacks_file(self, config: IntegrationConfig) -> bool:
        return self.files is not None and not all(map(self.files.get, destination_files(config)))

    def audience(self, config: IntegrationConfig, labels: Labels) -> dict[str, object]:
        """The audience of an integration under a route with some labels, as it is really used."""
        values = config.audience()
        for key, path in list(values.items()):
            inline = key.removesuffix("_file")
            if self.files is not None and path and inline != key:
                del values[key]
                values[key if values.get(inline) else inline] = self.files[str(path)]
        return {key: self._used(value, labels) for key, value in values.items()}

    def _used(self, value: object, labels: Labels) -> object:
        if isinstance(value, tuple):
            return tuple(self._used(item, labels) for item in value)
        if isinstance(value, Secret) and self.files is not None:
            value = value.reveal()
        text = value.reveal() if isinstance(value, Secret) else value
        if not isinstance(text, str):
            return self._used_in_block(value, labels)
        if TEMPLATE_MARK not in text or not (read := self._read_by(text, labels)):
            return value
        flat = text
        for _ in range(_NESTED_MAX):
            flat = _REFERENCE.sub(lambda reference: _printed(reference, read), flat)
            if len(flat) > _CHARS_MAX:
                break
            if TEMPLATE_MARK not in flat:
                return flat.strip()
        return text, ascii(sorted(read.items()))

    def _used_in_block(self, value: object, labels: Labels) -> object:
        """A block, such as a responder of Opsgenie, has templates in its keys."""
        if not isinstance(value, Block):
            return value
        return {row.field: self._used(getattr(value, row.field), labels) for row in rows_of(type(value))}

    def _read_by(self, text: str, labels: Labels) -> dict[tuple[str, str], str]:
        """The templates and route labels that a text reads, directly or through others."""
        read: dict[tuple[str, str], str] = {}
        texts = [text]
        for each in texts:
            definitions = self.definitions_for(each)
            read |= {("template", name): source for name, source in definitions.items()}
            for reference in _ANY_LABEL.finditer(" ".join([each, *definitions.values()])):
                for name in [reference["label"]] if reference["label"] else labels:
                    if ("label", name) not in read:
                        read["label", name] = labels.get(name, "")
                        texts.append(read["label", name])
        return read


def _printed(reference: re.Match[str], read: Mapping[tuple[str, str], str]) -> str:
    kind = "label" if reference["label"] else "template"
    return read.get((kind, reference[kind]), reference[0])


@remembered
def destination_files(config: IntegrationConfig) -> tuple[str, ...]:
    """The files that hold a part of an integration's destination. Those of passwords are not among them."""
    return tuple(str(path) for key, path in config.audience().items() if path and key.endswith("_file"))


@remembered
def is_plain(config: IntegrationConfig) -> bool:
    """Whether the destination stands in the configuration as it is used."""
    return not destination_files(config) and not any(map(_refers, config.audience().values()))


def _refers(value: object) -> bool:
    if isinstance(value, tuple):
        return any(map(_refers, value))
    if isinstance(value, Secret):
        return bool(value.written) or TEMPLATE_MARK in value.reveal()
    return TEMPLATE_MARK in str(value)
