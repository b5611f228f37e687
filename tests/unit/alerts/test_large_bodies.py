"""A large body of alerts is taken a part at a time, and ends as if it had been taken at once."""

import asyncio
import json
import random
from collections.abc import Callable, Sequence

import pytest

from amfast._ext.alerts.alert_parser import AlertParser, BodyEmpty, BodyError, PostedAlerts
from amfast._ext.alerts.table import Table
from amfast.alerts.store import PART_EFFORT, part_of
from amfast.model.alert import Alert
from amfast.runtime.slices import STEP_ITEMS
from amfast.web.message import Response, WebRequest, parse_target
from tests.support.alert_side import FAR_NS, AlertSide, body_of, make_store, stored
from tests.support.alerts import alert
from tests.support.virtual import VirtualClock, run_virtual
from tests.support.web import RealClock, StandIns, make_site

ALERTS = [
    {
        "labels": {"alertname": f"A{number % 7}", "instance": f"host-{number}"},
        "annotations": {"text": "é" * 40},
    }
    for number in range(8000)
]


def ask(site: object, body: bytes) -> Response:
    head = [(b"content-type", b"application/json")]
    return site.handle(WebRequest("POST", parse_target(b"/api/v2/alerts"), head, body))  # type: ignore[attr-defined]


def parser() -> AlertParser:
    return AlertParser(Table(1), classic_names=False, is_uri=bool)


@pytest.mark.parametrize("seed", range(20))
def test_the_parts_of_an_array_hold_its_elements_in_their_order(seed: int) -> None:
    rng = random.Random(seed)
    values = ["1", '"a,]"', '{"a": [1, {}]}', "[]", "null", '"\\""', "-1.5e3"]
    elements = [f'{{"x": {one}, "labels":{{"a":"é"}}}}' for one in rng.choices(values, k=rng.randint(1, 30))]
    spaced = [f"{rng.choice(['', ' ', chr(10)])}{one}{rng.choice(['', chr(9)])}" for one in elements]
    body = f" [{','.join(spaced)}] behind it".encode()
    intake = parser()
    if seed % 2:
        intake.post(body, 0, 0, FAR_NS)  # then they are expected
    start, found, counts = 0, [], 0
    while start or not found:
        count, following = intake.check_part(body, start, rng.randint(1, 1000))
        found += json.loads(part_of(body, start, following).removesuffix(b" behind it"))
        start, counts = following, counts + count
    assert found == [json.loads(one) for one in elements]
    assert counts == len(elements)


@pytest.mark.parametrize(
    "body", ["", " ", "{}", "[", "[A", "[A,", "[A,]", "[A, ]", "[A A]", "1", "[tru]", '["a]']
)
def test_what_is_no_array_of_alerts_is_refused_wherever_it_is_cut(body: str) -> None:
    def check_all(text: bytes) -> None:
        start = 0
        while start := parser().check_part(text, start, 1)[1]:
            pass

    with pytest.raises((BodyEmpty, BodyError)):
        check_all(body.replace("A", '{"labels":{"a":"1"}}').encode())


def test_an_empty_array_is_one_part_without_alerts() -> None:
    assert parser().check_part(b" [ ]", 0, 1) == (0, 0)


@pytest.mark.parametrize(
    "alerts",
    [
        ALERTS,
        [{"labels": {"a": str(number)}} for number in range(3000)],
        [{"labels": {"a": "x" * PART_EFFORT}}],
        [{"labels": {f"l{number}": "1" for number in range(7000)}}],
    ],
    ids=["many", "small ones", "a large one", "many labels"],
)
def test_a_body_that_takes_long_is_not_stored_in_one_turn(alerts: list[object]) -> None:
    store = make_store(RealClock())
    assert store.try_post(json.dumps(alerts).encode(), FAR_NS) is None
    assert not stored(store)


def test_a_batch_of_prometheus_is_answered_at_once_and_a_larger_one_if_its_alerts_are_known() -> None:
    site = make_site(StandIns(RealClock()))
    alerts = [{**one, "annotations": {"text": "x" * 800}} for one in ALERTS[:1000]]

    async def main() -> None:
        for body in json.dumps(alerts[:256]).encode(), json.dumps(alerts).encode():
            assert (await ask(site, body)).status == 200  # they get their groups in turns
            assert isinstance(ask(site, body), Response)

    asyncio.run(main())


