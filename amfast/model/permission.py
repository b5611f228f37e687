"""The kinds of things that a client of the web server can do."""

from __future__ import annotations

from enum import StrEnum


class Permission(StrEnum):
    """Every route of the web server names the one that it falls under."""

    HEALTH = "health"
    METRICS = "metrics"
    SEND = "send"
    """Posting alerts is powerful, as an alert can page people, and inhibit or resolve others."""
    READ = "read"
    SILENCE = "silence"
    """This covers acknowledgements and series too, which are silences."""
    RELOAD = "reload"
