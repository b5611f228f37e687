"""Spells international host names in ASCII.

Python's codec ``idna``, which its sockets and TLS use, follows the standard of 2003. That turns ``straße.example`` into
``strasse.example``, which today is somebody else's domain. Names therefore pass through here before Python gets them.
"""

import stringprep
import unicodedata
from typing import Final

_JOINERS: Final = "\N{ZERO WIDTH NON-JOINER}\N{ZERO WIDTH JOINER}"
"""These invisible characters are part of the spelling in Persian and in Indian scripts, so they stay in a name."""


def ascii_host(host: str) -> str:
    """Return a host name in lower case, and in Punycode if it is international (IDNA 2008, mapped as in UTS 46)."""
    if host.isascii():
        return host.lower()
    visible = "".join(char for char in host if char in _JOINERS or not stringprep.in_table_b1(char))
    # Each letter is lowered alone, because a capital sigma at the end of a word must not become a final sigma.
    lowered = "".join(map(str.lower, unicodedata.normalize("NFKC", visible)))
    labels = unicodedata.normalize("NFKC", lowered).replace("。", ".").split(".")
    for position, label in enumerate(labels):
        if not label.isascii():
            labels[position] = f"xn--{label.encode('punycode').decode()}"
    return ".".join(labels)


def ascii_if_international(host: str) -> str:
    """Return :func:`ascii_host` of an international name. Others keep their case, as the zone of an address must."""
    return host if host.isascii() else ascii_host(host)
