"""``amfast-load`` sends nothing to a node that could page people, unless it is told to."""

import json
import shlex
import subprocess

import pytest

from amfast.programs.load.outage.scenario import OutageScenario
from tests.integration.loaded_servers import CONFIG, LOAD, ROOT, counted, load_here, page, program, server
from tests.support.node_process import NodeProcess
from tests.support.ports import free_port

FEW = ("--alerts=10", "--silences=1", "--rounds=1")
OUTAGE = ("outage", "--alerts=10", "--silences=1")


def load(*flags: str) -> subprocess.CompletedProcess[str]:
    if flags[0] != "outage":
        return load_here(*flags)
    return subprocess.run([*LOAD, *flags], cwd=ROOT, capture_output=True, text=True, timeout=60, check=False)


def refusal(ports: list[int], *flags: str) -> str:
    done = load(*flags)
    assert done.returncode == 2, done.stdout + done.stderr
    assert [(counted(port), page(port, "/api/v2/silences").strip()) for port in ports] == [(0, "[]")] * len(
        ports
    )
    assert "--may-page" in done.stderr
    return done.stderr


def printed(address: str) -> str:
    return OutageScenario().config(f"http://{address}/")


@pytest.mark.parametrize("kind", ["amfast", "go"])
def test_a_webhook_that_leads_elsewhere_gets_nothing_in_any_mode_without_the_flag(kind, tmp_path):
    tool, pager = f"127.0.0.1:{free_port()}", f"127.0.0.1:{free_port()}"
    (other := tmp_path / "other").mkdir()
    with server(kind, tmp_path, printed(tool).replace(tool, pager)) as port, server("go", other) as harmless:
        paging, first = f"127.0.0.1:{port}", f"--target=127.0.0.1:{harmless}"
        for flags in (
            (*FEW, first, f"--target={paging}"),
            (*FEW, first, f"--against={paging}"),
            (*OUTAGE, f"--target={paging}", f"--receiver={tool}"),
        ):
            assert f"{paging} may page people" in refusal([port, harmless], *flags)
        assert load(f"--target={paging}", "--alerts=0", "--pollers=1", "--duration=100ms").returncode == 0
        assert load(*FEW, f"--target={paging}", "--may-page").returncode == 0
        assert counted(port) == 10


@pytest.mark.parametrize("kind", ["amfast", "go"])
def test_the_printed_file_needs_no_flag_but_an_outage_needs_its_own_address_in_it(kind, tmp_path):
    with server(kind, tmp_path, printed(f"127.0.0.1:{free_port()}")) as port:
        refusal([port], *OUTAGE, f"--target=127.0.0.1:{port}", f"--receiver=127.0.0.1:{free_port()}")
        assert load(*FEW, f"--target=127.0.0.1:{port}").returncode == 0


def test_a_robot_in_the_extra_file_is_seen(tmp_path):
    robot = {"wecom_configs": [{"url": f"http://127.0.0.1:{free_port()}/"}]}
    (extra := tmp_path / "robots.yml").write_text(json.dumps({"receivers": {"nobody": robot}}))
    with NodeProcess(tmp_path, f"--config.extra={extra}", config=CONFIG) as node:
        assert "wecom_configs" in refusal([node.port], *FEW, f"--target=127.0.0.1:{node.port}")


def test_a_node_whose_status_cannot_be_read_is_refused(tmp_path):
    with server("go", tmp_path) as port:
        assert "status 404" in refusal([port], *FEW, f"--target=127.0.0.1:{port}/elsewhere")


def test_a_program_that_brings_receivers_of_its_own_is_refused(tmp_path):
    (own := tmp_path / "own.yml").write_text(printed(f"127.0.0.1:{free_port()}"))
    script = f'shift; exec {shlex.join(program("go"))} --config.file={own} "$@"'
    assert "may page people" in refusal([], *OUTAGE, "--nodes=1", f"--program=sh -c {shlex.quote(script)} sh")


@pytest.mark.parametrize(
    ("kind", "peer_pages", "status_alone", "status_of_both"),
    [("amfast", True, 2, 2), ("amfast", False, 0, 0), ("go", False, 2, 0)],
)
def test_each_peer_must_be_known_to_page_nobody(kind, peer_pages, status_alone, status_of_both, tmp_path):
    gossip = [f"127.0.0.1:{free_port()}" for _ in range(2)]
    pager = f"{{name: nobody, webhook_configs: [{{url: 'http://127.0.0.1:{free_port()}/'}}]}}"

    def member(number: int, config: str) -> NodeProcess:
        flags = [f"--cluster.{name}-address={gossip[number]}" for name in ("listen", "advertise")]
        flags += ["--cluster.settle-timeout=1s", *(f"--cluster.peer={peer}" for peer in gossip[:number])]
        return NodeProcess(tmp_path / str(number), *flags, config=config, command=program(kind))

    with (
        member(0, CONFIG.replace("{name: nobody}", pager) if peer_pages else CONFIG) as peer,
        member(1, CONFIG) as node,
    ):
        alone = load(*FEW, f"--target={node.address}")
        assert alone.returncode == status_alone, alone.stderr
        assert (f"has the peer {gossip[0]}" in alone.stderr) == bool(status_alone)
        both = load(*FEW, f"--target={node.address}", f"--target={peer.address}")
        assert both.returncode == status_of_both, both.stderr
        assert bool(counted(node.port)) != peer_pages
