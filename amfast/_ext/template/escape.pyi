def query_escaped(text: bytes) -> str:
    """The bytes as queries and forms have them: a blank is ``+``, all but letters, digits and ``-._~`` a ``%`` code."""

def quoted_printable(text: bytes) -> bytes:
    """Text as mails have it (RFC 2045): in lines of ASCII, which end with CR and LF. Those of ``text`` end with LF."""

def dots_doubled(lines: bytes) -> bytes:
    """Lines as SMTP has them (RFC 5321): a dot that begins one is doubled, as a dot alone ends a mail."""
