"""Checks what must always hold in a cluster, from outside the nodes (docs/development/gossip.md, What is checked)."""

from sys import intern

from amfast._ext.gossip.swim import ALIVE, Event
from tests.sim.clock import MILLION
from tests.sim.node import SimNode, index_of, name_of
from tests.sim.timing import GOSSIP_TO_DEAD_US
from tests.sim.world import GossipWorld

_KEPT_MAX = 50
_DRIFT_SLACK = 0.9
_REAPED_AFTER_US = int(GOSSIP_TO_DEAD_US * _DRIFT_SLACK)


class Violations:
    """The violations that the checkers have found: their number, and the first of them in words."""

    def __init__(self) -> None:
        self.texts: list[str] = []
        self.count = 0

    def add(self, now_us: int, text: str) -> None:
        """Add a violation."""
        self.count += 1
        if len(self.texts) < _KEPT_MAX:
            self.texts.append(f"{now_us / MILLION:.3f}s {text}")


class FalseDeaths:
    """Checks that no healthy node is dead to a majority for longer than ``GossipTiming.false_death_us``.

    The time begins when both are true: the majority takes the node for dead, and the node is healthy
    (``GossipWorld.well_since_us``).
    """

    def __init__(self, world: GossipWorld, violations: Violations) -> None:
        self._world = world
        self._violations = violations
        self._bound_us = world.timing.false_death_us(len(world.nodes))
        self._dead_to: dict[int, set[int]] = {}
        self._majority_since_us: dict[int, int] = {}
        for kind, watch in (("leave", self.on_leave), ("join", self.on_join)):
            world.watchers.setdefault(kind, []).append(watch)
        world.end_watchers.append(self.on_crash)

    def on_leave(self, observer: SimNode, event: Event) -> None:
        """Record that a node takes another for dead, or has forgotten it."""
        self._dead_to.setdefault(index_of(event.name), set()).add(observer.index)

    def on_join(self, observer: SimNode, event: Event) -> None:
        """Record that a node takes another for alive."""
        self._dead_to.get(index_of(event.name), set()).discard(observer.index)

    def on_crash(self, observer: SimNode) -> None:
        """Drop what a crashed node believed, as it has lost its state."""
        for observers in self._dead_to.values():
            observers.discard(observer.index)

    def poll(self) -> None:
        """Check all nodes. Call this about once a second."""
        now_us = self._world.now_us
        running = sum(node.listening for node in self._world.nodes)
        for target, observers in self._dead_to.items():
            well_since_us = self._world.well_since_us(target)
            if well_since_us is None or 2 * len(observers) <= running:
                self._majority_since_us.pop(target, None)
                continue
            since_us = max(self._majority_since_us.setdefault(target, now_us), well_since_us)
            if now_us - since_us > self._bound_us:
                text = f"node{target} is well and dead to {len(observers)} of {running}"
                self._violations.add(now_us, f"{text} since {since_us / MILLION:.3f}s")
                self._majority_since_us[target] = now_us


