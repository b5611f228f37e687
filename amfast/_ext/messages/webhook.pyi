def webhook_message(
    written: object, notification: object, receiver: str, included: int, is_firing: bool, version: str
) -> bytes:
    """Return the message and a newline. ``written`` has the JSON of the included alerts (``flush_alerts.AlertsJson``).

    ``receiver`` is the quoted name of the receiver, and ``included`` is the number of alerts that were not truncated.
    Raises UnicodeEncodeError for a lone surrogate.
    """
