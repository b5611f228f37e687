"""The name and the id of a group."""

from hashlib import blake2b

GroupName = tuple[str, tuple[str, ...]]
"""Identifies a group across reloads and restarts: the key of its route, and the values it is grouped by."""


def id_of(name: GroupName) -> str:
    """The group's id in the API, which is the same on all nodes with the same configuration."""
    return blake2b(repr(name).encode(), digest_size=8).hexdigest()
