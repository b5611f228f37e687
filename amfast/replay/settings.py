"""Compares the keys of integrations. A changed address sends the same notifications to somebody else."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from typing import Any, Final, NamedTuple

from amfast.config.kinds import SECRET_TEXT
from amfast.config.pace import PACE
from amfast.config.schema import Block, rows_of
from amfast.config.types import Config, Receiver
from amfast.model.duration import format_duration
from amfast.replay.node import named

_MASKS: Final = SECRET_TEXT, ":xxxxx@"


class Setting(NamedTuple):
    """A key that has changed, with its values as the status API prints them; empty if it is not set."""

    key: str
    before: str
    after: str


class Settings(NamedTuple):
    """What is known about the keys of one integration."""

    changed: list[Setting]
    hidden: list[str]
    """These keys could not be compared, because the present configuration has their secrets masked."""


class _Value(NamedTuple):
    value: object
    shown: str


def compare_settings(old: Config, new: Config, *, is_masked: bool) -> Mapping[str, Settings]:
    """Compare the integrations that both configurations have. Their file names must not have a folder put in front.

    With ``is_masked``, the old one is what a node has printed: without secrets, and with its own folder in file names.
    """
    before = dict(_keys(old))
    found = {}
    for whom, after in _keys(new):
        if whom in before:
            values = before[whom], after
            found[whom] = settings = Settings([], [])
            for key in {**values[0], **values[1]}:
                one, other = (side.get(key, _Value(None, "")) for side in values)
                if not _is_same(key, one, other, is_masked=is_masked):
                    settings.changed.append(Setting(key, one.shown, other.shown))
                elif one.value != other.value and any(mask in one.shown for mask in _MASKS):
                    settings.hidden.append(key)
    return found


def _keys(config: Config) -> Iterator[tuple[str, dict[str, _Value]]]:
    for receiver in config.receivers:
        for whom, _, integration in named(receiver):
            yield whom, dict(_values(integration.used())) | _extras(receiver)


def _extras(receiver: Receiver) -> dict[str, _Value]:
    """No receiver fails, waits or gets a text in a replay, so a change of these settings shows only in the keys."""
    extra, texts = receiver.extra, {}
    if extra.fallback:
        texts["fallback"] = f"{extra.fallback} after {format_duration(extra.fallback_after_ns)}"
    if extra.pace is not None:
        texts["pace"] = str(PACE.show(extra.pace))
    if extra.only_changes:
        texts["only_changes"] = "true"
    return {name: _Value(text, text) for name, text in texts.items()}


def _is_same(key: str, old: _Value, new: _Value, *, is_masked: bool) -> bool:
    if not is_masked:
        return old.value == new.value
    if key.endswith(("_file", ".files")) and new.shown:
        return old.shown == new.shown or old.shown.endswith(f"/{new.shown.lstrip('./')}")
    return old.shown == new.shown


def _values(block: Any, path: str = "") -> Iterator[tuple[str, _Value]]:  # noqa: ANN401 - any block
    """The keys of a block that are set, with those of the blocks below it."""
    for row in rows_of(type(block)):
        value = None if row.kind is None else getattr(block, row.field)
        if isinstance(value, Block):
            yield from _values(value, f"{path}{row.name}.")
        elif row.kind is not None and not row.kind.empty(value):
            shown = row.kind.show(value)
            text = shown if isinstance(shown, str) else json.dumps(shown, ensure_ascii=False, default=str)
            yield f"{path}{row.name}", _Value(value, text)
