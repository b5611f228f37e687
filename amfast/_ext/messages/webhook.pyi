from collections.abc import Callable
from typing import Any

from typing_extensions import disjoint_base

from amfast._ext.notification import Notification

def webhook_message(
    written: object, notification: Notification, receiver: str, told: int, is_firing: bool, version: str
) -> bytes:
    """The object and a newline. ``written`` is the JSON of the alerts that are told (``flush_alerts.AlertsJson``).

    ``receiver`` is its name as messages have it, and ``told`` how many alerts there was room for. Raises
    UnicodeEncodeError for a text that is none (lone surrogates).
    """

def short_message(notification: Notification, receiver: str, version: str) -> bytes | None:
    """The same of all alerts; None if that takes more than a fraction of a millisecond."""

@disjoint_base
class PlainWebhook:
    """Tells a webhook without templates, where nothing has to be waited for but the answer.

    ``seen`` gives the name of a receiver as messages have it. ``timeout_s`` is 0 where the configuration has none.

    A subclass has ``_sender``, which gives what makes the request with any body, or None.
    """

    def __init__(self, seen: Callable[[str], str], version: str, timeout_s: float) -> None: ...
    def begin(self, notification: Notification, answer_s: float, on_end: Callable[[bool], None]) -> Any:  # noqa: ANN401 - whatever the request gives
        """Make one attempt at once; None where something has to be waited for but the answer."""
