"""The classes of faults, and when they happen in a run, drawn from its seed."""

from collections.abc import Callable, Mapping
from random import Random
from typing import Final

from tests.sim.contract.config import RECEIVERS
from tests.sim.contract.receiver import UNCONFIRMED, Mode, ReceivedNotification
from tests.sim.contract.world import ContractWorld
from tests.sim.disk import Loss
from tests.sim.network import LinkQuality

BALANCER: Final = "balancer"

_KEEPS_DISK, _KEEPS_ALL = 0.6, 0.3
_CALLS_MAX = 40
_BOTH_WAYS = 0.7
_DOUBTLESS: tuple[Mode, ...] = ("refuses", "fails", "hangs", "late")

Fault = Callable[[ContractWorld, Random, float], None]
"""A function that begins a fault at once, and ends it after the given seconds at the latest."""


def _crash(world: ContractWorld, random: Random, lasts_s: float) -> None:
    """End a process and start it again. Sometimes the disk is lost, or what was not synced."""
    index = random.randrange(world.promises.nodes)
    world.crash(index, _loss(random))
    world.later(random.random() * lasts_s, world.start, index)


def _loss(random: Random) -> Loss:
    drawn = random.random()
    if drawn < _KEEPS_ALL:
        return "nothing"
    if drawn < _KEEPS_DISK:
        return "unsynced"
    return "everything"


def _crash_writing(world: ContractWorld, random: Random, lasts_s: float) -> None:
    """End a process in the middle of a change to its disk. Sometimes what was not synced is lost."""
    index = random.randrange(world.promises.nodes)
    calls = random.randrange(_CALLS_MAX)
    loss = _loss(random)
    end_s = world.now_s + lasts_s

    def start_again() -> None:
        world.later(random.random() * (end_s - world.now_s), world.start, index)

    world.later(lasts_s, world.crash_writing(index, calls, loss, start_again))


def _crash_sending(world: ContractWorld, random: Random, lasts_s: float) -> None:
    """End the next process that sends, just after the receiver has accepted its notification."""
    armed = [True]

    def on_notification(notification: ReceivedNotification) -> None:
        if armed[0]:
            armed[0] = False
            world.crash(notification.node, "unsynced")
            world.later(random.random() * (end_s - world.now_s), world.start, notification.node)

    def disarm() -> None:
        armed[0] = False
        world.notification_watchers.remove(on_notification)

    end_s = world.now_s + lasts_s
    world.notification_watchers.append(on_notification)
    world.later(lasts_s, disarm)


def _blackout(world: ContractWorld, random: Random, lasts_s: float) -> None:
    """End all processes at once."""
    for index in range(world.promises.nodes):
        world.crash(index, _loss(random))
        world.later(random.random() * lasts_s, world.start, index)


def _upgrade(world: ContractWorld, random: Random, lasts_s: float) -> None:
    """Restart one node after the other."""
    turn_s = lasts_s / world.promises.nodes
    for turn, index in enumerate(random.sample(range(world.promises.nodes), world.promises.nodes)):
        world.later(turn * turn_s, world.restart, index, random.random() * turn_s / 4)


def _reload(world: ContractWorld, random: Random, _lasts_s: float) -> None:
    """Have some nodes read the configuration again."""
    world.reload(random.sample(range(world.promises.nodes), random.randint(1, world.promises.nodes)))


def _rolling_reload(world: ContractWorld, random: Random, lasts_s: float) -> None:
    """Change the configuration, and have one node after the other read it."""
    world.reload(())
    for node in world.nodes:
        world.later(random.random() * lasts_s, node.reload)


def _partition(world: ContractWorld, random: Random, lasts_s: float) -> None:
    """Cut the cluster in two, sometimes in one direction only."""
    nodes = world.promises.nodes
    left = random.sample(range(nodes), random.randint(1, nodes - 1))
    right = [index for index in range(nodes) if index not in left]
    world.later(lasts_s, world.cut(left, right))
    if random.random() < _BOTH_WAYS:
        world.later(lasts_s, world.cut(right, left))


def _weather(world: ContractWorld, random: Random, lasts_s: float) -> None:
    """Lose, duplicate and delay packets between nodes."""
    if world.troubles.well_since_us("weather") is None:
        return
    link = LinkQuality(
        loss=random.random() * 0.5,
        duplicate=random.random() * 0.3,
        reorder=random.random(),
        reorder_us=random.randrange(2_000_000),
    )
    world.later(lasts_s, world.weather(link))


def _clock(world: ContractWorld, random: Random, lasts_s: float) -> None:
    """Set a wall clock wrong, by less than alerts can bear, and later right again."""
    index = random.randrange(world.promises.nodes)
    skew_s = world.promises.skew_s
    world.set_clock(index, random.uniform(-skew_s, skew_s))
    world.later(lasts_s, world.set_clock, index, 0.0)


