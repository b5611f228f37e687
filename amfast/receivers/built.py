"""Keeps what an attempt has built for a large group, so that a retry with the same alerts does not build it again."""

from __future__ import annotations

from collections.abc import Callable, Hashable
from typing import Any, Final, TypeVar, cast

from amfast.model.notification import Notification

T = TypeVar("T")

Built = dict[Hashable, Any]
"""Texts and bodies, each under a key that has all that it depends on beside the notification."""

_FEW_ALERTS: Final = 200
"""The message of a smaller group is quickly built again, and thousands of such messages may wait at once."""


def built_of(notification: Notification) -> Built | None:
    """Return what earlier attempts have built, or None if nothing is to be kept."""
    if notification.built is None and len(notification.alerts) > _FEW_ALERTS:
        notification.built = {}
    return cast("Built | None", notification.built)


def once(built: Built | None, key: Hashable, build: Callable[[], T]) -> T:
    """Return what an earlier attempt has built under a key, or build it now."""
    if built is None:
        return build()
    if key not in built:
        built[key] = build()
    return cast("T", built[key])