class Refutations:
    """A suspicion that was refuted in time never leads to a death.

    If a node hears that a suspect is alive at incarnation *i*, it never takes it for dead at a lower one. A node is
    declared dead only at an incarnation at which some node has suspected it for at least four probe intervals, the
    shortest suspicion of the smallest cluster. While nothing is lost and nine tenths of all nodes are well, half of
    them know a refutation after twice ``GossipTiming.spread_us``.

    There are valid exceptions. A node that has been dead for 30 s is forgotten, and may come back at any incarnation
    that a node still remembers, perhaps one that was paused. And a node that was suspected while it was down may be
    declared dead for that much later, again by one that was paused.
    """

    def __init__(self, world: GossipWorld, violations: Violations) -> None:
        self._world = world
        self._violations = violations
        timing = world.timing
        self._shortest_us = int(timing.suspicion_us(1)[0] * _DRIFT_SLACK)
        self._open: set[tuple[int, int]] = set()
        self._refuted: dict[tuple[int, int], int] = {}
        self._dead_since_us: dict[tuple[int, int], int] = {}
        self._suspected_us: dict[tuple[int, int], int] = {}
        self._suspected_while_down: set[int] = set()
        self._known_after_us = 2 * timing.spread_us(len(world.nodes))
        self._spreading: dict[int, tuple[int, int]] = {}
        for kind, watch in (
            ("suspect", self.on_suspect),
            ("alive", self.on_alive),
            ("dead", self.on_dead),
            ("join", self.on_join),
            ("refuted", self.on_refuted),
        ):
            world.watchers.setdefault(kind, []).append(watch)
        world.end_watchers.append(self.on_crash)

    def on_suspect(self, observer: SimNode, event: Event) -> None:
        """Record that a node begins to suspect another."""
        target = index_of(event.name)
        self._open.add((observer.index, target))
        if not self._world.nodes[target].listening:
            self._suspected_while_down.add(target)
            return
        entry = observer.entry(event.name)
        if entry is not None:
            self._suspected_us.setdefault((target, entry.incarnation), self._world.now_us)

    def on_alive(self, observer: SimNode, event: Event) -> None:
        """Record a refutation if an alive message has ended a node's suspicion."""
        pair = (observer.index, index_of(event.name))
        if pair in self._open:
            entry = observer.entry(event.name)
            if entry is not None and entry.state == ALIVE:
                self._open.discard(pair)
                self._refuted[pair] = entry.incarnation

    def on_dead(self, observer: SimNode, event: Event) -> None:
        """Check that a declaration of death follows a long enough suspicion that was not refuted."""
        target = index_of(event.name)
        now_us = self._world.now_us
        pair = (observer.index, target)
        self._open.discard(pair)
        self._dead_since_us[pair] = now_us
        if not self._world.nodes[target].listening:
            return
        entry = observer.entry(event.name)
        if entry is None:
            return
        declaration = f"{observer.name} holds {event.name} dead at incarnation {entry.incarnation}"
        if entry.incarnation < self._refuted.get(pair, 0):
            self._violations.add(now_us, f"{declaration}, refuted at {self._refuted[pair]}")
        if target in self._suspected_while_down:
            return
        since_us = self._suspected_us.get((target, entry.incarnation))
        if since_us is None or now_us - since_us < self._shortest_us:
            suspected = "never" if since_us is None else f"at {since_us / MILLION:.3f}s"
            self._violations.add(now_us, f"{declaration}, suspected {suspected}")

    def on_join(self, observer: SimNode, event: Event) -> None:
        """Drop a node's refutations of a peer that rejoins, if the node had time to forget that peer."""
        pair = (observer.index, index_of(event.name))
        since_us = self._dead_since_us.pop(pair, None)
        if since_us is not None and self._world.now_us - since_us >= _REAPED_AFTER_US:
            self._refuted.pop(pair, None)

    def on_refuted(self, node: SimNode, event: Event) -> None:
        """Begin to follow the spread of a refutation, unless one of the same node is being followed."""
        self._spreading.setdefault(node.index, (self._world.now_us, event.value))

    def poll(self) -> None:
        """Check the refutations that should have spread by now. Call this about once a second."""
        due_us = self._world.now_us - self._known_after_us
        for target, (since_us, incarnation) in list(self._spreading.items()):
            if since_us > due_us:
                continue
            del self._spreading[target]
            well_nodes = [node for node in self._world.nodes if self._well_since(node.index, since_us)]
            if self._world.network.link.loss or 10 * len(well_nodes) < 9 * len(self._world.nodes):
                continue
            if not self._well_since(target, since_us):
                continue
            entries = [node.entry(name_of(target)) for node in well_nodes]
            informed_count = sum(entry is not None and entry.incarnation >= incarnation for entry in entries)
            if 2 * informed_count < len(well_nodes):
                text = f"incarnation {incarnation} of node{target}, claimed at {since_us / MILLION:.3f}s"
                self._violations.add(
                    self._world.now_us,
                    f"{text}, is known to {informed_count} of {len(well_nodes)} well nodes",
                )

    def _well_since(self, index: int, time_us: int) -> bool:
        since_us = self._world.well_since_us(index)
        return since_us is not None and since_us <= time_us

    def on_crash(self, node: SimNode) -> None:
        """Drop the records of a crashed node, whose incarnations begin anew."""
        self._spreading.pop(node.index, None)
        for pair in [pair for pair in self._refuted if node.index in pair]:
            del self._refuted[pair]
        self._open = {pair for pair in self._open if node.index not in pair}
        for pair in [pair for pair in self._dead_since_us if pair[0] == node.index]:
            del self._dead_since_us[pair]


