"""Programs of regular expressions beside Go's, and at sizes that no other engine takes."""

import json
import random
import subprocess
import sys

import pytest
import re2

from amfast._ext.matching.regex_search import Regex
from tests.support.expressions import VECTORS, choice, expression, values, values_of_choice, words

MANY = 1 << 40


def read(text: str) -> Regex:
    return Regex(f"^(?:{text})$".encode())


def test_expressions_match_what_go_says() -> None:
    """Recorded by tests/conformance/expressions/make.py."""
    different = []
    for text, expected in json.loads(VECTORS.read_text()):
        try:
            found = "".join(str(int(read(text).matches(value, MANY) is True)) for value in values(text))
        except ValueError as error:
            found = str(error)
        if found != expected:
            different.append((text, found, expected))
    assert different == []


@pytest.mark.parametrize("seed", range(5))
def test_a_search_that_is_broken_off_is_gone_on_with(seed: int) -> None:
    """However few steps may be looked at: those that others looked at before are not counted again."""
    rng = random.Random(seed)
    for _ in range(100):
        text = expression(rng)
        try:
            whole, broken = read(text), read(text)
        except ValueError:
            continue
        for value in values(text):
            found = broken.matches(value, 3)
            assert found in (None, whole.matches(value, MANY))
            assert broken.matches(value, MANY, is_apart=True) is whole.matches(value, MANY)


@pytest.mark.parametrize("seed", range(2))
def test_alternatives_that_begin_alike_match_what_re2_says(seed: int) -> None:
    rng = random.Random(seed)
    for _ in range(300):
        text = choice(rng)
        ours, theirs = read(text), re2.compile(f"^(?:{text})$")
        for value in values_of_choice(text):
            assert ours.matches(value, MANY) is bool(theirs.search(value)), (text, value)


@pytest.mark.parametrize("count", [100, 30_000])
@pytest.mark.parametrize(
    ("whole", "each"),
    [
        (".*({}):[0-9]+.*", "{}"),
        ("(?i).*({}).*", "{}"),
        (".*({}).*", r"\b{}:\d+"),
        ("(?i){}", ".*{}.*"),
    ],
)
def test_a_character_takes_as_many_steps_however_many_names_are_searched_for(
    whole: str, each: str, count: int
) -> None:
    rng = random.Random(1)
    names, message = words(rng, count), " ".join(words(rng, 5_000))
    program = read(whole.format("|".join(map(each.format, names))))
    most = 300 * len(message)
    assert program.matches(message, most) is False
    assert program.matches(f"{message} {names[77]}:9100 is down", most) is True


def test_names_of_scripts_are_known_however_they_are_written() -> None:
    for name in ("Old_Italic", "olditalic", "Old Italic", "^^Old_Italic".removeprefix("^^")):
        assert read(rf"\p{{{name}}}").matches("𐌀", MANY)


def test_a_value_that_leads_to_ever_more_states_takes_little_memory() -> None:
    program = read(".*a.{300}b.*")
    value = "".join(random.Random(1).choices("ac", k=20_000))
    assert program.matches(value, MANY) is False
    assert program.matches(value, 1_000) is None
    assert program.matches(f"{value}a{'c' * 300}b", MANY) is True


CROWD = """
import sys
from threading import Thread
from amfast._ext.runtime.allocator import keep_freed
from amfast._ext.matching.regex_search import Regex
keep_freed(1 << 16)  # what is freed is gone at once
sys.setswitchinterval(1e-6)
expression = Regex(("^(?:" + "|".join(f"pod-{number:05}[0-9]+" for number in range(5000)) + ")$").encode())
wrong = []
def search(first):
    for number in range(3000):
        if expression.matches(f"pod-{first:05}{number}", 1 << 40, is_apart=True) is not True:
            wrong.append(number)
threads = [Thread(target=search, args=(first,)) for first in range(16)]
for thread in threads: thread.start()
for thread in threads: thread.join()
print(len(wrong))
"""


def test_many_threads_may_search_for_one_expression() -> None:
    done = subprocess.run([sys.executable, "-c", CROWD], capture_output=True, text=True, check=False)
    assert (done.returncode, done.stdout) == (0, "0\n"), done.stderr


@pytest.mark.parametrize("text", [r"\p", r"a\P", r"[\p"])
def test_a_class_whose_name_is_cut_off_by_the_end_is_refused_as_in_go(text: str) -> None:
    with pytest.raises(ValueError, match=rf"invalid character class range: `\\{text[-1]}`$"):
        Regex(text.encode())
