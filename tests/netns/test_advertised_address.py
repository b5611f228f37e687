"""Without flags, a node advertises the address that Alertmanager advertises on the same machine."""

import json
import time
from typing import TYPE_CHECKING

import pytest

from amfast.cluster.address import format_address
from amfast.cluster.advertise import NoAddressError, advertise_ip
from amfast.cluster.interfaces import interface_addresses
from tests.e2e.api import alert, call, matcher, silence
from tests.e2e.node import Place, RestartableNode
from tests.e2e.settings import config_text
from tests.support.programs import alertmanager_command
from tests.support.waiting import eventually

from .hosts import Host, why_not

if TYPE_CHECKING:
    from collections.abc import Iterator

    from tests.support.programs import Programs

    from .conftest import Network

PUBLIC = "--cluster.allow-insecure-public-advertise-address-discovery"
EVERYWHERE = "--cluster.listen-address=0.0.0.0:9094"
NOBODY = "route: {receiver: nobody}\nreceivers: [{name: nobody}]\n"

# What is advertised (None if the start is refused), the flags, and the commands of ``ip`` that make the machine.
# ``eth0=A,B`` gives an interface addresses. Those of the tests lead nowhere, as the machine has no link to another.
LAYOUTS = {
    "the private address is the second": (
        "192.168.130.7", [], "eth0=203.0.113.7/24,192.168.130.7/17; route add default via 203.0.113.1"),
    "the second address beats a bridge of containers": (
        "192.168.130.7", [],
        "eth0=172.17.0.1/16; eth1=203.0.113.7/24,192.168.130.7/17; route add default via 203.0.113.1"),
    "the address has a label": (
        "10.1.0.7", [],
        "eth0=172.17.0.1/16; eth1=203.0.113.7/24; addr add 10.1.0.7/24 dev eth1 label eth1:0; "
        "route add default via 203.0.113.1"),
    "the default route with the lowest metric counts": (
        "10.1.0.7", [],
        "eth0=10.2.0.7/16; eth1=10.1.0.7/24; route add default via 10.2.0.1 metric 600; "
        "route add default via 10.1.0.1 metric 100"),
    "a default route without a gateway does not count": (
        "10.1.0.7", [],
        "eth0=10.2.0.7/16; eth1=10.1.0.7/24; route add default dev eth0; route add default via 10.1.0.1 metric 9"),
    "a route to half of all addresses does not count": (
        "10.1.0.7", [],
        "eth0=10.8.0.7/16; eth1=10.1.0.7/24; route add 0.0.0.0/1 via 10.8.0.1; route add default via 10.1.0.1"),
    "a default route of IPv6 does not count": (
        "10.1.0.7", [], "eth0=fd00::7/64; eth1=10.1.0.7/24; -6 route add default via fd00::1"),
    "without a default route the larger network wins": ("10.2.0.7", [], "eth0=10.1.0.7/24; eth1=10.2.0.7/16"),
    "of equal networks that of the first interface wins": (
        "[fd00:2::7]", [], "eth0=fd00:2::7/64; eth1=203.0.113.7/24,fd00:1::7/64"),
    "IPv4 comes before IPv6": ("10.1.0.7", [], "eth0=fd00::7/16,10.1.0.7/24"),
    "IPv6 beside the default route comes before IPv4 elsewhere": (
        "[fd00::7]", [], "eth0=172.17.0.1/16; eth1=203.0.113.7/24,fd00::7/64; route add default via 203.0.113.1"),
    "an interface that is down does not count": (
        "10.1.0.7", [], "eth0=10.2.0.7/16; eth1=10.1.0.7/24; link set eth0 down"),
    "an interface without a carrier counts": (
        "10.2.0.7", [], "eth0=10.2.0.7/16; eth1=10.1.0.7/24; link set far0 down"),
    "a tunnel has two ends": ("10.8.0.2", [], "addr add 10.8.0.2 peer 10.8.0.1 dev eth0"),
    "a network that is only partly private comes last": (
        "10.1.0.7", [], "eth0=192.168.0.7/8; eth1=10.1.0.7/24"),
    "a public address needs the flag": (None, [], "eth0=172.32.0.7/24,2600:db8::7/64"),
    "the flag allows a public address": (
        "172.33.0.7", [PUBLIC], "eth0=172.32.0.7/16; eth1=172.33.0.7/24; route add default via 172.33.0.1"),
    "the flag allows a public address of IPv6": ("[2600:db8::7]", [PUBLIC], "eth0=2600:db8::7/64"),
    "with the flag a private address still wins": (
        "10.1.0.7", [PUBLIC], "eth0=172.32.0.7/16; eth1=10.1.0.7/24; route add default via 172.32.0.1"),
    "the flag allows no address that is not routed": (None, [PUBLIC], "eth0=169.254.0.7/16,240.1.0.7/24"),
}  # fmt: skip
WITH_A_PROCESS = {"a public address needs the flag", "the flag allows a public address of IPv6"}
"""These show that a real node obeys the flag and the choice. A process costs a second, so the others do without."""
assert LAYOUTS.keys() >= WITH_A_PROCESS


