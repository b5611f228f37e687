from typing import Self, final

@final
class TextSearch:
    """A text that is looked for in labels and annotations, in upper or lower case; of long ones in the first 64 KiB.

    The fingerprint of an alert finds it, too.
    """

    def __new__(cls, text: str) -> Self: ...
