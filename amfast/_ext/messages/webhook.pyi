def before_alerts(receiver: str, is_firing: bool) -> bytes:
    """Return the start of a message, up to its first alert. ``receiver`` is the quoted name of the receiver."""

def after_alerts(written: object, notification: object, included: int, version: str) -> bytes:
    """Return the rest of a message and a newline. ``written`` has the common pairs (``flush_alerts.AlertsJson``).

    ``included`` is the number of alerts that were not truncated. Raises UnicodeEncodeError for a lone surrogate.
    """
