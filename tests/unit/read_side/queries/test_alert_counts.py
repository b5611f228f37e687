"""Completion of labels, search for words, and counts of alerts by silence, against plain twins."""

import json
import random
from collections import Counter
from typing import Any

import pytest

from amfast.model.alert import Alert
from amfast.model.silence import MatcherSpec, Silence
from amfast.model.timestamp import NS
from amfast.web.ports import AlertFilter, LabelsAsked
from tests.support.alert_side import AlertSide, post
from tests.support.alerts import alert
from tests.support.virtual import VirtualClock, run_virtual

CONFIG = "route: {receiver: d, group_by: [alertname]}\nreceivers: [{name: d}]"
FAR_S = 4_000_000_000
TEXTS = ("Web", "web-1", "db", "Größe", "ÄRGER", "https://web.example/", "a" * 70, "")


def some_alerts(seed: int, count: int = 300) -> list[Alert]:
    rng = random.Random(seed)
    return [
        alert(
            alertname=f"A{number}",
            team=rng.choice(TEXTS),
            part=rng.choice(TEXTS),
            ends=FAR_S,
            annotations={"summary": rng.choice(TEXTS)},
        )
        for number in range(count)
    ]


def has_word(one: Alert, word: str) -> bool:
    """Whether the search must find a word in an alert."""
    notes = [text for text in one.annotations.values() if not text.startswith("https://")]
    return any(word.lower() in text.lower() for text in (*one.labels.values(), *notes))


@pytest.mark.parametrize(
    "words", [["web"], ["WEB-"], ["größe"], ["ärger"], ["a" * 70], ["db", "web"], ["nowhere"], ["a2"]]
)
def test_words_are_found_in_labels_and_annotations_in_any_case(words: list[str]) -> None:
    alerts = some_alerts(1)

    async def scenario(clock: VirtualClock) -> list[str]:
        side = AlertSide(clock, CONFIG)
        await side.dispatcher.run()
        post(side.store, *alerts)
        listed = json.loads(b"".join(side.queries.alerts(AlertFilter(words=words))))
        return sorted(one["labels"]["alertname"] for one in listed)

    wanted = [one.labels["alertname"] for one in alerts if all(has_word(one, word) for word in words)]
    assert run_virtual(scenario) == sorted(wanted)


@pytest.mark.parametrize(
    ("part", "name"), [("", ""), ("we", ""), ("", "team"), ("WEB", "part"), ("x", "no such")]
)
def test_labels_are_counted_those_that_begin_as_typed_first(part: str, name: str) -> None:
    alerts = some_alerts(2)

    async def scenario(clock: VirtualClock) -> Any:
        side = AlertSide(clock, CONFIG)
        await side.dispatcher.run()
        post(side.store, *alerts)
        return json.loads(await side.queries.labels(AlertFilter(), LabelsAsked(part, name, 10)))

    found = run_virtual(scenario)
    pairs = Counter(pair for one in alerts for pair in one.labels.items() if pair[1])
    names = Counter(pair[0] for one in alerts for pair in one.labels.items() if pair[1])
    assert {it["name"]: it["alerts"] for it in found["names"]} == {
        key: count for key, count in names.items() if part.lower() in key and name in ("", key)
    }
    assert all(pairs[it["name"], it["value"]] == it["alerts"] for it in found["labels"])

    def place(count: int, value: str) -> tuple[bool, int]:
        return not value.lower().startswith(part.lower()), -count

    fitting = sorted(
        place(count, value)
        for (key, value), count in pairs.items()
        if part.lower() in value.lower() and name in ("", key)
    )
    assert [place(it["alerts"], it["value"]) for it in found["labels"]] == fitting[:10]


def test_an_alert_is_found_by_its_fingerprint() -> None:
    async def scenario(clock: VirtualClock) -> None:
        side = AlertSide(clock, CONFIG)
        await side.dispatcher.run()
        post(side.store, *some_alerts(4))
        wanted = json.loads(b"".join(side.queries.alerts(AlertFilter())))[7]
        (found,) = json.loads(b"".join(side.queries.alerts(AlertFilter(words=[wanted["fingerprint"]]))))
        assert found == wanted

    run_virtual(scenario)


def test_each_silence_is_shown_with_the_alerts_that_it_matches() -> None:
    alerts = some_alerts(3)

    async def scenario(clock: VirtualClock) -> tuple[dict[str, str], dict[str, int], dict[str, int]]:
        side = AlertSide(clock, CONFIG)
        await side.dispatcher.run()
        post(side.store, *alerts)
        now_ns = clock.now_ns()

        def silence(name: str, value: str, starts_ns: int = now_ns) -> str:
            matchers = ((MatcherSpec(0, name, value),),)
            return side.silences.set(Silence("", matchers, starts_ns, now_ns + 99 * NS, 0, "me", "", {}))

        ids = {"web": silence("team", "Web"), "none": silence("team", "other")}
        ids["later"] = silence("part", "db", now_ns + 50 * NS)
        ids["over"] = silence("part", "Web")
        side.silences.expire(ids["over"])
        of_all, of_some = [
            json.loads(await side.queries.silenced(wanted))
            for wanted in (AlertFilter(), AlertFilter(words=["db"]))
        ]
        return ids, of_all, of_some

    ids, of_all, of_some = run_virtual(scenario)
    for counted, looked_at in ((of_all, alerts), (of_some, [one for one in alerts if has_word(one, "db")])):
        assert counted == {
            ids["web"]: sum(one.labels.get("team") == "Web" for one in looked_at),
            ids["later"]: sum(one.labels.get("part") == "db" for one in looked_at),
            ids["over"]: sum(one.labels.get("part") == "Web" for one in looked_at),
        }
    assert of_all != of_some
