"""An answer that repeats byte for byte is parsed only once, and still belongs to its own request."""

import asyncio
from unittest.mock import Mock

import pytest

from amfast.client.answers import NO_SECRETS, Answer
from amfast.client.connection import ClientConnection
from tests.support import odd_answers
from tests.unit.client.raw_server import reply

OK = reply(200, b"ok")


def answered(*pieces: bytes, secrets: frozenset[str] = NO_SECRETS) -> tuple[Answer, bool]:
    """The answer that a connection makes of the pieces, and whether it stays open for another request."""

    async def ask() -> tuple[Answer, bool]:
        idle: list[ClientConnection] = []
        connection = ClientConnection(idle.append)
        connection.connection_made(Mock(is_closing=lambda: False, get_write_buffer_size=lambda: 0))
        answer = connection.send(b"GET / HTTP/1.1\r\n", None, secrets)
        for piece in pieces:
            connection.data_received(piece)
        connection.connection_lost(None)
        return await answer, bool(idle)

    return asyncio.run(ask())


def test_an_answer_that_repeats_has_the_secrets_of_its_own_request() -> None:
    for secrets in frozenset({"first"}), frozenset({"second"}), NO_SECRETS:
        assert answered(OK, secrets=secrets)[0].secrets == secrets


def test_a_body_that_reads_like_an_earlier_answer_stays_a_body() -> None:
    answered(OK)
    answer, _ = answered(reply(500, OK).removesuffix(OK), OK)
    assert (answer.status, answer.body) == (500, OK)


def test_a_status_counts_although_the_body_that_comes_with_it_is_malformed() -> None:
    for _ in range(2):
        answer, is_kept = answered(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nno size\r\n")
        assert (answer.status, is_kept) == (200, False)


@pytest.mark.parametrize("name", odd_answers.ALL)
def test_an_odd_answer_means_the_same_in_two_pieces_in_one_and_when_it_repeats(name: str) -> None:
    raw = odd_answers.ALL[name]
    assert answered(raw[:1], raw[1:]) == answered(raw) == answered(raw)
