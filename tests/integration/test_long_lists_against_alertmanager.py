"""Expressions with long lists of names, in long messages: routes, inhibition and silences beside Alertmanager's."""

import json
import random
import time
from contextlib import closing
from pathlib import Path

import pytest

from amfast.model.timestamp import Time, format_ms
from tests.support.expressions import words
from tests.support.reference import OurAlertmanager, ReferenceAlertmanager, StableAlertmanager
from tests.support.waiting import eventually

RNG = random.Random(1)
ROUTED, INHIBITING, SILENCED = (sorted(words(RNG, 3_000)) for _ in range(3))
MESSAGE = " ".join(words(RNG, 6_000))


def any_of(names: list[str]) -> str:
    return f"(?i).*({'|'.join(names)}):[0-9]+.*"


CONFIG = {
    "route": {
        "receiver": "others",
        "group_wait": "1h",
        "routes": [{"receiver": "named", "matchers": [f'message=~"{any_of(ROUTED)}"']}],
    },
    "inhibit_rules": [
        {"source_matchers": [f'message=~"{any_of(INHIBITING)}"'], "target_matchers": ["alertname=Target"]}
    ],
    "receivers": [{"name": "others"}, {"name": "named"}],
}


@pytest.mark.parametrize("program", [StableAlertmanager, OurAlertmanager])
def test_one_of_thousands_of_names_is_found_at_the_end_of_a_long_message(
    tmp_path: Path, program: type[ReferenceAlertmanager]
) -> None:
    now_ns = time.time_ns()
    with closing(program(tmp_path, json.dumps(CONFIG))) as node:
        node.post_silence({
            "matchers": [{"name": "message", "value": any_of(SILENCED), "isRegex": True}],
            "startsAt": format_ms(Time(now_ns)), "endsAt": format_ms(Time(now_ns + 3600 * 10**9)),
            "createdBy": "ops", "comment": "they are moved",
        })  # fmt: skip
        ends = {"Routed": ROUTED[-7], "Source": INHIBITING[-7], "Silenced": SILENCED[-7], "Target": "nobody"}
        node.post_alerts([
            {"labels": {"alertname": name, "message": f"{MESSAGE} {end.upper()}:9100 is down"}}
            for name, end in ends.items()
        ])  # fmt: skip

        def listed() -> dict[str, tuple[list[str], str]]:
            return {
                one["labels"]["alertname"]: (
                    [its["name"] for its in one["receivers"]],
                    one["status"]["state"],
                )
                for one in node.alerts()
            }

        expected = {
            "Routed": (["named"], "active"),
            "Source": (["others"], "active"),
            "Silenced": (["others"], "suppressed"),
            "Target": (["others"], "suppressed"),
        }
        eventually(lambda: listed() == expected, "each expression has been searched for")
