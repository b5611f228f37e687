def query_escaped(text: bytes) -> str:
    """The bytes as queries and forms have them: a blank is ``+``, all but letters, digits and ``-._~`` a ``%`` code."""

def quoted_printable(text: bytes) -> bytes:
    """Text as mails have it (RFC 2045): in lines of ASCII, which end with CR and LF. Those of ``text`` end with LF."""
