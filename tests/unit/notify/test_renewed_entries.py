"""With ``muted-alerts-in-nflog``, Alertmanager renews entries without a message."""

import pytest

from amfast._ext.codec.pb import EntryFields
from amfast.model.timestamp import NS
from amfast.notify.log.formats import is_amendment

MUTED_FIELD = b"\x4a\x03\x07\xac\x02"
"""Field 9 of an entry, ``muted_alerts``, with the hashes 7 and 300."""


@pytest.mark.parametrize(
    ("firing", "after_s", "unknown", "is_message"),
    [
        ((1,), 60, MUTED_FIELD, False),
        ((1, 3), 60, MUTED_FIELD, True),
        ((1,), 3601, MUTED_FIELD, True),
        ((1,), 60, b"", True),
    ],
)
def test_an_entry_that_a_go_member_only_renews_beside_a_muted_alert_is_no_message(
    firing: tuple[int, ...], after_s: int, unknown: bytes, is_message: bool
) -> None:
    key = b"{}:{}", "page", "webhook", 0
    old = EntryFields(*key, 0, (1, 2), (), b"", b"", 7200 * NS)
    new = EntryFields(*key, after_s * NS, firing, (), b"", unknown, (after_s + 7200) * NS)
    assert is_amendment(new, old) != is_message
