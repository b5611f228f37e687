"""Builds the keys of the notification log.

A notification is logged under its group and its integration. Whatever else has to survive a restart and reach the
peers is an entry too, under a name that no receiver has, such as ``pager (outage)``. These names are on disk and with
the peers, so none may change. ``formats.py`` has those of a record.
"""

from typing import Final

type Key = tuple[bytes, str, str, int]
"""An entry is named by its group's key, its receiver, and the kind and index of its integration."""
IntegrationName = tuple[str, str, int]
"""An integration is named by its receiver, its kind and its index."""

ALL_GROUPS: Final = b"(all groups)"
FAILING: Final = " (failing)"
OUTAGE: Final = " (outage)"
TOLD: Final = " (last told)"
RATE: Final = "(rate)"
"""The entries of ``rate_log.py`` have this as their receiver, a destination as group, and a process as index."""


def log_key(group_key: str, receiver: str, kind: str, index: int) -> Key:
    """The key of a group's notifications to an integration."""
    return group_key.encode(), receiver, kind, index


def key_of_integration(name: IntegrationName) -> Key:
    """A key without a group, for the functions that look only at the integration, such as those of outages."""
    return b"", *name


def with_receiver(key: Key, receiver: str) -> Key:
    """The same key with another name for the receiver."""
    return key[0], receiver, key[2], key[3]


# Notes on one group


def key_of_failure(key: Key) -> Key:
    """The key under which the log has since when a group's notification fails."""
    return key[0], key[1] + FAILING, key[2], key[3]


def key_of_told(key: Key) -> Key:
    """The key under which the log has when a group's muted alerts were notified."""
    return key[0], key[1] + TOLD, key[2], key[3]


def key_of_readings(group_key: str, receiver: str) -> Key:
    """The key of a group's readings in the notification log."""
    return group_key.encode(), f"{receiver} (ages)", "min_age", 0


def key_of_refusals(group_key: str) -> Key:
    """The key under which the log has until when refused alerts of a group fire."""
    return group_key.encode(), "(refused)", "memory", 0


# Notes that belong to no group


def key_of_outage(key: Key) -> Key:
    """The key of an integration's outage, given the key of any of its groups."""
    return ALL_GROUPS, key[1] + OUTAGE, key[2], key[3]


def key_of_lost_posts() -> Key:
    """The key under which the log has when nodes have refused whole requests with alerts."""
    return ALL_GROUPS, "(refused)", "requests", 0


def key_of_addresses(templates_digest: str, kind: str) -> Key:
    """The key of the failed addresses that some templates have chosen."""
    return ALL_GROUPS, f"{templates_digest} (addresses)", kind, 0


def key_of_heartbeat(heartbeat: str, kind: str) -> Key:
    """The key of one of the times of a heartbeat."""
    return heartbeat.encode(errors="replace"), "(heartbeats)", kind, 0
