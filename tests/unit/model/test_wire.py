"""Values travel between members with named fields, and foreign bytes give a value of the declared type or an error."""

import random
from contextlib import suppress

import msgpack
import pytest
from msgspec import Struct, inspect

from amfast.cluster.questions import Question
from amfast.daemon import integration_changes, own_alerts, peer_episodes
from amfast.history import lookups
from amfast.history.counting import HistoryCounts
from amfast.history.descriptions import Descriptions
from amfast.history.extent import Extent
from amfast.history.own_views import RecordedChange
from amfast.history.sightings import Sighting
from amfast.model.wire import Int64, Natural, check_json, pack, unpack
from amfast.read_side.answers import cluster_answers, health_check, member_clocks


class Sample(Struct, frozen=True):
    text: str
    age: Natural = 0
    hashes: tuple[Int64, ...] = ()
    records: bytes = b""


def test_fields_travel_by_name_and_an_unknown_one_is_ignored():
    sample = Sample("a", 1, (-2,), b"\xff")
    fields = msgpack.unpackb(pack(sample))
    assert fields == {"text": "a", "age": 1, "hashes": [-2], "records": b"\xff"}
    assert unpack(pack({"new": [1], **fields}), Sample) == sample


def test_half_a_surrogate_pair_is_replaced():
    assert unpack(pack(Sample("a\udcff")), Sample).text == "a?"


@pytest.mark.parametrize(
    "data",
    [
        b"",
        pack({}),
        pack(["a"]),
        pack({"text": 1}),
        pack({"text": "a", "age": -1}),
        pack({"text": "a", "hashes": [1 << 63]}),
        pack({"text": "a", "records": "YQ=="}),
        pack({"text": "a"}) + b"\0",
        pack({"text": "abc"}).replace(b"abc", b"\xed\xa0\x80"),
        b"\x91" * 100_000,
        b"\xdd\x00\x0f\x00\x00" * 1000 + b"\xc6\x00\x0f\x00\x00" + bytes(15 << 16),
        b'{"text":"a"}',
    ],
    ids=range(12),
)
def test_what_is_not_of_the_type_is_one_kind_of_error(data):
    with pytest.raises(ValueError):
        unpack(data, Sample)


def test_damaged_bytes_raise_no_other_error():
    rng = random.Random(1)
    whole = pack(Sample("abc", 1000, (1, -1 << 40), b"xyz"))
    for _ in range(5000):
        data = bytearray(whole)
        for _ in range(rng.randint(1, 4)):
            data[rng.randrange(len(data))] = rng.randrange(256)
        with suppress(ValueError):
            unpack(bytes(data), Sample)


@pytest.mark.parametrize(
    "value", [b"a", {b"a": 1}, float("nan"), msgpack.Timestamp(1), msgpack.ExtType(1, b"")]
)
def test_an_untyped_part_may_have_only_what_json_has(value):
    with pytest.raises((TypeError, ValueError)):
        check_json(unpack(msgpack.packb([value]), list))


def test_no_declared_value_travels_by_position():
    modules = integration_changes, own_alerts, peer_episodes, cluster_answers, health_check, member_clocks
    questions = [
        value for module in modules for value in vars(module).values() if isinstance(value, Question)
    ]
    declared = [kind for question in questions for kind in (question.request, question.answer)]
    of_history = (
        lookups._Request,
        lookups._Selection,
        HistoryCounts,
        Descriptions,
        Extent,
        RecordedChange,
        Sighting,
    )
    assert len(questions) == 10
    for kind in (*declared, *of_history):
        described = repr(inspect.type_info(kind))
        assert described.startswith("StructType")
        # The progress of a node is added by itself, and is never sent.
        assert described.count("NamedTupleType") == (kind is lookups._Request)
