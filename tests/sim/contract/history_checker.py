"""Checks the history that each node gives for the cluster against what the receivers have really got."""

import json
import shutil
from collections import Counter, defaultdict
from copy import replace
from pathlib import Path
from typing import Any, Final

from amfast.history.history import POLL_S, WRITE_S
from amfast.history.query import HistoryQuery, NoHistory, Position
from amfast.model.timestamp import NS, parse_rfc3339
from tests.sim.checkers import Violations
from tests.sim.clock import MILLION
from tests.sim.contract.node import ContractNode
from tests.sim.contract.receiver import ReceivedNotification
from tests.sim.contract.world import ContractWorld
from tests.sim.disk import Loss
from tests.sim.node import name_of

_UNWRITTEN_S: Final = WRITE_S + 2 * POLL_S
"""A node that is killed may lose the entries of so many seconds."""
_ASKING_S_MAX: Final = 120
_SAME_MOMENT_NS: Final = 2 * NS
_Sent = tuple[str, str, str, int, int]
"""A notification is compared by its node, receiver and group, and by its numbers of firing and resolved alerts."""


class HistoryChecker:
    """Gives each node a history in ``folder``, and checks its answers.

    No answer has a notification that no receiver got, or has one more often than it was sent. Once the cluster is calm,
    each node gives the same answer, whatever the size of its pages. That answer has every confirmed notification whose
    sender has not lost its record, and has each change of a silence or an alert once.
    """

    def __init__(self, world: ContractWorld, violations: Violations, folder: Path) -> None:
        self._world = world
        self._violations = violations
        self._forgotten: set[tuple[str, int]] = set()
        """The sender may have lost its record of these notifications, given by receiver and number."""
        for node in world.nodes:
            node.history_folder = folder / name_of(node.index)
            node.history_folder.mkdir()
        world.loss_watchers.append(self._on_loss)

    def _on_loss(self, node: ContractNode, loss: Loss) -> None:
        slowest_s = self._world.promises.flush_s  # A notification is recorded when its answer has come.
        since_us: float = 0
        if loss != "everything":
            since_us = self._world.now_us - (_UNWRITTEN_S + slowest_s) * MILLION
        for notification in self._world.notifications:
            if notification.node == node.index and notification.time_us >= since_us:
                self._forgotten.add((notification.receiver, notification.number))
        if loss == "everything" and node.history_folder is not None:
            shutil.rmtree(node.history_folder)
            node.history_folder.mkdir()

    def sample(self) -> None:
        """Ask a node in the midst of the faults, without waiting for its answer."""
        if nodes := [node for node in self._world.nodes if node.serving]:
            self._ask(nodes[-1], 200, None, {})

    def finish(self) -> None:
        """Ask all nodes about the time up to now, and let time pass until they have answered."""
        world = self._world
        due = Counter(
            _sent(notification)
            for notification in world.notifications
            if notification.number in world.receivers[notification.receiver].logged
            and (notification.receiver, notification.number) not in self._forgotten
        )
        world.run_until(world.now_s + 1)
        until_ns = max(node.now_ns() for node in world.nodes)
        end_s = world.now_s + _ASKING_S_MAX
        world.run_until(world.now_s + 2 * POLL_S)
        answers: dict[int, list[Any]] = {}
        nodes = [node for node in world.nodes if node.serving][:3]
        for node, limit in zip(nodes, (1000, 97, 250), strict=False):
            self._ask(node, limit, until_ns, answers)
        while len(answers) < len(nodes) and world.now_s < end_s:
            world.run_until(world.now_s + 1)
        if len(answers) < len(nodes):
            self._fail(f"only {len(answers)} of {len(nodes)} nodes give the history of the whole cluster")
        texts = {json.dumps([entry | {"id": ""} for entry in entries]) for entries in answers.values()}
        if len(texts) > 1:
            self._fail("the nodes give different histories")
        for index, entries in answers.items():
            for sent in due - Counter(map(_recorded, _notified(entries))):
                self._fail(f"the history at node{index} lacks the notification {sent}")
            self._check_once(index, entries)

    def _ask(
        self, node: ContractNode, limit: int, until_ns: int | None, answers: dict[int, list[Any]]
    ) -> None:
        question = HistoryQuery(limit=limit, alerts=100)
        if node.process is not None:
            node.process.spawn(
                self._read(node, replace(question, until_ns=until_ns or question.until_ns), answers)
            )

    async def _read(self, node: ContractNode, question: HistoryQuery, answers: dict[int, list[Any]]) -> None:
        """Read all pages. An answer that lacks no member goes into ``answers``."""
        history = node.app.answers.history
        entries = []
        is_complete = True
        while history is not None:
            try:
                page = json.loads(await history.answer(question))
            except NoHistory:
                return
            entries += page["entries"]
            is_complete &= not page["cluster"]["unasked"]
            if page["next"] is None:
                break
            question = replace(question, before=Position(*map(int, page["next"].split("."))))
        self._check_true(node.index, entries)
        if is_complete:
            answers[node.index] = entries

    def _check_true(self, index: int, entries: list[Any]) -> None:
        received: dict[_Sent, list[ReceivedNotification]] = defaultdict(list)
        for notification in self._world.notifications:
            received[_sent(notification)].append(notification)
        received_counts = Counter({sent: len(notifications) for sent, notifications in received.items()})
        for sent in Counter(map(_recorded, _notified(entries))) - received_counts:
            self._fail(f"the history at node{index} has the notification {sent} more often than it was sent")
        for entry in _notified(entries):
            shown = {(alert["fingerprint"], alert["state"] == "firing") for alert in entry["alerts"]}
            if not any(
                shown
                <= {(fingerprint, True) for fingerprint in notification.firing}
                | {(fingerprint, False) for fingerprint in notification.resolved}
                for notification in received[_recorded(entry)]
            ):
                self._fail(
                    f"the history at node{index} has other alerts at {entry['at']} than the receiver got"
                )

    def _check_once(self, index: int, entries: list[Any]) -> None:
        silences = Counter(
            (entry["silence"]["id"], entry["at"]) for entry in entries if entry["event"] == "silence"
        )
        for (silence, at), count in silences.items():
            if count > 1:
                self._fail(f"the history at node{index} has the change of {silence} at {at} {count} times")
        last: dict[tuple[str, str, str], tuple[int, str]] = {}
        fired_ns: dict[tuple[str, str], int] = {}
        for entry in entries:
            at_ns = parse_rfc3339(entry["at"]).ns
            if entry["event"] not in ("fired", "ended"):
                continue
            for alert in entry["alerts"]:
                event = entry["event"], alert["fingerprint"], alert.get("startsAt") or alert["endsAt"]
                later_ns, node = last.get(event, (0, entry["node"]))
                # A clock that is set back makes an expired alert fire again at its node, where it then ends twice.
                has_fired_between = at_ns < fired_ns.get((node, alert["fingerprint"]), 0) < later_ns
                if node != entry["node"] and later_ns - at_ns < _SAME_MOMENT_NS and not has_fired_between:
                    self._fail(f"the history at node{index} has {event} of {node} and of {entry['node']}")
                last[event] = at_ns, entry["node"]
                if entry["event"] == "fired":
                    fired_ns[entry["node"], alert["fingerprint"]] = at_ns

    def _fail(self, text: str) -> None:
        self._violations.add(self._world.now_us, text)


def _sent(notification: ReceivedNotification) -> _Sent:
    return (
        name_of(notification.node),
        notification.receiver,
        notification.group,
        len(notification.firing),
        len(notification.resolved),
    )


def _notified(entries: list[Any]) -> list[Any]:
    return [entry for entry in entries if entry["event"] == "notified"]


def _recorded(entry: Any) -> _Sent:
    group = entry["group"]
    return entry["node"], group["receiver"]["name"], group["key"], entry["firing"], entry["resolved"]
