"""Lists of addresses as people write them."""

import pytest

from amfast.config.mailboxes import mailboxes


@pytest.mark.parametrize(
    ("text", "boxes"),
    [
        ("a@x.org", [("", "a@x.org")]),
        (
            'a@x.org, Ops Team <ops@x.org>, "B, \\"C\\"" <b@x.org>',
            [("", "a@x.org"), ("Ops Team", "ops@x.org"), ('B, "C"', "b@x.org")],
        ),
        ("Zoë <zoë@bücher.example>", [("Zoë", "zoë@bücher.example")]),
        ("a@x.org,\n  b@x.org,\n", [("", "a@x.org"), ("", "b@x.org")]),
        ("a@x.org; b@x.org", [("", "a@x.org"), ("", "b@x.org")]),
        ("Ops: a@x.org, b@x.org;, c@x.org", [("", "a@x.org"), ("", "b@x.org"), ("", "c@x.org")]),
        ("a@x.org (on call (at night))", [("", "a@x.org")]),
        ('"a b"@[127.0.0.1]', [("", '"a b"@[127.0.0.1]')]),
        (" ,, ", []),
    ],
)
def test_addresses_are_found_with_their_names(text: str, boxes: list[tuple[str, str]]) -> None:
    assert mailboxes(text) == (boxes, [])


@pytest.mark.parametrize(
    ("text", "addresses", "problem"),
    [
        ("@x.org, a@x.org", ["a@x.org"], "no address at '@x.org, a@x.org'"),
        ("a@x.org b@x.org", ["a@x.org", "b@x.org"], "a comma is missing before 'b@x.org'"),
        ('"a\r\nRCPT"@x.org', [], "no address at '\"a\\r\\nRCPT\"@x.org'"),
        (f"a..b@x.org{' ' * 50}", [], f"no address at 'a..b@x.org{' ' * 30}…'"),
    ],
)
def test_a_malformed_entry_hides_no_other_address(text: str, addresses: list[str], problem: str) -> None:
    boxes, problems = mailboxes(text)
    assert ([box.address for box in boxes], problems) == (addresses, [problem])