@pytest.fixture
def machine() -> Iterator[Host]:
    """A host with the interfaces eth0 and eth1, without addresses. Their cables end at far0 and far1."""
    if (reason := why_not()) is not None:
        pytest.skip(reason)
    host = Host(1)
    try:
        host.unplug()
        for number in (0, 1):
            host.configure(
                "link", "add", "name", f"eth{number}", "type", "veth", "peer", "name", f"far{number}"
            )
            for end in ("eth", "far"):
                host.configure("link", "set", f"{end}{number}", "up")
        with host.entered():
            yield host
    finally:
        host.remove()


def lay_out(machine: Host, commands: str) -> None:
    for command in commands.split("; "):
        device, equals, addresses = command.partition("=")
        if not equals:
            machine.configure(*command.split())
            continue
        for address in addresses.split(","):
            machine.configure("addr", "add", address, "dev", device, *["nodad"] * (":" in address))


def advertised(programs: Programs, machine: Host, kind: str, flags: list[str]) -> str | None:
    """The IP address of a node with a peer, or None if it ends for want of one."""
    place = Place("127.0.0.1", 9093, 9094, tuple(machine.prefix))
    node = RestartableNode(programs, kind, kind, NOBODY, place=place, flags=[EVERYWHERE, *flags])
    node.start(["127.0.0.1:9095"])
    eventually(lambda: not node.program.is_running or node.api.members(), f"{kind} serves or ends")
    if not node.program.is_running:
        assert "private" in node.program.log_tail
        return None
    (address,) = node.api.members().values()
    node.kill()
    return address.removesuffix(":9094")


def discovered(flags: list[str]) -> str | None:
    """The same as ``advertised``, from the code of a node in this process, whose main thread is on the machine."""
    try:
        ip = advertise_ip(bytes(4), "", interface_addresses, allow_public=PUBLIC in flags)
    except NoAddressError:
        return None
    return format_address(ip, 9094).removesuffix(":9094")


@pytest.mark.parametrize("layout", LAYOUTS)
def test_a_node_advertises_what_alertmanager_does(machine: Host, programs: Programs, layout: str) -> None:
    alertmanager_command("go")  # skips here, before anything runs
    expected, flags, commands = LAYOUTS[layout]
    lay_out(machine, commands)
    assert (advertised(programs, machine, "go", flags), discovered(flags)) == (expected, expected)
    if layout in WITH_A_PROCESS:
        assert advertised(programs, machine, "amfast", flags) == expected


