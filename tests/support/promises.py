"""Reads ``tests/promises/``: the behaviours that each section of the manual's page on delivery promises."""

import yaml

from tests.support.durations import ROOT, Function

FOLDER = ROOT / "tests" / "promises"


def promised_tests() -> set[Function]:
    """Each of these fails when the mechanism of its behaviour is switched off."""
    sections = (yaml.load(path.read_text(), yaml.CSafeLoader) for path in FOLDER.glob("*.yml"))
    return {Function.of(test) for section in sections for test in section.values()}
