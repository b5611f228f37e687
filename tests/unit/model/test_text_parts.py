"""Long texts are written in parts, and come to the same."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from amfast.model import text_parts
from amfast.model.goquote import quote
from amfast.model.json_text import encode, encode_in_parts

TEXTS = st.text(st.sampled_from('ab\\"\n\x00\u2028é😀<&'), max_size=30)
VALUES = st.recursive(
    TEXTS | st.integers() | st.booleans() | st.none(),
    lambda inner: st.lists(inner, max_size=4) | st.dictionaries(TEXTS, inner, max_size=4),
)


@given(VALUES, st.integers(1, 7))
def test_json_in_parts_is_the_same(value: object, size: int) -> None:
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(text_parts, "PART_CHARS", size)
        assert encode_in_parts(value) == encode(value)


@given(TEXTS, st.integers(1, 7))
def test_a_long_text_is_quoted_in_parts_as_it_would_be_at_once(text: str, size: int) -> None:
    whole = quote(text)
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(text_parts, "PART_CHARS", size)
        assert quote(text) == whole