def test_a_body_in_parts_is_stored_as_the_whole_and_others_have_turns() -> None:
    async def main(clock: VirtualClock) -> None:
        whole, parts = make_store(clock), make_store(clock)
        alerts = [*ALERTS[:3000], {"labels": {}}, *ALERTS[3000:], {"labels": {"": "x"}}, ALERTS[5]]
        body = json.dumps(alerts).encode()
        at_once = whole.post(body, FAR_NS)
        turns = 0

        async def count_turns() -> None:
            nonlocal turns
            while True:
                await asyncio.sleep(0)
                turns += 1

        counting = asyncio.ensure_future(count_turns())
        posted: list[PostedAlerts] = []
        await parts.post_in_parts(body, FAR_NS, posted.append)
        counting.cancel()
        assert turns >= len(posted) > max(5, len(body) // PART_EFFORT)
        assert stored(parts) == stored(whole)
        assert sum(some.stored for some in posted) == at_once.stored
        assert sum(some.firing for some in posted) == at_once.firing
        assert [one for some in posted for one in some.complaints or ()] == at_once.complaints

    run_virtual(main)


@pytest.mark.parametrize(
    "spoil",
    [
        lambda body: body[:-1],
        lambda body: body[:-1] + b', {"labels": {"a": 1}}]',
        lambda body: body[:-1] + b', {"labels": {"a": "1"}, "startsAt": "yesterday"}]',
        lambda body: body[:-1] + b', {"annotations": {}}]',
        lambda body: body[:-1] + b', {"labels": {"a": "1"}, "generatorURL": "::"}]',
    ],
    ids=["no end", "a number", "no time", "no labels", "no URL"],
)
def test_one_wrong_alert_keeps_a_large_body_from_being_stored(spoil: Callable[[bytes], bytes]) -> None:
    stand_ins = StandIns(RealClock())
    site = make_site(stand_ins)

    async def main() -> tuple[Response, Response]:
        body = spoil(json.dumps(ALERTS).encode())
        assert len(body) > PART_EFFORT
        large = await ask(site, body)  # type: ignore[misc]
        assert not stored(stand_ins.side.store)
        return large, ask(site, spoil(json.dumps(ALERTS[:1]).encode()))

    large, small = asyncio.run(main())
    assert large.status == small.status
    assert large.status in {400, 422}
    assert large.body.replace(b"8000", b"1") == small.body


ODD = (
    b' [ {"labels":{"a":"\\ud83d\\ude00 \xc3\xa9,]"},"x":[-1.5e3,true,null,{}]} ,\n'
    b'{"labels":{"a":"2"},"endsAt":"2090-01-01T00:00:00Z"},{"labels":{}},{"labels":{"a":"3"}} ] behind it'
)


@pytest.mark.parametrize(
    "body",
    [
        ODD,
        ODD.replace(b'"3"', b"3"),
        ODD.replace(b'{"labels":{}}', b"{}"),
        ODD.replace(b'{"labels":{}}', b"123"),
        ODD.replace(b"} ] b", b"},] b"),
        ODD.replace(b"true", b"trux"),
        ODD.partition(b"] b")[0],
        b"  null ",
        b" [  ] ",
        b" 123",
        b"   ",
    ],
)
def test_a_body_that_arrives_in_pieces_ends_as_the_whole_wherever_it_is_cut(body: bytes) -> None:
    async def outcome(clock: VirtualClock, *pieces: bytes) -> object:
        store, rest = make_store(clock), list(pieces[1:])
        posted: list[PostedAlerts] = []

        async def read_on(_kept_bytes: int) -> bytes:
            return rest.pop(0) if rest else b""

        try:
            await store.post_in_parts(pieces[0], FAR_NS, posted.append, read_on if rest else None)
        except ValueError as error:
            return repr(error)
        assert not rest
        return [one.labels for one in store], [one for part in posted for one in part.complaints or ()]

    async def main(clock: VirtualClock) -> None:
        whole = await outcome(clock, body)
        for at in range(len(body)):
            assert await outcome(clock, body[:at], body[at:]) == whole, at
        assert await outcome(clock, *(bytes([byte]) for byte in body)) == whole

    run_virtual(main)


def test_a_large_silence_that_is_none_is_refused() -> None:
    site = make_site(StandIns(RealClock()))

    async def main() -> Response:
        body = json.dumps({"matchers": "x" * 20_000}).encode()
        head = [(b"content-type", b"application/json")]
        return await site.handle(WebRequest("POST", parse_target(b"/api/v2/silences"), head, body))  # type: ignore[misc, no-any-return]

    assert asyncio.run(main()).status == 400


def test_what_follows_from_many_new_alerts_is_done_in_steps_and_then_recorded() -> None:
    async def main(clock: VirtualClock) -> None:
        side = AlertSide(clock, "route: {receiver: d, group_by: [i]}\nreceivers: [{name: d}]")
        store, recorded = side.store, []

        def record_alerts(alerts: Sequence[tuple[bool, Alert]]) -> None:
            """Record alerts, and look for their groups as the dispatcher does."""
            groups = {group.labels["i"] for group in side.dispatcher.groups()}
            recorded.extend(alert.labels["i"] for _, alert in alerts)
            assert groups >= set(recorded)

        store.record(record_alerts)
        longest = [0]
        place = store.place
        store.place = lambda some: (longest.append(len(some)), place(some))  # type: ignore[assignment]
        store.try_post(body_of(*(alert(i=str(number)) for number in range(3 * STEP_ITEMS))), FAR_NS)
        assert store.is_behind
        assert len(list(side.dispatcher.groups())) == STEP_ITEMS
        catching_up = asyncio.ensure_future(store.catch_up())
        await clock.sleep(0)
        store.try_post(body_of(alert(i="one more")), FAR_NS)
        assert store.is_behind, "it waits for the others"
        await store.catch_up()
        assert not store.is_behind
        assert len(list(side.dispatcher.groups())) == len(recorded) == 3 * STEP_ITEMS + 1
        assert max(longest) == STEP_ITEMS
        await catching_up

    run_virtual(main)
