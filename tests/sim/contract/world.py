"""The simulated surroundings: nodes, Prometheus servers, receivers, people, and the true state of all alerts."""

from collections import defaultdict
from collections.abc import Callable, Iterable, Sequence

from amfast.model.group_name import GroupName
from amfast.model.silence import MatcherSpec, Silence
from amfast.programs.virtual.loop import VirtualLoop
from tests.sim.clock import MILLION
from tests.sim.contract.acknowledged_times import AcknowledgedTimes
from tests.sim.contract.config import FALLBACK, LEAD, RECEIVERS, config_text, extra_text
from tests.sim.contract.fault_log import ActiveFaults
from tests.sim.contract.node import ContractContext, ContractNode
from tests.sim.contract.node_network import Port
from tests.sim.contract.prometheus import Prometheus, Rule
from tests.sim.contract.promises import Promises
from tests.sim.contract.receiver import Mode, ReceivedNotification, SimReceiver
from tests.sim.digest import Digest
from tests.sim.disk import Loss
from tests.sim.network import LinkQuality, SimNetwork
from tests.sim.node import ip_of
from tests.sim.seeds import stream

_POST_WAY_S = 0.05


class ContractWorld:
    """A cluster that has not started yet. Times are microseconds of the simulation unless their names say otherwise."""

    def __init__(self, promises: Promises, seed: int, link: LinkQuality = LinkQuality()) -> None:  # noqa: B008 - frozen
        self.promises = promises
        self.loop = VirtualLoop()
        self.digest = Digest()
        self.network = SimNetwork(self.loop, seed, link)
        self.random = stream(seed, "world")
        self.notifications: list[ReceivedNotification] = []
        self.notification_watchers: list[Callable[[ReceivedNotification], None]] = []
        self.serving_watchers: list[Callable[[ContractNode], None]] = []
        self.end_watchers: list[Callable[[ContractNode], None]] = []
        """These are called before a process ends or begins to stop."""
        self.stopped_watchers: list[Callable[[ContractNode, dict[GroupName, int]], None]] = []
        """These are called after an orderly stop, with the timers that the groups had before it."""
        self.loss_watchers: list[Callable[[ContractNode, Loss], None]] = []
        self.failures: list[str] = []
        self.faults_end_s = 0.0
        self.starts = 0
        """The number of processes that started after the first ones."""
        self.senders: list[Prometheus] = []
        self.balancer: Callable[[bytes], None] | None = None
        """If this is set, it gets the requests of Prometheus in place of all nodes."""
        self.muted: dict[str, list[tuple[int, int]]] = defaultdict(list)
        """The times in which people have silenced each alert, by its fingerprint."""
        self.acknowledged: dict[str, AcknowledgedTimes] = defaultdict(AcknowledgedTimes)
        self.troubles = ActiveFaults(lambda: self.loop.now_us)
        self._reloads = 0
        self._deaf: set[tuple[int, int]] = set()
        self.receivers = {name: self._receiver(name, seed) for name in (*RECEIVERS, FALLBACK, LEAD)}
        context = ContractContext(
            self.loop,
            promises,
            self.receivers,
            self._config,
            seed,
            self._on_serving,
            self._on_failure,
            lambda: extra_text(promises),
        )
        self.nodes = [
            ContractNode(index, context, Port(index, ip_of(index), self.network, self.digest))
            for index in range(promises.nodes)
        ]
        for node in self.nodes:
            self.troubles.begin("node", node.index)

    @property
    def now_us(self) -> int:
        """Return the time of the simulation in microseconds."""
        return self.loop.now_us

    @property
    def now_s(self) -> float:
        """Return the time of the simulation in seconds."""
        return self.loop.now_us / MILLION

    def later(self, wait_s: float, call: Callable[..., object], *args: object) -> None:
        """Call a function after a while."""
        self.loop.after(round(wait_s * MILLION), call, *args)

    def at(self, time_s: float, call: Callable[..., object], *args: object) -> None:
        """Call a function at a time since the start."""
        self.loop.at(round(time_s * MILLION), call, *args)

    # Processes

    def start(self, index: int) -> None:
        """Start a process on a node, unless there is one."""
        if not self.nodes[index].running:
            self.note(f"start {index}")
            self.starts += self.nodes[index].lives > 0
            self.nodes[index].start()

    def crash(self, index: int, loss: Loss) -> None:
        """End a process at once, and have its disk lose something."""
        node = self.nodes[index]
        if node.running:
            self.note(f"crash {index}")
            for watch in self.end_watchers:
                watch(node)
            if node.serving:
                self.troubles.begin("node", index)
            node.crash()
        node.machine.lose(loss)
        for watch_loss in self.loss_watchers:
            watch_loss(node, loss)

    def crash_writing(
        self, index: int, calls: int, loss: Loss, then: Callable[[], None]
    ) -> Callable[[], None]:
        """End a process in one of its next calls to the disk. Returns a function that prevents it."""
        node = self.nodes[index]
        if not node.running:
            return lambda: None
        disk = node.disk

        def cut() -> None:
            disk.cut = None
            self.crash(index, loss)
            then()

        def disarm() -> None:
            disk.cut = None

        disk.cut = cut
        disk.calls_left = calls
        return disarm

    def restart(self, index: int, pause_s: float) -> None:
        """Stop a process in order, as for an upgrade, and start another."""
        node = self.nodes[index]
        if not node.serving:
            return
        self.note(f"stop {index}")
        for watch in self.end_watchers:
            watch(node)
        timers = dict(node.app.timers())
        self.troubles.begin("node", index)

        def stopped() -> None:
            for watch in self.stopped_watchers:
                watch(node, timers)
            self.later(pause_s, self.start, index)

        node.stop(stopped)

    def reload(self, indexes: Iterable[int]) -> None:
        """Change something in the configuration that does not matter, and reload it."""
        self._reloads += 1
        self.note(f"reload {self._reloads}")
        for index in indexes:
            self.nodes[index].reload()

    def _on_serving(self, node: ContractNode) -> None:
        self.troubles.end("node", node.index)
        for watch in self.serving_watchers:
            watch(node)

    def _on_failure(self, node: ContractNode, text: str) -> None:
        self.failures.append(f"node{node.index} did not start: {text}")

    # Network

    def cut(self, sources: Sequence[int], targets: Sequence[int]) -> Callable[[], None]:
        """Stop gossip from one node to another. Returns a function that ends this."""
        self.note(f"cut {list(sources)} to {list(targets)}")
        mend = self.network.cut(sources, targets)
        pairs = [("gossip", *sorted((source, target))) for source in sources for target in targets]
        for pair in pairs:
            self.troubles.begin(*pair)

        def end() -> None:
            self.note(f"mend {list(sources)} to {list(targets)}")
            mend()
            for pair in pairs:
                self.troubles.end(*pair)

        return end

    def weather(self, link: LinkQuality) -> Callable[[], None]:
        """Change the properties of all links between nodes. Returns a function that ends this."""
        self.note(f"{link}")
        before, self.network.link = self.network.link, link
        self.troubles.begin("weather")

        def end() -> None:
            self.note(f"no more {link}")
            self.network.link = before
            self.troubles.end("weather")

        return end

    def deafen(self, sender: int, index: int) -> Callable[[], None]:
        """Keep a Prometheus from reaching a node. Returns a function that ends this."""
        self.note(f"deaf {sender} {index}")
        self._deaf.add((sender, index))
        self.troubles.begin("heard", sender, index)

        def end() -> None:
            self.note(f"hears {sender} {index}")
            self._deaf.discard((sender, index))
            self.troubles.end("heard", sender, index)

        return end

    # Clocks

    def set_clock(self, index: int, wrong_s: float) -> None:
        """Set a node's wall clock to so much before or after the time of the simulation."""
        self.note(f"clock {index} {wrong_s}")
        wall = self.nodes[index].wall
        for trouble in _clock_troubles(wall.wrong_ns):
            self.troubles.end(trouble, index)
        wall.wrong_ns = round(wrong_s * 10**9)
        for trouble in _clock_troubles(wall.wrong_ns):
            self.troubles.begin(trouble, index)

    # Receivers

    def _receiver(self, name: str, seed: int) -> SimReceiver:
        receiver = SimReceiver(name, lambda: self.now_us, stream(seed, f"receiver {name}"))
        receiver.on_notification = self._on_notification
        return receiver

    def trouble_receiver(self, name: str, mode: Mode, late_s: float = 0.0) -> Callable[[], None]:
        """Change what a receiver does. Returns a function that ends this."""
        self.note(f"{name} {mode} {late_s}")
        receiver = self.receivers[name]
        receiver.mode = mode
        receiver.late_s = late_s
        self.troubles.begin("receiver", name)

        def end() -> None:
            self.note(f"{name} well")
            receiver.mode = "well"
            self.troubles.end("receiver", name)

        return end

    def cut_off(self, name: str, index: int) -> Callable[[], None]:
        """Keep a node from reaching a receiver. Returns a function that ends this."""
        self.note(f"{index} cannot reach {name}")
        receiver = self.receivers[name]
        receiver.cut_off.add(index)
        self.troubles.begin("out", index, name)

        def end() -> None:
            self.note(f"{index} reaches {name}")
            receiver.cut_off.discard(index)
            self.troubles.end("out", index, name)

        return end

    def _on_notification(self, notification: ReceivedNotification) -> None:
        alerts = " ".join([*sorted(notification.firing), "/", *sorted(notification.resolved)])
        self.note(
            f"{notification.node} tells {notification.receiver} {notification.group} {notification.reason}: {alerts}"
        )
        self.notifications.append(notification)
        for watch in self.notification_watchers:
            watch(notification)

    # Senders

    def add_sender(self, rules: Iterable[Rule], phase_s: float, wrong_s: float) -> None:
        """Add a Prometheus that begins to evaluate after ``phase_s``."""
        sender = Prometheus(
            len(self.senders),
            tuple(rules),
            evaluation_s=self.promises.evaluation_s,
            resend_s=self.promises.resend_s,
            wrong_s=wrong_s,
            send=self._post,
        )
        self.senders.append(sender)
        self.later(phase_s, self._evaluate, sender)

    def _evaluate(self, sender: Prometheus) -> None:
        sender.evaluate(self.now_s)
        self.later(sender.evaluation_s, self._evaluate, sender)

    def _post(self, sender: int, body: bytes) -> None:
        if self.balancer is not None:
            self.later(self.random.random() * _POST_WAY_S, self.balancer, body)
            return
        for node in self.nodes:
            self.later(self.random.random() * _POST_WAY_S, self._arrive, sender, node, body)

    def _arrive(self, sender: int, node: ContractNode, body: bytes) -> None:
        if (sender, node.index) not in self._deaf:
            node.post(body)

    def rules(self) -> list[Rule]:
        """Return the rules of all Prometheus servers."""
        return [rule for sender in self.senders for rule in sender.rules]

    # People

    def silence(self, index: int, name: str, value: str, duration_s: float) -> None:
        """Silence all alerts with a label, at one node."""
        node = self.nodes[index]
        if node.process is None or not node.serving:
            return
        now_ns = node.now_ns()
        silence = Silence(
            id="",
            matcher_sets=((MatcherSpec(0, name, value),),),
            starts_at_ns=now_ns,
            ends_at_ns=now_ns + round(duration_s * 10**9),
            updated_at_ns=0,
            created_by="operator",
            comment="",
            annotations={},
        )
        self.note(f"silence {name}={value} at {index} for {duration_s}")
        node.process.run(node.app.silences.set, silence)
        span = self.now_us, self.now_us + round(duration_s * MILLION)
        for rule in self.rules():
            if rule.labels.get(name) == value:
                self.muted[rule.fingerprint].append(span)

    # Everything else

    def note(self, text: str) -> None:
        """Add an event to the digest."""
        self.digest.fault(self.now_us, text)

    def _config(self) -> str:
        return config_text(self.promises, self._reloads)

    def run_until(self, time_s: float) -> None:
        """Run until a time."""
        self.loop.call_at(time_s, self.loop.stop)
        self.loop.run_forever()

    def close(self) -> None:
        """End all processes and close the event loop."""
        for node in self.nodes:
            node.crash()
        # A cancelled task may start another while it unwinds, so one turn of the loop is not enough.
        self.loop.after(1, self.loop.stop)
        self.loop.run_forever()
        self.loop.close()
        for node in self.nodes:
            node.close()


def _clock_troubles(wrong_ns: int) -> tuple[str, ...]:
    if not wrong_ns:
        return ()
    return ("clock", "behind") if wrong_ns < 0 else ("clock",)
