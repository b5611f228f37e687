"""The parser of answers, in whatever pieces their bytes arrive."""

import contextlib
import gzip
import http.client
import io
import random
from types import SimpleNamespace

import pytest
from hypothesis import given
from hypothesis import strategies as st

from amfast.client.answer_parser import AnswerParser
from amfast.client.answers import BODY_BYTES_MAX
from tests.support import odd_answers

OK = b"HTTP/1.1 200 OK\r\n"


def parsed(raw: bytes, size: int = 1 << 20) -> AnswerParser:
    parser = AnswerParser()
    try:
        any(parser.feed(raw[start : start + size]) for start in range(0, len(raw), size))
    except ValueError:
        if parser.status is None:
            raise
    return parser


@pytest.mark.parametrize("name", odd_answers.ALL)
def test_an_odd_answer_is_understood_in_pieces_of_any_size(name: str) -> None:
    raw = odd_answers.ALL[name]
    for size in range(1, len(raw) + 1):
        parser = parsed(raw, size)
        assert (parser.status or 0) // 100 == 2
        assert parser.body() == (b"" if name.startswith("no content") else b"ok")


def test_folded_and_repeated_fields_are_joined_unless_there_can_be_only_one() -> None:
    head = b"A: 1\r\n 2\r\nB : x\r\nb: y\r\nLocation: /one\r\nLocation: /two\r\n /three\r\n\r\n"
    assert parsed(OK + head).headers == {"a": "1 2", "b": "x, y", "location": "/one"}


@pytest.mark.parametrize(
    ("raw", "is_reusable"),
    [
        (odd_answers.ALL["a folded header"], True),
        (odd_answers.ALL["extensions and trailers"], True),
        (odd_answers.ALL["chunks and a length"], False),
        (odd_answers.ALL["more than the length"], False),
        (odd_answers.ALL["no content but a length"], False),
        (b"HTTP/1.1 204 X\r\n\r\n", True),
        (b"HTTP/1.1 101 X\r\n\r\n", False),
        (b"HTTP/1.0 204 X\r\n\r\n", False),
        (b"HTTP/1.0 204 X\r\nConnection: Keep-Alive\r\n\r\n", True),
        (b"HTTP/1.1 204 X\r\nConnection: a\r\nConnection: Close\r\n\r\n", False),
    ],
)
def test_a_connection_is_kept_only_if_the_end_of_its_answer_is_certain(
    raw: bytes, *, is_reusable: bool
) -> None:
    parser = AnswerParser()
    assert parser.feed(raw)
    assert parser.is_reusable is is_reusable


@pytest.mark.parametrize(
    "raw",
    [
        OK + b"Content-Length: 1\r\nContent-Length: 2\r\n\r\n",
        OK + b"Content-Length: 1, 11\r\n\r\n",
        b"HTTP/1.1 2000 OK\r\n\r\n",
        b"SSH",
    ],
)
def test_what_the_rfc_forbids_a_client_to_take_is_refused(raw: bytes) -> None:
    with pytest.raises(ValueError):
        parsed(raw)


def test_a_compressed_body_keeps_to_the_limit() -> None:
    raw = OK + b"Content-Encoding: gzip\r\n\r\n" + gzip.compress(bytes(20 * BODY_BYTES_MAX))
    assert parsed(raw).body() == bytes(BODY_BYTES_MAX)


@given(st.sampled_from(list(odd_answers.ALL.values())), st.integers(0, 100), st.binary(max_size=4))
def test_a_damaged_answer_raises_only_one_kind_of_error(raw: bytes, at: int, damage: bytes) -> None:
    with contextlib.suppress(ValueError):
        assert len(parsed(raw[:at] + damage + raw[at + 1 :], 7).body()) <= len(raw) + len(damage)


def random_answer(rng: random.Random) -> bytes:
    """Return a valid answer, which has a length or chunks."""
    end, body = rng.choice([b"\r\n", b"\n"]), bytes(rng.choices(b"ab0\r\n;", k=rng.randrange(40)))
    lines = [
        b"X-%d:%b%d" % (n, rng.choice([b"", b" ", b"\t", end + b" "]), n) for n in range(rng.randrange(4))
    ]
    if rng.random() < 0.5:
        framing = b"Content-Length: %0*d" % (rng.randrange(4), len(body))
    else:
        framing, size = b"transfer-encoding: " + rng.choice([b"chunked", b"Chunked"]), rng.randint(1, 20)
        chunks = [body[start : start + size] for start in range(0, len(body), size)]
        body = b"".join(b"%x%b\r\n%b\r\n" % (len(one), rng.choice([b"", b";a=b"]), one) for one in chunks)
        body += b"0\r\n" + rng.choice([b"", b"X-T: 1\r\n"]) + b"\r\n"
    lines.insert(rng.randint(0, len(lines)), framing)
    interim = rng.choice([b"", b"HTTP/1.1 100 Continue" + end + end])
    return interim + end.join([b"HTTP/1.1 %d X" % rng.choice([200, 202, 404, 503]), *lines, b"", body])


def test_random_answers_are_read_as_the_standard_library_reads_them() -> None:
    rng = random.Random(1)
    for _ in range(1000):
        raw = random_answer(rng)
        theirs = http.client.HTTPResponse(SimpleNamespace(makefile=lambda _mode, raw=raw: io.BytesIO(raw)))
        theirs.begin()
        parser, size = AnswerParser(), rng.randint(1, 30)
        ends = [parser.feed(raw[start : start + size]) for start in range(0, len(raw), size)]
        assert (parser.status, parser.body(), parser.is_reusable) == (theirs.status, theirs.read(), True), raw
        assert ends.index(True) == len(ends) - 1, raw


def test_a_random_damage_gives_the_same_status_in_pieces_of_any_size() -> None:
    def status(raw: bytes, size: int) -> int | None:
        with contextlib.suppress(ValueError):
            parser = parsed(raw, size)
            parser.body()
            return parser.status
        return None

    rng = random.Random(2)
    odd = list(odd_answers.ALL.values())
    for _ in range(5000):
        raw = rng.choice([random_answer(rng), rng.choice(odd)])
        for _ in range(rng.randint(1, 3)):
            at, other = rng.randrange(len(raw) + 1), rng.choice(odd)
            piece = rng.choice([rng.randbytes(1), b"\n", b"9" * 30, other[rng.randrange(len(other)) :]])
            raw = raw[:at] + piece + raw[at + rng.randrange(3) :]
        assert status(raw, rng.randint(1, 9)) == status(raw, len(raw)), raw
