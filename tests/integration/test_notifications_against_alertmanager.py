"""Random scenarios at Alertmanager and at a warm amfast node: every request to a webhook is compared byte for byte.

Debian's 0.25 is the partner unless ``AMFAST_ALERTMANAGER`` names another binary. ``AMFAST_SEEDS="7 8 9"`` runs other
seeds. Where the two differ on purpose, ``tests/support/scenario_model.py`` says which requests only one of them makes.
"""

import json
import os
import re
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

import pytest

from tests.support.partners import go_program, versions_of
from tests.support.scenario_model import Attempt, predicted
from tests.support.scenario_player import Record, play_on_amfast, play_on_go
from tests.support.scenarios import Scenario, scenarios

SEEDS = [int(seed) for seed in os.environ.get("AMFAST_SEEDS", "32").split()]
SCENARIOS = 64
ROUNDS = 32
SPLITS_MAX = 2
"""A step seldom falls into a flush of its own group, whereas a fault shows in many scenarios."""
NEWER_FIELDS = {(0, 33): r'"notification_reason":"[a-z ]+",', (0, 34): r'"routeLabels":\{\},'}
"""Fields that an older Alertmanager may not write, by the first version that was seen to have them."""


class Difference(NamedTuple):
    is_split: bool
    report: str


def as_of(version: tuple[int, ...], record: Record) -> Record:
    newer = re.compile("|".join(field for first, field in NEWER_FIELDS.items() if version < first))
    return {
        name: [[one._replace(body=newer.sub("", one.body)) for one in attempts] for attempts in rounds]
        for name, rounds in record.items()
    }


def only_in(one: list[Attempt], other: list[Attempt]) -> Counter[Attempt]:
    return Counter(one) - Counter(other)


def has_all_of(sent: list[Attempt], due: list[Attempt]) -> bool:
    """Whether each webhook has heard of all that was due, in however many parts."""

    def told(attempts: list[Attempt]) -> set[tuple[str, str, str]]:
        return {
            (one.path, alert["fingerprint"], alert["status"])
            for one in attempts
            for alert in json.loads(one.body)["alerts"]
        }

    return told(sent) >= told(due)


def first_difference(scenario: Scenario, *records: Record) -> Difference | None:
    """The first step after which the nodes differ otherwise than their models do."""
    rounds = zip(*(record[scenario.name] for record in records), strict=True)
    for number, (go, ours, go_model, our_model) in enumerate(rounds):
        parts = {
            "Alertmanager": (only_in(go, ours), only_in(go_model, our_model)),
            "amfast": (only_in(ours, go), only_in(our_model, go_model)),
        }
        if any(found != intended for found, intended in parts.values()):
            lines = [f"scenario {scenario.name}"]
            for at, step in enumerate(scenario.steps[: number + 1]):
                lines.append(f"  {at:2} {step.change}, first answer {step.first_status}")
            for who, (found, intended) in parts.items():
                for heading, attempts in ((f"only {who} sent", found), (f"only {who} should send", intended)):
                    lines.append(f"  {heading}: {attempts.total()}")
                    lines += [
                        f"    {one.status} {one.path} {one.body.strip()}" for one in attempts.elements()
                    ]
            is_complete = has_all_of(go, go_model) and has_all_of(ours, our_model)
            has_more_parts = len(go + ours) > len(go_model + our_model)
            return Difference(
                scenario.steps[number].can_split and is_complete and has_more_parts, "\n".join(lines)
            )
    return None


def differences(played: list[Scenario], folder: Path, *, is_old: bool) -> list[Difference]:
    """Play the scenarios on two new nodes."""
    go_model, our_model = (
        {one.name: predicted(one, is_amfast=is_amfast, collects=is_old) for one in played}
        for is_amfast in (False, True)
    )
    with ThreadPoolExecutor() as threads:
        playing = threads.submit(play_on_go, folder / "go", played, go_model, is_old=is_old)
        ours = play_on_amfast(folder / "amfast", played, our_model, is_old=is_old)
        go = playing.result()
    assert sum(len(attempts) for rounds in go.values() for attempts in rounds) > SCENARIOS * ROUNDS / 4
    our_model = {
        one.name: predicted(one, is_amfast=True, collects=is_old, sent=ours[one.name]) for one in played
    }
    version, _ = versions_of(go_program())
    ours, go_model, our_model = (as_of(version, record) for record in (ours, go_model, our_model))
    return [found for one in played if (found := first_difference(one, go, ours, go_model, our_model))]


@pytest.mark.parametrize("seed", SEEDS)
def test_a_warm_node_notifies_as_alertmanager_does_but_for_the_documented_differences(
    seed: int, tmp_path: Path
) -> None:
    is_old = versions_of(go_program())[0] == (0, 25)
    played = scenarios(seed, SCENARIOS, ROUNDS, is_old=is_old)
    found = differences(played, tmp_path, is_old=is_old)
    if len(found) > SPLITS_MAX or not all(one.is_split for one in found):
        shortest = "\n\n".join(sorted((one.report for one in found), key=len)[:3])
        pytest.fail(f"AMFAST_SEEDS={seed}: {len(found)} of the scenarios differ\n\n{shortest}", pytrace=False)
