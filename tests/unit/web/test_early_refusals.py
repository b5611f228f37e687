"""What exceeds a limit is refused before it is built."""

import json
from unittest.mock import Mock

import pytest

from amfast.alerts import store
from amfast.matching import regex
from amfast.model.silence import SilenceRefused
from amfast.web.api import json_in
from amfast.web.api.parse_silence import parse_silence
from tests.support.running_node import RunningNode

UNCOMPILABLE = {"name": "a", "value": "(", "isRegex": True}


def parsed(**fields):
    silence = {"startsAt": "2000-01-01T00:00:00Z", "endsAt": "2090-01-01T00:00:00Z", "createdBy": "me"}
    return parse_silence(json.dumps(silence | fields).encode(), 0, bool)


@pytest.mark.parametrize(("matchers", "chars"), [(1001, 1), (1, 4 << 20)])
def test_no_expression_of_a_silence_that_is_too_large_is_compiled(matchers, chars):
    with pytest.raises(SilenceRefused, match="can have at most"):
        parsed(matchers=[UNCOMPILABLE] * matchers, comment="x" * chars)


def test_a_body_that_is_longer_than_any_silence_is_not_parsed():
    with pytest.raises(SilenceRefused, match="can have at most"):
        parse_silence(b"x" * (6 << 20), 0, bool)


def test_escapes_do_not_make_a_silence_too_large():
    comment = 'ä"\\' * 1_000_000
    assert parsed(matchers=[UNCOMPILABLE | {"isRegex": False}], comment=comment).comment == comment


def test_the_texts_of_too_many_matchers_are_not_looked_at(monkeypatch):
    monkeypatch.setattr(json_in, "_whole_text", looked_at := Mock(side_effect=str))
    with pytest.raises(SilenceRefused, match="can have at most"):
        parsed(matchers=[UNCOMPILABLE] * 1001, comment="😀")
    assert looked_at.call_count < 20


@pytest.mark.parametrize(
    ("count", "last", "status", "reason"),
    [
        (60_000, {}, 422, "60000.labels"),
        (9000, {"labels": {"a": 1}}, 400, "cannot unmarshal number"),
        (9000, {}, 422, "9000.labels"),
    ],
)
def test_a_large_body_that_is_refused_is_never_read_whole(
    tmp_path, monkeypatch, caplog, count, last, status, reason
):
    node = RunningNode(tmp_path, monkeypatch, caplog)

    async def work():
        await node.start()
        monkeypatch.setattr(store.AlertStore, "post", Mock(side_effect=AssertionError))
        answer = await node.ask("POST", "/api/v2/alerts", [{"labels": {"a": "b"}}] * count + [last])
        assert answer.status == status
        assert reason in answer.text

    node.run(work)


def test_kept_programs_make_room_before_another_large_one_is_compiled(monkeypatch):
    monkeypatch.setattr(regex, "_large", regex._LargePrograms())
    monkeypatch.setattr(regex, "_LARGE_STEPS_MAX", 130_000)
    first, _second = (regex.Pattern("(abc){1000}" * 20 + end) for end in "12")
    assert regex._large.get(first.text)
    with pytest.raises(regex.PatternError):
        regex.Pattern(first.text + "(")
    assert regex._large._steps == first.effort
