"""PyYAML is loaded quickly, and works as a whole for whoever else uses it."""

from __future__ import annotations

import datetime as dt
import re

from amfast.config.libyaml import yaml


def test_the_python_classes_of_pyyaml_work() -> None:
    text = "a: 2001-12-14\nb: [0x1f, yes, 1.5]\n"
    assert yaml.load(text, Loader=yaml.SafeLoader) == {"a": dt.date(2001, 12, 14), "b": [31, True, 1.5]}
    assert yaml.dump({"a": "1"}, Dumper=yaml.SafeDumper) == "a: '1'\n"


def test_other_modules_compile_their_expressions_as_ever() -> None:
    assert isinstance(re.compile("[0-9]"), re.Pattern)
