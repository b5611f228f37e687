"""An output beyond the limit is refused before it is put together."""

import tracemalloc

import pytest

from amfast.template.errors import TemplateError
from amfast.template.functions import FUNCTIONS
from amfast.template.meter import OUTPUT_MAX
from amfast.template.templates import Templates

REPEATED = "{{range 200}}{{$}}{{end}}"
CALLED = '{{define "a"}}' + REPEATED + '{{end}}A{{template "a" .}}'
MIXED = '{{$x := "' + "x" * 500_000 + '"}}{{range 200}}{{$x}},{{end}}'
FIXED = '{{define "a"}}' + "x" * 500_000 + "{{end}}" + '{{template "a"}}' * 100


@pytest.mark.parametrize(
    "text", [REPEATED, CALLED, FIXED, MIXED], ids=["repeated", "called", "fixed", "mixed"]
)
def test_a_long_text_that_is_printed_too_often_takes_no_more_memory_than_the_limit(text):
    templates = Templates({})
    tracemalloc.start()
    try:
        with pytest.raises(TemplateError, match="the text is longer"):
            templates.text(text, "x" * 1_000_000)
        _, peak = tracemalloc.get_traced_memory()
    finally:
        tracemalloc.stop()
    assert peak < 2 * OUTPUT_MAX


def test_a_text_with_an_emoji_may_be_as_long_as_another():
    assert len(Templates({}).text("🔥{{range 15}}{{$}}{{end}}", "x" * 1_000_000)) == 15_000_001


def test_a_rendering_that_has_passed_the_length_that_can_be_used_is_stopped_without_an_error():
    assert Templates({}).text("{{range 1000000000}}ab{{end}}", None, stop_at=4) == "ababa"


@pytest.mark.parametrize(
    "function",
    ["html", "js", "toUpper", "urlUnescape", "printf `%q`", "toJson", "base64encode | base64decode"],
)
def test_a_long_text_is_converted_in_pieces_as_a_short_one_is_at_once(function):
    templates = Templates(FUNCTIONS)
    text = f"{{{{. | {function}}}}}"
    short = templates.text(text, "é<%C3%A4").strip('"')
    assert (
        templates.text(text, "é<%C3%A4x" * 9000).strip('"')
        == (short + templates.text(text, "x").strip('"')) * 9000
    )