def _receiver(world: ContractWorld, random: Random, lasts_s: float) -> None:
    """Have a receiver refuse, fail, hang or answer late. It is always clear what it has accepted."""
    _trouble(world, random, random.choice(_DOUBTLESS), lasts_s)


def _outage(world: ContractWorld, random: Random, _lasts_s: float) -> None:
    """Have a receiver that has a fallback refuse, fail or hang until the faults end."""
    if world.troubles.well_since_us("receiver", "page") is not None:
        world.at(
            world.faults_end_s, world.trouble_receiver("page", random.choice(("refuses", "fails", "hangs")))
        )


def _unconfirming(world: ContractWorld, random: Random, lasts_s: float) -> None:
    """Have a receiver accept notifications without confirming them."""
    _trouble(world, random, random.choice(sorted(UNCONFIRMED)), lasts_s)


def _trouble(world: ContractWorld, random: Random, mode: Mode, lasts_s: float) -> None:
    name = random.choice(RECEIVERS)
    if world.troubles.well_since_us("receiver", name) is None:
        return
    late_s = random.random() * world.promises.answer_s * 0.95
    world.later(lasts_s, world.trouble_receiver(name, mode, late_s))


def _unreachable(world: ContractWorld, random: Random, lasts_s: float) -> None:
    """Keep some nodes from reaching a receiver."""
    name = random.choice(RECEIVERS)
    nodes = world.promises.nodes
    for index in random.sample(range(nodes), random.randint(1, nodes - 1)):
        if world.troubles.well_since_us("out", index, name) is not None:
            world.later(lasts_s, world.cut_off(name, index))


def _deaf(world: ContractWorld, random: Random, lasts_s: float) -> None:
    """Keep a Prometheus from reaching some nodes."""
    sender = random.randrange(len(world.senders))
    nodes = world.promises.nodes
    for index in random.sample(range(nodes), random.randint(1, nodes - 1)):
        if world.troubles.well_since_us("heard", sender, index) is not None:
            world.later(lasts_s, world.deafen(sender, index))


def _old_folder(world: ContractWorld, random: Random, lasts_s: float) -> None:
    """Send each request to one node only, among partitions, wrong clocks and restarts, also on an old data folder."""
    node = random.choice(world.nodes)
    old_files = node.machine.copy()

    def go_back() -> None:
        world.crash(node.index, "everything")
        node.machine.names = old_files.names
        node.machine.sync()
        world.later(random.random() * lasts_s / 4, world.start, node.index)

    world.later(lasts_s * 3 / 4, go_back)


def _on_call(world: ContractWorld, random: Random, lasts_s: float) -> None:
    """Partition, crash, restart and reload, while people acknowledge and plan windows, and alerts escalate."""
    random.choice((_partition, _partition, _crash, _crash_sending, _upgrade, _reload))(world, random, lasts_s)


ON_CALL: Final = "oncall"
FAULTS: Final[Mapping[str, tuple[Fault, ...]]] = {
    "calm": (),
    "reloads": (_reload,),
    "crashes": (_crash, _crash_sending),
    "disks": (_crash_writing,),
    "blackouts": (_blackout,),
    "upgrades": (_upgrade,),
    "partitions": (_partition,),
    "losses": (_weather,),
    "clocks": (_clock,),
    "receivers": (_receiver, _unreachable),
    "unconfirmed": (_unconfirming,),
    "deaf": (_deaf,),
    "fallbacks": (_outage, _outage, _unreachable, _reload, _upgrade),
    BALANCER: (_old_folder, _partition, _clock, _crash, _upgrade, _rolling_reload),
    ON_CALL: (_on_call,),
}
CHAOS: Final = tuple(
    fault
    for name, faults in FAULTS.items()
    if name not in ("fallbacks", BALANCER, ON_CALL)
    for fault in faults
)
NAMES: Final = (*FAULTS, "chaos")

_FIRST_S = 120.0
_PAUSE_S_MAX = 120.0
_LASTS_S_MAX = 240.0


def plan(world: ContractWorld, name: str, end_s: float, random: Random) -> None:
    """Draw faults of a class. All of them are over at ``end_s``."""
    faults = CHAOS if name == "chaos" else FAULTS[name]
    at_s = _FIRST_S
    world.faults_end_s = end_s
    while faults and at_s < end_s - 1:
        lasts_s = min(5 + random.random() * _LASTS_S_MAX, end_s - at_s)
        fault = random.choice(faults)
        world.at(at_s, fault, world, Random(random.getrandbits(64)), lasts_s)
        at_s += 5 + random.random() * _PAUSE_S_MAX
