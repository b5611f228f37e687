"""Builds the keys of the notification log. A notification is logged under its group and its integration."""

from typing import Final

type Key = tuple[bytes, str, str, int]
"""An entry is named by its group's key, its receiver, and the kind and index of its integration."""
IntegrationName = tuple[str, str, int]
"""An integration is named by its receiver, its kind and its index."""

ALL_GROUPS: Final = b"(all groups)"
"""Stands for the group in the key of a fact about a whole integration."""


def log_key(group_key: str, receiver: str, kind: str, index: int) -> Key:
    """The key of a group's notifications to an integration."""
    return group_key.encode(), receiver, kind, index


def key_of_ages(group_key: str, receiver: str) -> Key:
    """The key of the fact that has the ages of a group's alerts."""
    return group_key.encode(), receiver, "min_age", 0
