"""The words of events against the official protobuf library, which knows the messages from their field numbers."""

import json
from copy import replace
from typing import Any

import pytest
from google.protobuf import (
    json_format,
)
from hypothesis import given
from hypothesis import strategies as st

from amfast.events import (
    AlertCreated,
    AlertGrouped,
    AlertResolved,
    Event,
    GroupInfo,
    InhibitionMuted,
    Notified,
    SilenceCreated,
    SilenceMuted,
    SilenceUpdated,
    Started,
    Stopped,
)
from amfast.matching.matcher import Matcher, MatchType
from amfast.model.alert import Alert
from amfast.model.labels import make_labels
from amfast.model.silence import MatcherSpec, Silence
from amfast.model.timestamp import NS, ZERO, Time
from amfast.telemetry.recorder.event_format import kind_of, written
from amfast.telemetry.recorder.event_forms import json_form, protobuf_form
from tests.support.official_events import (
    OFFICIAL,
    OFFICIAL_V2,
)

NOW_NS = 1_800_000_000 * NS + 120_000_000
EQUAL = Matcher(MatchType.EQUAL, "a", 'x"')
REGEXP = Matcher(MatchType.REGEXP, "b", "y.*")
ALERT = Alert(
    make_labels({"alertname": "A", "b": "\u20ac"}), {"t": "a\tb<\u2028"}, Time(5 * NS + 1), ZERO, Time(0)
)
GROUP = GroupInfo('{}:{a="b"}', {"b": "1", "a": "2"}, "r")
SILENCE = Silence(
    "id", ((MatcherSpec(3, "a", "("), MatcherSpec(2, "b c", "v")), (MatcherSpec(9, "d", ""),)),
    0, 7_000_000, NOW_NS, "me", "why", {"ticket": "7", "empty": ""},
)  # fmt: skip
EVENTS: list[Event] = [
    Started("0.34.0", "(python)"),
    Started("", ""),
    Stopped(),
    AlertCreated(ALERT),
    AlertGrouped(replace(ALERT, ends_at=Time(NOW_NS)), GROUP),
    AlertResolved(replace(ALERT, labels={}, annotations={}), GROUP._replace(matchers=(EQUAL, REGEXP), uuid="u")),
    Notified((ALERT,), (1, 2**64 - 1), (), (3,), GROUP, 3_600_500_000_000, "some alerts resolved", 7, "webhook", 1),
    Notified((), (), (), (), GROUP, 0, "unheard of", 0, "email", 0),
    SilenceCreated(SILENCE),
    SilenceUpdated(replace(SILENCE, matcher_sets=())),
    SilenceMuted(SILENCE, {"a": "b"}, 2**63),
    InhibitionMuted("", (EQUAL,), (REGEXP,), ("b", "a"), {"a": "b"}, 1, 2),
]  # fmt: skip


def as_json(event: Event, position: int = 0, *, is_v2: bool = False, at_ns: int = NOW_NS) -> dict[str, Any]:
    return json.loads(written(event, at_ns, "host", position, json_form(is_v2)))


def as_protobuf(event: Event, position: int = 0, *, is_v2: bool = False) -> bytes:
    return written(event, NOW_NS, "host", position, protobuf_form(is_v2))


def both_forms(event: Event, position: int = 0) -> tuple[dict[str, Any], dict[str, Any]]:
    """The JSON text, read, and what the official library makes JSON of when it is given our binary form."""
    read = OFFICIAL.FromString(as_protobuf(event, position))
    assert read.SerializeToString(deterministic=True) == as_protobuf(event, position)
    return as_json(event, position), json_format.MessageToDict(read)


@pytest.mark.parametrize("event", EVENTS, ids=kind_of)
def test_both_forms_of_an_event_say_the_same_to_the_official_library(event):
    ours, theirs = both_forms(event, 3)
    assert ours == theirs
    assert ours["clusterPosition"] == 3


@pytest.mark.parametrize("event", EVENTS, ids=kind_of)
def test_both_forms_of_the_schema_v2_say_the_same_to_the_official_library(event):
    ours = as_json(event, 3, is_v2=True)
    assert ours == json_format.MessageToDict(OFFICIAL_V2.FromString(as_protobuf(event, 3, is_v2=True)))
    assert ours["clusterPosition"] == "3"


def test_only_the_schema_v2_has_maps_and_the_annotations_of_a_silence():
    event = SilenceMuted(SILENCE, {"a": "b"}, 1)
    old, new = (as_json(event, is_v2=is_v2)["data"]["silenceMutedAlert"] for is_v2 in (False, True))
    assert old["mutedAlert"]["labels"] == {"labels": [{"key": "a", "value": "b"}]}
    assert "annotations" not in old["silence"]
    assert new["mutedAlert"]["labels"] == {"a": "b"}
    assert new["silence"]["annotations"] == {"empty": "", "ticket": "7"}


@given(
    st.dictionaries(st.text(max_size=5), st.text(max_size=9), max_size=3),
    st.integers(ZERO.ns, 253_402_300_799 * NS),
    st.integers(0, 315_576_000_000 * NS),
    st.integers(0, 2**64 - 1),
)
def test_whatever_an_alert_says_both_forms_agree(labels, at_ns, interval_ns, number):
    alert = Alert(make_labels(labels), labels, Time(at_ns, 3600), Time(at_ns), Time(0))
    event = Notified((alert,), (number,), (), (), GROUP, interval_ns, "", number, "w", 0)
    ours, theirs = both_forms(event)
    assert ours == theirs
    in_v2 = OFFICIAL_V2.FromString(as_protobuf(event, is_v2=True))
    assert as_json(event, is_v2=True) == json_format.MessageToDict(in_v2)


@pytest.mark.parametrize(
    ("ns", "text"),
    [
        (0, "1970-01-01T00:00:00Z"),
        (120_000_000, "1970-01-01T00:00:00.120Z"),
        (1_000, "1970-01-01T00:00:00.000001Z"),
        (1, "1970-01-01T00:00:00.000000001Z"),
        (-1, "1969-12-31T23:59:59.999999999Z"),
        (ZERO.ns, "0001-01-01T00:00:00Z"),
    ],
)
def test_a_time_has_digits_in_threes(ns, text):
    created = as_json(AlertCreated(replace(ALERT, starts_at=Time(ns))))
    assert created["data"]["alertCreated"]["alert"]["startsAt"] == text


@pytest.mark.parametrize("ns", [ZERO.ns - 1, 253_402_300_800 * NS])
def test_a_time_that_the_mapping_cannot_say_is_refused(ns):
    with pytest.raises(ValueError, match="years 1 to 9999"):
        as_json(AlertCreated(replace(ALERT, starts_at=Time(ns))))


def test_a_text_without_utf8_is_refused_in_both_forms():
    event = SilenceCreated(replace(SILENCE, comment="\ud800"))
    for write in (as_json, as_protobuf):
        with pytest.raises(ValueError):
            write(event)


def test_an_alert_is_resolved_as_of_the_time_it_was_recorded():
    event = AlertCreated(replace(ALERT, ends_at=Time(NOW_NS)))
    before, then = (
        as_json(event, at_ns=at_ns)["data"]["alertCreated"]["alert"] for at_ns in (NOW_NS - 1, NOW_NS)
    )
    assert ("resolved" in before, then["resolved"]) == (False, True)
