"""The tables by which templates convert texts, beside plain Python."""

import random
import sys
from collections import Counter

import pytest

from amfast._ext.template.characters import Capitalizer, CharacterMap
from amfast._ext.template.escape import query_unescaped
from amfast.template.builtin import BUILTINS
from amfast.template.functions import FUNCTIONS

SHARING_SLOTS = [chr(code + step * 4096) for code in (0x61, 0xDF, 0xE9) for step in (0, 1, 13, 31)]


def converted(char: str) -> str:
    return ("", char.upper(), f"<{ord(char)}>", "🔥")[ord(char) // 4096 % 4 ^ ord(char) % 2]


def test_characters_that_push_each_other_out_of_the_table_are_converted_all_the_same() -> None:
    rng, table = random.Random(1), CharacterMap(converted)
    for _ in range(100):
        text = "".join(
            rng.choices([*SHARING_SLOTS, "\0", "\udcff", "\U0010ffff"], k=rng.choice((0, 1, 9, 600)))
        )
        assert table(text) == "".join(map(converted, text))


def test_a_conversion_that_fails_is_not_remembered() -> None:
    answers = {"a": "b"}
    table = CharacterMap(answers.__getitem__)
    with pytest.raises(KeyError):
        table("ac")
    answers["c"] = "d"
    assert table("ac") == "bd"


def test_a_long_word_stays_one_through_pauses_in_which_others_are_capitalized() -> None:
    others: list[str] = []
    title = Capitalizer(
        lambda _: "a", str.upper, str.lower, lambda *_: "", lambda: others.append(title("éÉ"))
    )
    assert title("É" * 40_000) == "É" + "é" * 39_999
    assert others == ["Éé", "Éé"]


@pytest.mark.parametrize(
    ("text", "wrong"), [(b"%", b"%"), (b"a%4", b"%4"), (b"%41%4g%", b"%4g"), (b"%`0", b"%`0")]
)
def test_the_first_wrong_code_of_a_query_is_named(text: bytes, wrong: bytes) -> None:
    with pytest.raises(ValueError, check=lambda error: error.args == (wrong,)):
        query_unescaped(text)


@pytest.mark.parametrize(
    "call", ["title", "toUpper", "toLower", "html", "js", "urlUnescape", "printf %q"], ids=str
)
def test_a_longer_text_takes_no_more_calls_of_python(call: str) -> None:
    name, *arguments = call.split()
    function = (FUNCTIONS.get(name) or BUILTINS[name]).call
    calls: Counter[int] = Counter()
    text = "Größe: очередь растёт, 磁盘 <b>%41+ "
    function(*arguments, text)
    for times in (1, 100):
        sys.setprofile(lambda _frame, event, _value, times=times: calls.update([times] * (event == "call")))
        try:
            function(*arguments, text * times)
        finally:
            sys.setprofile(None)
    assert calls[100] == calls[1]
