def query_escaped(text: bytes) -> str:
    """Escape bytes for a query or a form: a blank as ``+``, and all but letters, digits and ``-._~`` as ``%`` codes."""

def query_unescaped(text: bytes) -> bytes:
    """Undo that. Raises ValueError, whose argument is the first ``%`` without a code, with up to two more bytes."""

def quoted_printable(text: bytes) -> bytes:
    """Encode a text whose lines end with LF as quoted-printable (RFC 2045), whose lines end with CRLF."""
