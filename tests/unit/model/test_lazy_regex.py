"""An expression is compiled at its first use."""

import pkgutil
import re
import sys
from importlib import import_module

import pytest

import amfast
from amfast.model.lazy_regex import lazy_regex


def test_an_expression_has_the_methods_and_flags_of_a_compiled_one():
    word = lazy_regex("(?P<word>[a-z]+)", re.IGNORECASE)
    assert word.fullmatch("Disk")["word"] == "Disk"
    assert word.sub("-", "Disk full") == word.sub("-", "CPU high") == "- -"
    assert word.flags == re.compile(word.pattern, re.IGNORECASE).flags


def test_nothing_is_compiled_before_the_first_use():
    unbalanced = lazy_regex("(")
    with pytest.raises(re.error):
        unbalanced.match("")


def test_every_expression_of_amfast_compiles():
    for module in pkgutil.walk_packages(amfast.__path__, "amfast."):
        import_module(module.name)
    lazy = type(lazy_regex(""))
    expressions = [
        expression
        for name, module in list(sys.modules.items())
        if name.startswith("amfast.")
        for expression in vars(module).values()
        if type(expression) is lazy
    ]
    assert len(expressions) > 100
    for expression in expressions:
        assert expression.groups >= 0
