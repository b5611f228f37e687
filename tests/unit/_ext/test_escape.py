"""Texts in queries, forms and mails."""

import binascii
import random
from urllib.parse import quote_plus

from amfast._ext.template.escape import query_escaped, quoted_printable


def test_bytes_are_escaped_as_the_standard_library_escapes_them() -> None:
    rng = random.Random(1)
    texts = [bytes(range(256)), b"", *(rng.randbytes(rng.randrange(40)) for _ in range(200))]
    assert [query_escaped(text) for text in texts] == [quote_plus(text) for text in texts]


def test_lines_of_mails_are_those_of_the_standard_library() -> None:
    rng = random.Random(2)
    texts = [
        "".join(
            rng.choices("ab.= \t\n\0ä~", weights=[60, 9, 9, 3, 9, 3, 3, 1, 3, 9], k=rng.randrange(300))
        ).encode()
        for _ in range(3000)
    ]
    for text in [b"", bytes(set(range(256)) - {13}) * 3, b"x" * 76, b"x" * 77, b"\xff" * 1000, *texts]:
        assert quoted_printable(text) == binascii.b2a_qp(text, istext=True).replace(b"\n", b"\r\n")
