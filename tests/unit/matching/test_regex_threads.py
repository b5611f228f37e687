"""Searches that take long: who goes on without the answer hears of it."""

from __future__ import annotations

import time
from threading import Event, get_ident
from weakref import ref

import pytest

from amfast.matching.regex_threads import LongSearchError, RegexThreads, _Search
from tests.support.waiting import PATIENCE_S, wait_until


def test_no_search_is_over_before_others_can_see_that_there_is_another_answer(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr("amfast.matching.regex_threads.SOON_S", 0.0)
    threads, has_begun, may_end = RegexThreads(), Event(), Event()
    threads.hasty = get_ident()

    def search(_value: str, _steps: int) -> bool:
        has_begun.set()
        return may_end.wait()

    assert not threads.matches("a", "b", search)
    assert has_begun.wait(PATIENCE_S)
    with threads._lock:
        may_end.set()
        time.sleep(0.02)  # in which it would be over if it did not wait for the lock
        assert threads._under_way
        assert not threads._known
    wait_until(lambda: not threads._under_way)
    assert threads.corrected == 1


def test_however_many_values_wait_to_be_searched_little_memory_is_held(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """Who got no answer, as too many wait, hears when others have been searched."""
    monkeypatch.setattr("amfast.matching.regex_threads._HELD_CHARS_MAX", 10)
    monkeypatch.setattr("amfast.matching.regex_threads.SOON_S", 0.0)
    threads, may_end = RegexThreads(), Event()
    threads.hasty = get_ident()
    values = ["a" * 8, "b" * 8, "c" * 8]

    def found() -> list[bool]:
        return [threads.matches("x", value, lambda _value, _steps: may_end.wait()) for value in values]

    assert found() == [False, False, False]
    assert len(threads._under_way) == 2
    may_end.set()
    wait_until(lambda: not threads._under_way)
    assert threads.corrected
    assert found()[:2] == [True, True]
    wait_until(lambda: found() == [True, True, True])


def test_an_expression_that_is_none_is_an_error_each_time_and_a_failure_is_tried_again() -> None:
    threads, answers = RegexThreads(), iter([MemoryError(), True])

    def search(_value: str, _steps: int) -> bool:
        answer = next(answers)
        if isinstance(answer, Exception):
            raise answer
        return answer

    def refuse(_value: str, _steps: int) -> bool:
        raise ValueError("missing )")

    for _ in range(2):
        with pytest.raises(ValueError, match="missing"):
            threads.matches("(", "a", refuse)
    with pytest.raises(MemoryError):
        threads.matches("a", "a", search)
    assert threads.matches("a", "a", search)


def test_the_event_loop_does_not_wait() -> None:
    threads, may_end = RegexThreads(), Event()
    threads.event_loop = get_ident()
    for _ in range(3):
        with pytest.raises(LongSearchError):
            threads.matches("a", "b", lambda _value, _steps: may_end.wait())
    may_end.set()
    wait_until(lambda: threads.known("a", "b"))
    assert threads.corrected == 1


def test_a_value_is_let_go_with_its_answer_though_the_thread_has_no_turn_for_a_while(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    class Value(str):
        """A text that can be referred to weakly."""

        __slots__ = ("__weakref__",)

    may_go_on, end = Event(), _Search.end

    def end_and_wait(search: _Search) -> None:
        end(search)
        may_go_on.wait(PATIENCE_S)

    monkeypatch.setattr(_Search, "end", end_and_wait)
    value = Value("a" * 1000)
    held = ref(value)
    assert RegexThreads().matches("x", value, lambda _value, _steps: True)
    del value
    assert held() is None
    may_go_on.set()
