"""Watches the integrations of simulated nodes. It knows nothing of the code that decides what they send.

Usually one more draw, timer or look at the clock shifts all that follows, which would drown a comparison in noise.
So while it records, back-offs and answers take a time that depends only on their attempt, disks and packets always
take equally long, and timers of the same instant run in the order in which they were set.
"""

import asyncio
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from contextvars import ContextVar
from itertools import count
from pathlib import Path
from random import Random
from typing import Any, Final, NamedTuple
from unittest.mock import patch

from amfast.model.notification import Integration, Notification, NotifyError
from amfast.programs.virtual.loop import _PROCESS, VirtualLoop, VirtualProcess, WallClock
from amfast.receivers.factory import _INTEGRATIONS
from tests.blackbox.wire import Outside
from tests.sim.contract import node as contract_node
from tests.sim.contract.receiver import SimReceiver
from tests.sim.network import SimNetwork
from tests.support import nodes
from tests.support.attempts.files import ACCEPTED, RecordedAttempt, RecordedTest

_NAME_MAX: Final = 100
_ATTEMPT_SEED: Final[ContextVar[str]] = ContextVar("attempt_seed", default="")


class _Place(NamedTuple):
    cluster: int
    node: int
    now_s: Callable[[], float]


class _TimerInOrder(asyncio.TimerHandle):
    __slots__ = ("_rank",)
    _numbers = count()

    def __init__(self, when: float, *args: Any) -> None:
        super().__init__(when, *args)
        self._rank = when, next(self._numbers)

    def __lt__(self, other: Any) -> bool:
        return self._rank < getattr(other, "_rank", (other._when, 0))


class _SteadyTicking(WallClock):
    """Never shows the same time twice, and gains a little with time instead of with each look."""

    _last_gained_ns = 0

    def now_ns(self, loop: VirtualLoop) -> int:
        self._last_gained_ns = max(self._last_gained_ns + 1, loop.now_us // 100_000)
        return super().now_ns(loop) + self._last_gained_ns


def _draw_for_answer() -> float:
    return Random(f"answer {_ATTEMPT_SEED.get()}").random()


def _after(owner: type, method: str, then: Callable[[Any], None]) -> Any:
    """A patch that hands the object to ``then`` after each call of its method."""
    usual = getattr(owner, method)

    def extended(self: object, *args: Any, **options: Any) -> None:
        usual(self, *args, **options)
        then(self)

    return patch.object(owner, method, extended)


def _steady_network(network: SimNetwork) -> None:
    network._delay_draw = lambda: 0.5


def _steady_receiver(receiver: SimReceiver) -> None:
    # This is near the first draw of the rig, 67 ms, on which tests rely that act during a request or right after it.
    receiver._random.random = lambda: 0.125 + 0.02 * _draw_for_answer()


def _steady_services(outside: Outside) -> None:
    outside._random.random = _draw_for_answer


class _Recorder:
    def __init__(self, attempts: list[RecordedAttempt]) -> None:
        self._attempts = attempts
        self._clusters: dict[VirtualLoop, int] = {}
        self._places: dict[VirtualProcess, _Place] = {}
        self._names: dict[int, str] = {}
        self._failures: Counter[tuple[int, str]] = Counter()
        self._last_ended_seed = ""

    def patches(self) -> list[Any]:
        usual_app = contract_node.App

        def app(options: Any, clock: Any, rng: Random, *others: Any) -> Any:
            return usual_app(options, clock, self._steadied(rng), *others)

        return [
            *(patch.object(kind, "notify", self._watched(kind.notify)) for kind in _INTEGRATIONS.values()),
            patch.object(contract_node, "App", app),
            patch.object(asyncio.events, "TimerHandle", _TimerInOrder),
            patch.object(nodes, "_Ticking", _SteadyTicking),
            _after(contract_node.ContractNode, "start", self._on_start),
            _after(SimNetwork, "__init__", _steady_network),
            _after(SimReceiver, "__init__", _steady_receiver),
            _after(Outside, "__init__", _steady_services),
        ]

    def _steadied(self, rng: Random) -> Random:
        """Nodes draw fractions only for a back-off, and do that right after the attempt."""
        rng.random = lambda: Random(f"back-off {self._last_ended_seed}").random()
        return rng

    def _on_start(self, node: contract_node.ContractNode) -> None:
        loop = node._context.loop
        cluster = self._clusters.setdefault(loop, len(self._clusters))
        self._places[node.process] = _Place(cluster, node.index, lambda: loop.now_us / 1e6)
        node.disk._random.random = lambda: 0.5

    def _watched(self, usual: Callable[..., Any]) -> Callable[..., Any]:
        async def notify(integration: Integration, notification: Notification) -> None:
            process = _PROCESS.get(None)
            place = self._places.get(process)
            if place is None or not process.alive:
                await usual(integration, notification)
                return
            attempt = self._attempt(place, integration, notification)
            self._attempts.append(attempt)
            whose = f"{attempt.node} {attempt.integration} {attempt.group}"
            # The count begins anew after a success, so that one more attempt does not change later outages.
            seed = f"{whose} {self._failures[attempt.cluster, whose]}"
            _ATTEMPT_SEED.set(seed)
            try:
                await usual(integration, notification)
            except NotifyError as error:
                attempt.outcome = f"failed: {error.status or error.suspect or error.reason}"
                self._failures[attempt.cluster, whose] += 1
                raise
            else:
                attempt.outcome = ACCEPTED
                del self._failures[attempt.cluster, whose]
            finally:
                self._last_ended_seed = seed

        return notify

    def _attempt(
        self, place: _Place, integration: Integration, notification: Notification
    ) -> RecordedAttempt:
        alerts, names = notification.alerts, self._names
        for position, alert_hash in enumerate(alerts.hashes):
            if alert_hash not in names:
                name = ",".join(map("=".join, sorted(alerts.labels_at(position).items())))
                names[alert_hash] = name if len(name) <= _NAME_MAX else f"{name[:_NAME_MAX]}#{alert_hash:x}"
        needs = Counter(need.name for need in map(notification.need_of, alerts.firing) if need)
        details = [
            f"{name}={value}" for name, value in sorted({**notification.route_labels, **needs}.items())
        ]
        if notification.must_be_noticed:
            details.append("must_be_noticed")
        return RecordedAttempt(
            place.cluster,
            place.now_s(),
            place.node,
            f"{notification.receiver}/{integration.kind}[{integration.index}]",
            notification.group_key,
            str(notification.reason),
            sorted(names[alert_hash] for alert_hash in alerts.firing),
            sorted(names[alert_hash] for alert_hash in alerts.resolved),
            " ".join(details),
        )


@contextmanager
def recorded(name: str, folder: Path | None) -> Iterator[RecordedTest]:
    """Record the nodes that are made meanwhile. Without a folder, nothing is recorded or changed."""
    test = RecordedTest(name)
    with ExitStack() as stack:
        if folder is not None:
            stack.callback(test.write, folder)
            for one in _Recorder(test.attempts).patches():
                stack.enter_context(one)
        yield test
