"""Hosts that are looked up while a name server does not answer."""

import asyncio
import socket
import subprocess
import sys
import threading
from contextlib import closing

import pytest
import uvloop

from amfast.client import sockets
from amfast.client.errors import why
from amfast.client.sockets import addresses
from amfast.cluster.resolve import resolve, system_lookup
from amfast.runtime import dns
from tests.support.name_server import ASKING_IT, NameServer
from tests.support.seclusion import seclude
from tests.support.waiting import PATIENCE_S, loop_iterations, until, wait_until


def there(port):
    return [(socket.AF_INET, socket.SOCK_STREAM, 6, "", ("127.0.0.1", port))]


@pytest.fixture
def asked(monkeypatch):
    """What the system is asked for; it has no answer for names with ``silent`` until the test is over."""
    asked, is_over, look_up = [], threading.Event(), socket.getaddrinfo

    def answer(host, port, flags=0, **more):
        if flags & socket.AI_NUMERICHOST:
            return look_up(host, port, flags=flags, **more)
        asked.append(host)
        if "silent" in host:
            is_over.wait()
        if "unknown" in host:
            raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")
        return there(port)

    monkeypatch.setattr(socket, "getaddrinfo", answer)
    earlier = set(threading.enumerate())
    yield asked
    is_over.set()
    for thread in set(threading.enumerate()) - earlier:
        thread.join(PATIENCE_S)  # A late one would ask the real system.


def test_a_sharp_s_in_a_name_is_not_looked_up_as_ss(asked):
    uvloop.run(addresses("mail.straße.invalid", 25))
    assert asked == ["mail.xn--strae-oqa.invalid"]


@pytest.mark.usefixtures("asked")
def test_names_that_nobody_answers_for_hold_up_no_other():
    async def body():
        silent = [asyncio.create_task(addresses(f"silent-{number}", 80)) for number in range(100)]
        await asyncio.sleep(0)
        assert await addresses("known", 80) == there(80)
        assert not any(task.done() for task in silent)

    uvloop.run(body())


@pytest.mark.usefixtures("asked")
@pytest.mark.parametrize(("name", "port"), [("smtp", 25), ("submission", 587), ("submissions", 465)])
def test_ports_of_mail_have_their_names_on_a_system_without_a_list_of_services(monkeypatch, name, port):
    def unknown(*_):
        raise OSError("service/proto not found")

    monkeypatch.setattr(socket, "getservbyname", unknown)
    assert uvloop.run(addresses("known", name)) == there(port)


def test_whoever_asks_for_the_same_name_meanwhile_waits_for_the_same_answer(asked):
    async def body():
        first = asyncio.create_task(addresses("silent", 80))
        await asyncio.sleep(0)
        first.cancel()
        others = [asyncio.create_task(addresses("silent", 80)) for _ in range(10)]
        await asyncio.sleep(0)
        assert not any(task.done() for task in others)

    asyncio.run(body())
    wait_until(lambda: asked)
    assert asked == ["silent"]


def test_one_look_up_serves_all_ports_of_a_host_and_its_peers_in_the_cluster(asked):
    async def body():
        tasks = [asyncio.create_task(addresses("silent", port)) for port in (80, 81, "443", "smtp")]
        tasks.append(asyncio.create_task(resolve("silent:9094", system_lookup, 10.0)))
        await until(lambda: asked)
        await loop_iterations(20)
        assert not any(task.done() for task in tasks)

    uvloop.run(body())
    wait_until(lambda: asked)
    assert asked == ["silent"]


def test_names_that_a_real_server_does_not_answer_for_delay_no_peer_and_no_receiver(tmp_path):
    if reason := seclude():
        pytest.skip(f"a name server of the test's own {reason}")
    resolver = tmp_path / "resolv.conf"
    resolver.write_text("nameserver 127.0.0.1\n")
    code = """if True:
        import asyncio, uvloop
        from amfast.client.sockets import addresses
        from amfast.cluster.resolve import system_lookup

        async def main():
            silent = [asyncio.ensure_future(system_lookup(f"silent-{n}.invalid")) for n in range(20)]
            await asyncio.sleep(0.1)
            print(await system_lookup("peer.invalid"), (await addresses("hook.invalid", 80))[0][4])
            print(sum(one.done() for one in silent), flush=True)
            os._exit(0)  # or the loop would wait

        import os
        uvloop.run(main())
    """
    server = NameServer()
    server.answers = True
    try:
        command = (*ASKING_IT, str(resolver), sys.executable, "-c", code)
        done = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
    finally:
        server.close()
    assert (done.stdout, done.stderr) == ("[b'\\x7f\\x00\\x00\\x01'] ('127.0.0.1', 80)\n0\n", "")


