"""How a kind of receiver says which of its keys mend an error. ``receivers/hints.py`` chooses among the hints.

A name in braces stands for a key, or for its twin with ``_file`` if the configuration sets that. ``{address}``,
``{credentials}`` and ``{content}`` stand for those fields of :class:`Hints`.
"""

from typing import Final, NamedTuple

FIXED_ADDRESS: Final = "proxy_url in http_config, as the service's address is fixed"
"""This is the ``address`` of a kind that has no key for it."""


class Status(NamedTuple):
    """A refusal with this HTTP status, in which the service says these words."""

    code: int
    words: str = ""


class Hints(NamedTuple):
    """The keys of one kind, by what they decide."""

    address: str
    credentials: str
    content: str
    refusals: tuple[tuple[str | Status, str], ...] = ()
    """Each pattern for what the service says comes with its hint."""
    other_service: str = "see {address}"
    """This is the hint for an answer that is not in the service's format."""
