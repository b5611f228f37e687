"""What compiled code does to the texts of templates, beside plain Python."""

import random

import pytest

from amfast._ext.template.template_text import Escaper, html_escaped, joined

CODES = {"&": "&amp;", "<": "&lt;", ">": "&gt;", '"': "&#34;", "'": "&#39;", "+": "&#43;", "\0": "\ufffd"}


@pytest.mark.parametrize(
    "others", ["ab ~\x7f", "aß\xff", "a語\ud800", "a🔥\udc80"], ids=["ASCII", "1", "2", "4 bytes"]
)
def test_a_text_for_html_has_references_in_place_of_markup(others: str) -> None:
    rng = random.Random(1)
    for _ in range(1000):
        text = "".join(rng.choices([*others, *CODES, "x" * 9], k=rng.randrange(20)))
        assert html_escaped(text) == text.translate(str.maketrans(CODES))


def test_texts_are_joined_up_to_a_length() -> None:
    assert joined("; ", [], 0) == ""
    for items in (["a"], ["a", "ü", ""], ["ab"] * 9):
        whole = "; ".join(items)
        assert joined("; ", items, len(whole)) == whole
        assert joined("; ", items, len(whole) - 1) is None


def test_an_escaper_leaves_to_another_what_is_no_plain_text() -> None:
    def rest(*values: object) -> str:
        return f"rest{values}"

    texts = ["http://x/?a=1&b=[2]", "HTTP://x", "a b", "ü", "%20", "javascript:x"]
    assert [Escaper("url", rest)(text) for text in texts] == [
        *texts[:2],
        *[f"rest{(one,)}" for one in texts[2:5]],
        texts[5],
    ]
    assert [Escaper("start of url", rest)(text) for text in texts] == [
        texts[0],
        *[f"rest{(one,)}" for one in texts[1:]],
    ]
    assert [Escaper("html", rest)(*values) for values in (("<",), (5,), (True,), (), ("a", "b"))] == [
        "&lt;", "5", "rest(True,)", "rest()", "rest('a', 'b')",
    ]  # fmt: skip
