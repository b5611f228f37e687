"""The checker of the class ``oncall`` notices when acknowledgements or recurring silences are broken on purpose."""

import re

import pytest

from amfast.oncall import episode_ends, recurring_silences
from tests.sim.contract.promises import Promises
from tests.sim.contract.run import run

PROMISES = Promises(2, 5, 120, 3600, 3, 10, maintenance_s=300, answer_s=2, evaluation_s=15, min_age_s=100)


BROKEN = {
    "has not ended": (8, episode_ends, "LINGER_S", 3000),
    "was ended while": (1, episode_ends.EpisodeEnds, "_is_quiet", lambda *_: True),
    "has not made the successor": (1, recurring_silences.RecurringSilences, "_continue", lambda *_: None),
    "has the windows": (1, recurring_silences, "was_expired", lambda _silence: False),
}
"""By the violation that is expected: a seed, and what is replaced."""


@pytest.mark.parametrize("violation", BROKEN)
def test_a_broken_promise_is_noticed(violation, monkeypatch):
    seed, *patch = BROKEN[violation]
    monkeypatch.setattr(*patch)
    result = run("oncall", seed, promises=PROMISES, stop_at=violation)
    assert re.search(violation, "\n".join(result.violation_texts))