def test_a_node_that_sees_neither_sys_nor_more_of_proc_than_processes_loses_nothing(
    machine: Host, programs: Programs
) -> None:
    """``ProcSubset=pid`` in a unit of systemd mounts /proc like this."""
    lay_out(machine, "eth0=10.2.0.7/16; eth1=10.1.0.7/24; route add default via 10.1.0.1")
    mounts = 'mount -t proc -o subset=pid proc /proc && mount -t tmpfs tmpfs /sys && exec "$@"'
    place = Place("127.0.0.1", 9093, 9094, (*machine.prefix, "unshare", "--mount", "sh", "-c", mounts, "sh"))
    node = RestartableNode(programs, "node", "amfast", NOBODY, place=place, flags=[EVERYWHERE])
    before_s = time.time()
    node.start(["127.0.0.1:9095"])
    eventually(lambda: not node.program.is_running or node.api.members(), "the node serves or ends")
    assert node.program.is_running, node.program.log_tail
    assert list(node.api.members().values()) == ["10.1.0.7:9094"]
    assert before_s - 1 < node.api.metric("process_start_time_seconds") < time.time()
    assert "Keeping within a limit of memory" in node.program.log_file.read_text()


def test_a_node_without_peers_and_a_private_address_notifies_and_nobody_joins_it(
    network: Network, programs: Programs
) -> None:
    """Were it joined, it would take silences from anybody, and the others could not reach it to send theirs."""
    public, private = network.hosts[:2]
    public.configure("addr", "flush", "dev", public.device)
    public.configure("addr", "add", "172.32.0.1/24", "dev", public.device)
    public.configure("route", "add", "default", "dev", public.device)
    private.configure("route", "add", "default", "dev", private.device)
    network.observer.configure("route", "add", "172.32.0.0/24", "dev", network.observer.device)
    config = config_text(network.sink.url())
    place = Place("172.32.0.1", 9093, 9094, tuple(public.prefix))
    first = RestartableNode(programs, "first", "amfast", config, place=place, flags=[EVERYWHERE])
    first.start()
    eventually(lambda: not first.program.is_running or first.api.is_ready(), "the first node serves or ends")
    assert [
        line
        for line in first.complaints()
        if "gossip port stays closed" in line and "advertise-address" in line
    ]
    first.api.post_alerts(alert("alone"))
    network.sink.wait_for("alone")

    place = Place(private.ip, 9093, 9094, tuple(private.prefix))
    second = RestartableNode(programs, "second", "amfast", config, place=place)
    second.start([first.gossip_address])
    second.wait_ready(1)
    _, health = call("GET", second.api.base_url + "/api/v2/cluster")
    assert first.gossip_address in str(json.loads(health)["problems"])


def test_a_node_that_starts_before_it_has_an_address_is_joined_when_it_has_one(
    network: Network, programs: Programs
) -> None:
    """Alertmanager ends without an address, and is joined after its supervisor has started it again."""
    late, other = network.hosts[:2]
    late.configure("addr", "flush", "dev", late.device)
    config = config_text(network.sink.url())
    place = Place("127.0.0.1", 9093, 9094, tuple(late.prefix))
    first = RestartableNode(programs, "first", "amfast", config, place=place, flags=[EVERYWHERE])

    def warnings() -> str:
        return str(json.loads(call("GET", first.api.base_url + "/api/v2/cluster")[1])["warnings"])

    with late.entered():
        first.start()
        eventually(first.api.is_ready, "the first node serves")
        before = warnings()
        late.configure("addr", "add", f"{late.ip}/24", "dev", late.device)
        eventually(lambda: list(first.api.members().values()) == [f"{late.ip}:9094"], "it advertises")
        assert "--cluster.advertise-address" in before
        assert "--cluster.advertise-address" not in warnings()

    second = RestartableNode(
        programs, "second", "amfast", config, place=Place(other.ip, 9093, 9094, tuple(other.prefix))
    )
    second.start([f"{late.ip}:9094"])
    second.wait_ready(2)
    with late.entered():
        silence_id = first.api.add_silence(silence(matcher("case", "late")))
    eventually(lambda: silence_id in second.api.silences(), "the silence reaches the second node")
