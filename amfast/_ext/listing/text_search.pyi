from typing import Self, final

@final
class TextSearch:
    """Searches labels and annotations for a text, ignoring case. Only the first 64 KiB of a value are searched.

    The fingerprint of an alert matches too.
    """

    def __new__(cls, text: str) -> Self: ...
