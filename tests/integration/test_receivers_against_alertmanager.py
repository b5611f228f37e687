"""What receivers of every kind are sent: ours beside what Alertmanager was seen to send."""

import pytest

from amfast.config.receivers import BUILT
from tests.support.receivers import Seen, cases, kinds, known, run, unintended
from tests.support.reference import OurAlertmanager

KINDS = kinds()


@pytest.fixture(scope="module")
def ours(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> dict[str, Seen]:
    """What amfast sends to the kinds whose tests were chosen, all from one process."""
    tests = [item for item in request.session.items if item.path == request.path]
    chosen = {item.callspec.params["kind"] for item in tests if "ours" in item.fixturenames}
    return run(
        OurAlertmanager, tmp_path_factory.mktemp("ours"), chosen, {kind: known(kind) for kind in chosen}
    )


@pytest.mark.parametrize(("kind", "name"), [(kind, name) for kind in KINDS for name in cases(kind)])
def test_a_receiver_is_sent_what_alertmanager_sends(kind: str, name: str, ours: dict[str, Seen]) -> None:
    assert unintended(kind, name, ours[kind][name], known(kind)[name]) == []


def test_every_kind_is_compared() -> None:
    assert set(KINDS) == set(BUILT)
