"""An output beyond the limit is refused before it is put together."""

import tracemalloc

import pytest

from amfast.template.errors import TemplateError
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
