"""The cache of results does not let a template do more than its budget allows."""

from __future__ import annotations

import pytest

from amfast.template import regexes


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
