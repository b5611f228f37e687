"""Keeps the import of :class:`Messenger` working that the manual once documented."""

from amfast.receivers.sender import Messenger

__all__ = ["Messenger"]
