"""The second request that follows a refused message, and the words with which the log says how it differs."""

from collections.abc import Mapping
from typing import Any, NamedTuple

from amfast.model.notification import NotifyError
from amfast.receivers.requests import Request


class Simplified(NamedTuple):
    """A request that a service may accept after it has refused the configured one."""

    request: Request
    how: str
    """This completes "sent …" in the log, as in "sent without images"."""


def differences(refused: Mapping[str, Any], simplified: Mapping[str, Any]) -> str:
    """Name the fields of a refused message that the simplified one lacks, and those that it has changed."""
    names = [name for name, value in refused.items() if simplified.get(name) != value]
    phrases = {
        "without": [name for name in names if not simplified.get(name)],
        "with changed": [name for name in names if simplified.get(name)],
    }
    return " and ".join(f"{words} {', '.join(fields)}" for words, fields in phrases.items() if fields)


def resent(refusal: NotifyError, how: str) -> str:
    """Return the warning for a message that has arrived only in a simplified form."""
    return f"refused at first: {refusal}; sent {how}"
