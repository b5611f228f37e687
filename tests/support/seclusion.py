"""Nothing leaves the machine in a test: pytest, and every program that it starts, has a network of its own.

All addresses there belong to the machine itself. So whoever dials one of the outside is refused at once, and is seen:
the test fails and names what was dialled. A name server of the outside is dialled too, and is never reached.
"""

import ctypes
import ipaddress
import os
import shutil
import socket
import struct
import subprocess
from functools import cache
from pathlib import Path

import pytest

_CLONE_NEWUSER, _CLONE_NEWNET = 0x10000000, 0x40000000
_ROUTES = """\
link set lo up
route add local default dev lo src 127.0.0.1 table local
route add local ::/0 dev lo src ::1 table local
route add unreachable 203.0.113.0/24 table local
"""
"""The last is for tests that want an address which this machine does not have."""

_SO_ATTACH_FILTER = 26
_BYTE, _HALF, _WORD, _IS = 0x30, 0x28, 0x20, 0x15
_KEEP, _DROP = (0x06, 0, 0, 512), (0x06, 0, 0, 0)
_NAMES = 53
_FILTERS = {
    # Not to 127.0.0.0/8, unless it is to a name server there, which would ask others.
    0x0800: ((_BYTE, 0, 0, 16), (_IS, 0, 2, 127), (_HALF, 0, 0, 22), (_IS, 0, 1, _NAMES), _KEEP, _DROP),
    # Not to ::1; addresses of the outside do not begin with zeros.
    0x86DD: ((_WORD, 0, 0, 24), (_IS, 0, 1, 0), _DROP, _KEEP),
}
"""By protocol, IPv4 and IPv6: a program of the kernel's packet filter that keeps what is dialled outside."""

_seen: list[socket.socket] = []


@cache
def seclude() -> str | None:
    """Give this process, and those that it will start, a network of their own; or say why that is not possible."""
    if shutil.which("ip") is None or shutil.which("unshare") is None:
        return "needs Linux with the commands ip and unshare (Debian packages iproute2 and util-linux)"
    user, group = os.geteuid(), os.getegid()
    trial = ["unshare", "--net", *(["--map-root-user"] if user else []), "ip", "-batch", "-"]
    tried = subprocess.run(trial, input=_ROUTES, text=True, capture_output=True, check=False)
    if tried.returncode != 0:
        return f"this machine does not allow it ({tried.stderr.strip()})"
    if ctypes.CDLL(None).unshare(_CLONE_NEWNET | (_CLONE_NEWUSER if user else 0)) != 0:
        return "needs root, or a pytest without threads"
    if user:  # root of the new network only: files are as closed as before
        Path("/proc/self/setgroups").write_text("deny")
        Path("/proc/self/uid_map").write_text(f"0 {user} 1")
        Path("/proc/self/gid_map").write_text(f"0 {group} 1")
    subprocess.run(["ip", "-batch", "-"], input=_ROUTES, text=True, check=True)
    _seen[:] = [_watch(protocol) for protocol in _FILTERS]
    return None


def pytest_configure():
    seclude()


def pytest_unconfigure():
    while _seen:
        _seen.pop().close()


def pytest_report_header():
    return f"Tests could reach other machines: a network of their own {seclude()}" if seclude() else None


@pytest.hookimpl(wrapper=True)
def pytest_runtest_teardown():
    """Last of all, when also the programs of fixtures have ended."""
    yield
    if found := dialled():
        pytest.fail(f"dialled {', '.join(found)}: tests talk to 127.0.0.1 and ::1 only", pytrace=False)


def dialled() -> list[str]:
    """Which places of the outside were wanted since the last call."""
    found = set()
    for packets in _seen:
        try:
            while True:
                found.add(_destination(packets.recv(512)))
        except BlockingIOError:
            pass
    return sorted(one for one in found if ".invalid" not in one)


def _watch(protocol: int) -> socket.socket:
    steps = [struct.pack("HBBI", *step) for step in _FILTERS[protocol]]
    program = ctypes.create_string_buffer(b"".join(steps))
    packets = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM)
    packets.setblocking(False)
    packets.setsockopt(
        socket.SOL_SOCKET, _SO_ATTACH_FILTER, struct.pack("HP", len(steps), ctypes.addressof(program))
    )
    packets.bind(("lo", protocol))
    return packets


def _destination(packet: bytes) -> str:
    version4 = packet[0] >> 4 == 4
    address = ipaddress.ip_address(packet[16:20] if version4 else packet[24:40])
    inner = packet[20 if version4 else 40 :]
    port = int.from_bytes(inner[2:4])
    if port != _NAMES:
        return f"{address} port {port}"
    labels, rest = [], inner[20:]  # behind the headers of UDP and of the question
    while rest and rest[0]:
        labels.append(rest[1 : rest[0] + 1].decode("latin-1"))
        rest = rest[rest[0] + 1 :]
    return "the name " + ".".join(labels)
