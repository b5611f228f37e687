"""Counts the Python calls that common work costs whole nodes. ``python -m tests.support.call_budgets`` records them."""

import json
import sys
import tempfile
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from types import FrameType
from typing import Final

import amfast
from tests.support.nodes import Nodes
from tests.support.predictions import unchecked

TABLE: Final = Path(__file__).parents[1] / "call_budgets.json"
_PACKAGE: Final = f"{Path(amfast.__file__).parent}/"
_SIMULATED: Final = f"{_PACKAGE}programs/virtual/"
_ONLY_IN_SOME_PYTHONS: Final = frozenset({"<listcomp>", "<setcomp>", "<dictcomp>", "__annotate__"})
_GROUPS: Final = 50
_ALERTS_IN_GROUP: Final = 20
_INTERVAL_S: Final = 30
_FLUSHES: Final = 2
_CONFIG: Final = """
route: {receiver: page, group_by: [group], group_wait: 10s, group_interval: %ds, repeat_interval: %s}
inhibit_rules: [{source_matchers: [severity=critical], target_matchers: [severity=info]}]
receivers:
- {name: page, webhook_configs: [{url: 'http://page/'}]}
- {name: spare, webhook_configs: [{url: 'http://spare/'}]}
"""


def calls_in(work: Callable[[], object]) -> int:
    """How often a function of the node begins or resumes during the work."""
    calls = 0

    def count(frame: FrameType, event: str, _value: object) -> None:
        nonlocal calls
        if event == "call" and frame.f_code.co_name not in _ONLY_IN_SOME_PYTHONS:
            file = frame.f_code.co_filename
            calls += file.startswith(_PACKAGE) and not file.startswith(_SIMULATED)

    profiler = sys.getprofile()
    with unchecked():
        sys.setprofile(count)
        try:
            work()
        finally:
            sys.setprofile(profiler)
    return calls


@contextmanager
def _cluster(size: int = 1, repeat_interval: str = "4h", extra: str = "") -> Iterator[Nodes]:
    config = _CONFIG % (_INTERVAL_S, repeat_interval)
    with (
        tempfile.TemporaryDirectory() as folder,
        Nodes(config, size, "page spare", extra).with_histories(Path(folder)) as nodes,
    ):
        yield nodes


def _flush(*, notifies: bool, size: int = 1, extra: str = "") -> float:
    with _cluster(size, "1s" if notifies else "4h", extra) as nodes:
        # With many alerts in a group, one more call for each alert exceeds the budget.
        hosts = range(_GROUPS * _ALERTS_IN_GROUP)
        nodes.post(
            *({"alertname": "Down", "group": str(host % _GROUPS), "host": str(host)} for host in hosts)
        )
        nodes.pass_s(_INTERVAL_S + 5)
        assert len(nodes.notified) == _GROUPS
        calls = calls_in(lambda: nodes.pass_s(_FLUSHES * _INTERVAL_S))
        assert [sent.node for sent in nodes.notified[_GROUPS:]] == [0] * _GROUPS * _FLUSHES * notifies
    return calls / _GROUPS / _FLUSHES


def _muted_flush() -> float:
    """A quarter of each group is inhibited, and another quarter is silenced."""
    with _cluster() as nodes:
        severities = "critical", "info", "warning", "minor"
        nodes.silence("severity=minor", for_s=3600)
        nodes.post(
            *(
                {
                    "alertname": "Down",
                    "group": str(group),
                    "host": str(host),
                    "severity": severities[host % 4],
                }
                for group in range(_GROUPS)
                for host in range(_ALERTS_IN_GROUP)
            )
        )
        nodes.pass_s(_INTERVAL_S + 5)
        assert [len(sent.firing) for sent in nodes.notified] == [_ALERTS_IN_GROUP // 2] * _GROUPS
        return calls_in(lambda: nodes.pass_s(_FLUSHES * _INTERVAL_S)) / _GROUPS / _FLUSHES


def _followers_flush() -> float:
    """What a second node adds to a notification of the first, with the gossip between them."""
    return _flush(notifies=True, size=2) - _flush(notifies=True)


def _new_alert() -> float:
    """From a request of 64 until the history has the alerts, which is before their first flush."""
    alerts = [
        {"labels": {"alertname": "Down", "group": str(number % 10), "instance": str(number)}}
        for number in range(640)
    ]
    with _cluster() as nodes:

        def post() -> None:
            for first in range(0, len(alerts), 64):
                assert nodes.request("POST", "/alerts", alerts[first : first + 64])[0] == 200
            nodes.pass_s(9)

        return calls_in(post) / len(alerts)


def _idle_minute() -> float:
    with _cluster() as nodes:
        nodes.pass_s(60)
        return calls_in(lambda: nodes.pass_s(600)) / 10


WORK: Final[dict[str, Callable[[], float]]] = {
    "a notification": partial(_flush, notifies=True),
    "a quiet flush": partial(_flush, notifies=False),
    "a quiet flush with an unused fallback": partial(
        _flush, notifies=False, extra="receivers: {page: {fallback: spare}}"
    ),
    "a quiet flush with muted alerts": _muted_flush,
    "a flush of a follower": _followers_flush,
    "a new alert": _new_alert,
    "an idle minute": _idle_minute,
}

if __name__ == "__main__":
    TABLE.write_text(json.dumps({name: round(count(), 2) for name, count in WORK.items()}, indent=2) + "\n")
    sys.stdout.write(TABLE.read_text())
