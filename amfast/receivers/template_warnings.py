"""Finds templates of receivers that can never be rendered. Alertmanager accepts them, and then fails to notify."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import fields, is_dataclass
from typing import Any

from amfast.config.types import Receiver
from amfast.template.rendering import Renderer


def typos(receiver: Receiver, templates: Renderer) -> Iterator[str]:
    """Yield the place and the problem of each template of a receiver that cannot be rendered."""
    for integration in receiver.integrations:
        for place, text in _texts(integration, f"{integration.kind}_configs"):
            if problem := templates.problem(text):
                yield f"{place}: {problem}"


def _texts(value: Any, place: str) -> Iterator[tuple[str, str]]:  # noqa: ANN401 - whatever a configuration holds
    """Yield the place and the text of all strings in a part of the configuration, except secrets."""
    if isinstance(value, str):
        yield place, value
    elif isinstance(value, tuple):
        for one in value:
            yield from _texts(one, place)
    elif is_dataclass(value):
        for field in fields(value):
            yield from _texts(getattr(value, field.name), f"{place}.{field.name}")
