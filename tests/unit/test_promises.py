"""What the manual promises of delivery has tests that do not know how delivery works."""

import re

from tests.support import durations
from tests.support.durations import ROOT
from tests.support.promises import FOLDER, promised_tests

INSIDE = re.compile(r"amfast\.(notify|dispatch)|\.app\b")


def test_each_section_of_the_page_has_its_list_of_behaviours():
    headings = re.findall(r"^## (.+)", (ROOT / "docs/reference/delivery.md").read_text(), re.MULTILINE)
    anchors = {heading.lower().replace(" ", "-") for heading in headings} - {"what-is-not-promised"}
    assert {path.stem for path in FOLDER.iterdir()} == anchors


def test_the_test_of_each_behaviour_exists():
    assert promised_tests() - durations.defined() == set()


def test_those_tests_use_only_the_public_surface():
    paths = {function.path for function in promised_tests()}
    assert {path for path in paths if INSIDE.search((ROOT / path).read_text())} == set()
