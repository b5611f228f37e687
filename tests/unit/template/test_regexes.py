"""Neither large expressions nor the cache of results let a template do more than its budget allows."""

import pytest
import re2

from amfast.template import gotime, regexes
from amfast.template.loading import load_templates
from amfast.template.values import FunctionError


@pytest.mark.parametrize("length", [150, 1500], ids=["remembered", "too long for that"])
def test_a_repeated_search_costs_as_many_steps_as_the_first(length: int) -> None:
    regexes.matches("(a+)b", "")
    regexes.work()
    text, costs = "a" * length + "b", []
    for _ in range(2):
        assert regexes.matches("(a+)b", text)
        assert regexes.replace_all("(a+)b", "$1", text) == "a" * length
        costs.append(regexes.work())
    assert costs[0] == costs[1] > 0


SLOW_TO_COMPILE = {
    "in a row": "a{0,1000}" * 40,
    "as alternatives": "|".join(f"{letter}{{0,1000}}" for letter in "abcdefghijklmnopqrstuvwxyz"),
    "of classes": "[a-z]{1,1000}" * 40,
    "not greedy": "a{0,1000}?" * 40,
    "nested": "(?:(?:a?b?c?d?e?f?g?h?){30}){30}" * 4,
}


@pytest.mark.parametrize("pattern", SLOW_TO_COMPILE.values(), ids=SLOW_TO_COMPILE)
def test_an_expression_that_repeats_too_much_is_refused_before_re2_sees_it(pattern: str, monkeypatch) -> None:
    monkeypatch.delattr(re2, "compile")
    for call in (lambda: regexes.matches(pattern, "a"), lambda: regexes.replace_all(pattern, "", "a")):
        with pytest.raises(FunctionError, match=r"expression too large: .* with its repetitions written out"):
            call()


def test_too_many_large_classes_are_named_as_the_cause() -> None:
    with pytest.raises(FunctionError, match="expression too large: it repeats large classes"):
        regexes.matches(r"\pL{1000}", "a")


def test_an_expression_that_cuts_a_text_to_the_longest_message_of_a_chat_is_taken() -> None:
    assert regexes.replace_all("(?s)^(" + ".{0,1000}" * 4 + ".{0,96}).*", "$1", "é" * 5000) == "é" * 4096


@pytest.mark.parametrize(
    "pattern",
    ["a{0,1000}" * 7, "(?:" + "a{0,1000}" * 450 + "){0}", "(?i)[" + r"\pL\PL" * 300 + "]"],
    ids=["repetitions", "dropped repetitions", "classes"],
)
def test_an_expression_that_is_slow_to_compile_costs_a_rendering_many_steps(pattern: str) -> None:
    regexes.work()
    regexes.matches(pattern, "")
    assert regexes.work() > 400_000


@pytest.mark.parametrize("call", ['match "{}" .Status', '.Status | reReplaceAll "{}" ""'])
def test_a_constant_expression_that_is_too_large_is_named_when_the_configuration_loads(call: str) -> None:
    templates = load_templates([], lambda: gotime.ZERO)
    assert "fails: expression too large" in templates.problem("{{ " + call.format("a{0,1000}" * 40) + " }}")
    assert templates.problem("{{ " + call.format("a{0,1000}") + " }}") is None


def test_no_match_lies_inside_a_character() -> None:
    assert not regexes.matches(r"\B", "aéb")
    assert regexes.matches(r"\B", "aéé")
    assert regexes.replace_all(r"\B", "-", "_🔥% aéb éé") == "_🔥-%- aéb -é-é-"
