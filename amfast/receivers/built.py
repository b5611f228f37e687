"""Keeps what an attempt has built for a large group, so that a retry with the same alerts does not build it again."""

from collections.abc import Callable, Hashable
from typing import TYPE_CHECKING, Final

from msgspec import Struct, field

if TYPE_CHECKING:
    from amfast.client.body import Body
    from amfast.model.notification import Notification
    from amfast.receivers.mail.client import Format
    from amfast.template.errors import TemplateError


_FEW_ALERTS: Final = 200
"""The message of a smaller group is quickly built again, and thousands of such messages may wait at once."""


class Built(Struct):
    """What the attempts for one notification have built. It is dropped if a template has read the clock."""

    texts: dict[tuple[str, bool, int], str | TemplateError] = field(default_factory=dict)
    """The outcome of each rendering, by its template, whether it is HTML, and the length at which it is stopped."""
    shortened: dict[Hashable, str] = field(default_factory=dict)
    """The texts that were made to fit, by their template and their limit."""
    events: dict[Hashable, bytes] = field(default_factory=dict)
    """The events for PagerDuty that were made to fit, by the hash of the whole event."""
    body: Body | None = None
    """The request of a kind that sends its alerts as JSON."""
    mails: dict[Format, tuple[bytes, list[str]]] = field(default_factory=dict)
    """The last mail and the errors of its templates, by the format that the server takes."""


def built_of(notification: Notification) -> Built | None:
    """Return what earlier attempts have built, or None if nothing is to be kept."""
    if notification.built is None and len(notification.alerts) > _FEW_ALERTS:
        notification.built = Built()
    return notification.built if isinstance(notification.built, Built) else None


def once[K, T](kept: dict[K, T] | None, key: K, build: Callable[[], T]) -> T:
    """Return what an earlier attempt has kept under a key, or build it now."""
    if kept is None:
        return build()
    if key not in kept:
        kept[key] = build()
    return kept[key]
