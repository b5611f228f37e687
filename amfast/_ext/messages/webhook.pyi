def webhook_message(
    written: object, notification: object, receiver: str, told: int, is_firing: bool, version: str
) -> bytes:
    """The object and a newline. ``written`` is the JSON of the alerts that are told (``flush_alerts.AlertsJson``).

    ``receiver`` is its name as messages have it, and ``told`` how many alerts there was room for. Raises
    UnicodeEncodeError for a text that is none (lone surrogates).
    """