class MembershipChecker:
    """No node is forgotten earlier than 30 s after its death, and no incarnation goes back before that."""

    def __init__(self, world: GossipWorld, violations: Violations) -> None:
        self._world = world
        self._violations = violations
        self._seen: dict[int, dict[str, int]] = {}
        self._dead_since_us: dict[int, dict[str, int]] = {}
        for kind, watch in (("leave", self.on_leave), ("join", self.on_join)):
            world.watchers.setdefault(kind, []).append(watch)
        world.end_watchers.append(self.on_crash)

    def on_leave(self, observer: SimNode, event: Event) -> None:
        """Record when a node took a peer for gone, because it may forget the peer after a while."""
        self._dead_since_us.setdefault(observer.index, {})[event.name] = self._world.now_us

    def on_join(self, observer: SimNode, event: Event) -> None:
        """Accept any incarnation of a peer that rejoins, if the node had time to forget that peer."""
        since_us = self._dead_since_us.get(observer.index, {}).pop(event.name, None)
        if since_us is not None and self._world.now_us - since_us >= _REAPED_AFTER_US:
            self._seen.get(observer.index, {}).pop(event.name, None)

    def on_crash(self, node: SimNode) -> None:
        """Drop what a crashed node knew, as it has lost its state."""
        self._seen.pop(node.index, None)
        self._dead_since_us.pop(node.index, None)

    def poll(self) -> None:
        """Compare the member list of each running node with that of the previous poll."""
        for node in self._world.running():
            self.look(node, {intern(member.name): member.incarnation for member in node.core.members()})

    def look(self, observer: SimNode, incarnations: dict[str, int]) -> None:
        """Compare the incarnations that one node knows, by name, with those of the previous poll."""
        now_us = self._world.now_us
        dead = self._dead_since_us.get(observer.index, {})
        for name, before in self._seen.get(observer.index, {}).items():
            incarnation = incarnations.get(name)
            if incarnation is None:
                if name not in dead or now_us - dead[name] < _REAPED_AFTER_US:
                    self._violations.add(now_us, f"{observer.name} forgot {name}")
            elif incarnation < before:
                text = f"{observer.name} saw {name} go back from incarnation {before} to {incarnation}"
                self._violations.add(now_us, text)
        self._seen[observer.index] = incarnations


class Settling:
    """After the last fault, nodes agree on who lives and have all updates, within the bounds of ``GossipTiming``."""

    def __init__(self, world: GossipWorld, violations: Violations, end_us: int) -> None:
        self.over = False
        """This is true once the nodes agree and have all updates, or their time for that is over."""
        self.agreed_us: int | None = None
        self.complete_us: int | None = None
        """These are the times from the last fault until the nodes agreed, and until they had all updates."""
        self._world = world
        self._violations = violations
        self._end_us = end_us
        self._agreed_bound_us = world.timing.agreed_us(len(world.nodes))
        self._complete_bound_us = world.timing.complete_us(len(world.nodes))

    def poll(self) -> None:
        """Check whether the cluster has settled. Call this about once a second."""
        world = self._world
        since_us = world.now_us - self._end_us
        if since_us < 0:
            return
        if self.agreed_us is None and world.agreed():
            self.agreed_us = since_us
        if self.complete_us is None and not world.missing_updates():
            self.complete_us = since_us
        late = since_us >= self._complete_bound_us
        self.over = late or (self.agreed_us is not None and self.complete_us is not None)
        if not self.over:
            return
        if self.agreed_us is None or self.agreed_us > self._agreed_bound_us:
            self._report("disagreements about who lives", world.disagreements(), self._agreed_bound_us)
        if self.complete_us is None:
            self._report("updates missing", world.missing_updates(), self._complete_bound_us)

    def _report(self, problem: str, cases: list[str], bound_us: int) -> None:
        text = f"{problem} for more than {bound_us / MILLION:.0f}s after the last fault"
        self._violations.add(self._world.now_us, f"{text}, now {len(cases)}: {', '.join(cases[:5])}")