def test_a_search_domain_that_is_refused_does_not_hide_a_name_in_the_next_one(tmp_path):
    if reason := seclude():
        pytest.skip(f"a name server of the test's own {reason}")
    resolver = tmp_path / "resolv.conf"
    resolver.write_text("nameserver 127.0.0.1\nsearch refused.invalid known.invalid\noptions ndots:5\n")
    name = "pager.refused.invalid"
    code = f"import asyncio; from amfast.runtime.dns import look_up; print(asyncio.run(look_up('{name}'))[0][4][0])"
    with closing(NameServer()) as server:
        server.answers = True
        command = (*ASKING_IT, str(resolver), sys.executable, "-c", code)
        done = subprocess.run(command, capture_output=True, text=True, timeout=60, check=False)
    assert (done.stdout, f"{name}.known.invalid" in server.asked) == ("127.0.0.1\n", True)


@pytest.mark.usefixtures("asked")
def test_whether_there_is_no_such_name_or_no_answer_is_told_apart(monkeypatch):
    async def problem(name):
        with pytest.raises(socket.gaierror) as error:
            await addresses(name, 80)
        return why(error.value)

    assert asyncio.run(problem("unknown")) == "the host name does not resolve"
    monkeypatch.setattr(sockets, "STEP_SHARE", 0.0)
    assert asyncio.run(problem("silent")) == "the name server does not answer"


@pytest.mark.parametrize("port", ["port", "65536", "-1", "\u0663"])
def test_a_port_that_is_none_is_not_blamed_on_the_host(port):
    with pytest.raises(socket.gaierror) as error:
        asyncio.run(addresses("localhost", port))
    assert why(error.value) == "the port is neither a number nor the name of a service"


def test_addresses_are_not_looked_up(asked):
    assert [info[4][:2] for info in asyncio.run(addresses("::1", 80))] == [("::1", 80)]
    assert asked == []


@pytest.mark.usefixtures("asked")
def test_a_flood_of_names_is_bounded(monkeypatch):
    monkeypatch.setattr(dns, "_NAMES_MAX", len(dns._under_way) + 3)

    async def body():
        tasks = [asyncio.create_task(addresses(f"silent-{number}", 80)) for number in range(5)]
        done, _ = await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED)
        assert [why(task.exception()) for task in done] == ["the name server does not answer"] * 2

    asyncio.run(body())


@pytest.mark.usefixtures("asked")  # It waits for the threads.
@pytest.mark.parametrize("answered", [socket.AF_INET, socket.AF_INET6])
def test_a_name_server_that_ignores_one_family_does_not_hold_up_the_other(monkeypatch, answered):
    is_over = threading.Event()

    def answer(_host, port, family=0, flags=0, **_more):
        if flags & socket.AI_NUMERICHOST:
            raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")
        if family != answered:
            is_over.wait()
        return there(port)

    monkeypatch.setattr(socket, "getaddrinfo", answer)
    monkeypatch.setattr(dns, "_ONE_FAMILY_S", 0.0, raising=False)
    try:
        assert asyncio.run(asyncio.wait_for(addresses("half", 80), PATIENCE_S)) == there(80)
    finally:
        is_over.set()


@pytest.mark.parametrize(("slow_s", "kept_s", "lookups"), [(-1, 30, 1), (-1, -1, 2), (3600, 30, 2)])
def test_only_a_slow_answer_is_kept_and_only_for_a_while(asked, monkeypatch, slow_s, kept_s, lookups):
    monkeypatch.setattr(dns, "_SLOW_S", slow_s, raising=False)
    monkeypatch.setattr(dns, "_SLOW_KEPT_S", kept_s, raising=False)

    async def body():
        assert await addresses("known", 80) == await addresses("known", 80) == there(80)

    asyncio.run(body())
    assert len(asked) == lookups


@pytest.mark.parametrize(
    ("name", "ips"),
    [
        ("twice.invalid", ["127.0.0.1", "::1"]),
        ("elsewhere.invalid", ["127.0.0.1"]),  # The system has been told to ask DNS first.
        ("elsewhere.invalid.", ["127.0.0.2"]),
        ("remark.invalid.", ["127.0.0.1"]),
    ],
)
@pytest.mark.usefixtures("asked")
def test_every_line_of_the_file_of_hosts_counts_also_with_a_final_dot(monkeypatch, tmp_path, name, ips):
    hosts = tmp_path / "hosts"
    hosts.write_text(
        "127.0.0.1 twice.invalid\n::1 other Twice.invalid\n127.0.0.2 elsewhere.invalid # remark.invalid\n"
    )
    monkeypatch.setattr(dns, "_HOSTS", hosts, raising=False)
    assert [info[4][0] for info in asyncio.run(addresses(name, 80))] == ips
