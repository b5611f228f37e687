"""An expression matches the same values wherever it stands, and whether it came before or after the alerts.

Several indexes and caches spare a node most searches. What they say is held against the search itself, which
``test_regex_search.py`` holds against Go.
"""

import json
import random
from collections.abc import Iterable

import pytest

from amfast._ext.matching.regex_search import Regex
from amfast.matching.matcher import Matcher, MatchType
from amfast.web.ports import AlertFilter
from tests.support.alert_side import AlertSide, post
from tests.support.alerts import alert
from tests.support.expressions import choice, expression, values, values_of_choice
from tests.support.muted_flushes import REGEXP, Flushed, silence
from tests.support.states import silencing
from tests.support.virtual import VirtualClock, run_virtual

SEEDS = range(4)
CONFIG = "route: {receiver: d, group_wait: 1s, group_interval: 1s}\nreceivers: [{name: d}]\n"
EXAMPLES = [
    ("(?i)db-prod-.*", "DB-Prod-1"),
    ("(?i)DB-PROD-1", "DB-PROD-1"),
    ("(?i:zürich)-[0-9]+", "ZÜRICH-12"),
    ("(?i)kelvin", "\u212aelvin"),
    ("(?s)disk.*full", "disk is\nfull"),
    (r"disk\sfull", "disk\nfull"),
    ("disk[^x]full", "disk\nfull"),
    (r"a(\n|b)+c", "a\n\nc"),
    ("(?i)db-.*", "DB-" + "x" * 300),
]


def matches(text: str, value: str) -> bool:
    return Regex(f"^(?:{text})$".encode()).matches(value, 1 << 40) is True


def drawn(rng: random.Random, count: int) -> tuple[list[str], list[str]]:
    """Draw expressions that a missing label does not match, and values of which each matches some."""
    texts, found = [], set()
    while len(texts) < count:
        is_choice = rng.random() < 0.2
        text = choice(rng) if is_choice else expression(rng)
        some = [value for value in (values_of_choice if is_choice else values)(text) if value]
        if rng.random() < 0.5:  # Indexes go by such plain text.
            flags, word = rng.choice(["", "(?i)", "(?s)", "(?is)"]), rng.choice(["db-", "Prod", "straße"])
            text = f"{flags}{word}({text})"
            some = [rng.choice([word, word.upper(), word.lower()]) + value for value in some]
        try:
            if not matches(text, "") and any(matches(text, value) for value in some):
                texts.append(text)
                found.update(some)
        except ValueError:
            continue
    return texts, sorted(found)


def fire(side: AlertSide, hosts: Iterable[str]) -> None:
    post(side.store, *(alert(alertname="A", host=host, ends=1000) for host in hosts))


def listed(side: AlertSide, wanted: AlertFilter) -> list[dict]:
    return json.loads(b"".join(side.queries.alerts(wanted)))


def hosts_of(alerts: list[dict]) -> set[str]:
    return {one["labels"].get("host") for one in alerts}


def silenced_in_flush(side: AlertSide, pipeline: Flushed) -> set[str]:
    alerts = pipeline.alerts
    asked = alerts.marked(0, len(alerts), side.mutes.silence_marks())
    return {
        alerts.labels_at(at)["host"]
        for at, key in asked
        if silencing(side.silences, alerts.labels_at(at), key)
    }


async def silence_one_by_one(clock: VirtualClock, texts: list[str], batches: list[list[str]]) -> None:
    """Post a batch of alerts before each silence, and look after each whom a flush and a list take for silenced."""
    pipeline = Flushed()
    side = AlertSide(clock, CONFIG, {"d": pipeline})
    await side.dispatcher.run()
    side.silences.set(silence(clock, (REGEXP, "job", "other-.*")))
    hosts, in_force = [], {}
    for text, batch in zip(texts, batches, strict=True):
        fire(side, batch)
        hosts += batch
        await clock.sleep(2)
        for is_after in (False, True):
            if is_after:
                if len(in_force) > 2:
                    side.silences.expire(oldest := next(iter(in_force)))
                    del in_force[oldest]
                in_force[side.silences.set(silence(clock, (REGEXP, "host", text)))] = text
                await clock.sleep(0.001)
            expected = {host for host in hosts if any(matches(one, host) for one in in_force.values())}
            assert silenced_in_flush(side, pipeline) == expected, in_force
            assert hosts_of(listed(side, AlertFilter(active=False))) == expected, in_force


@pytest.mark.parametrize(("text", "host"), EXAMPLES, ids=[text for text, _ in EXAMPLES])
def test_a_silence_mutes_an_alert_that_was_there_before_it(text: str, host: str) -> None:
    assert matches(text, host)
    run_virtual(lambda clock: silence_one_by_one(clock, [text], [[host, "another"]]))


@pytest.mark.parametrize("seed", SEEDS)
def test_silences_mute_what_they_match_whichever_came_first(seed: int) -> None:
    rng = random.Random(seed)
    texts, hosts = drawn(rng, 8)
    rng.shuffle(hosts)
    half = len(hosts) // 2
    batches = [hosts[:half], *(hosts[half + at :: 7] for at in range(7))]
    run_virtual(lambda clock: silence_one_by_one(clock, texts, batches))


@pytest.mark.parametrize("seed", SEEDS)
def test_routes_inhibition_rules_and_filters_take_what_they_match(seed: int) -> None:
    texts, hosts = drawn(random.Random(seed), 8)

    def matching(*some: str) -> set[str]:
        return {host for host in hosts if any(matches(text, host) for text in some)}

    routes = [
        {"receiver": f"r{at}", "match_re": {"host": text}, "continue": True} for at, text in enumerate(texts)
    ]
    config = {
        "route": {"receiver": "d", "routes": routes},
        "receivers": [{"name": "d"}, *({"name": route["receiver"]} for route in routes)],
        "inhibit_rules": [
            *(
                {"source_match": {"alertname": "Down"}, "target_match_re": {"host": text}}
                for text in texts[:3]
            ),
            *(
                {"source_match_re": {"host": text}, "target_match": {"alertname": "B"}, "equal": ["host"]}
                for text in texts[3:6]
            ),
        ],
    }

    async def scenario(clock: VirtualClock) -> None:
        side = AlertSide(clock, json.dumps(config, ensure_ascii=False))
        await side.dispatcher.run()
        fire(side, hosts)
        post(side.store, *(alert(alertname="B", host=host, ends=1000) for host in hosts))
        await clock.sleep(1)
        # An alert that is source and target of a rule is inhibited by one that is only a source.
        assert hosts_of(listed(side, AlertFilter(active=False))) == matching(*texts[3:6])
        post(side.store, alert(alertname="Down", ends=1000))
        await clock.sleep(1)
        inhibited = [
            one for one in listed(side, AlertFilter(active=False)) if one["labels"]["alertname"] == "A"
        ]
        assert hosts_of(inhibited) == matching(*texts[:3])
        every = listed(side, AlertFilter())
        for at, text in enumerate(texts):
            assert hosts_of([one for one in every if {"name": f"r{at}"} in one["receivers"]]) == matching(
                text
            )
            wanted = AlertFilter([Matcher(MatchType.REGEXP, "host", text)])
            assert hosts_of(listed(side, wanted)) == matching(text)

    run_virtual(scenario)
