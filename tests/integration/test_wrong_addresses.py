"""A URL with the wrong protocol or port: what the tool says, and what the node logs."""

from collections.abc import Iterator, Sequence
from contextlib import closing
from pathlib import Path

import pytest

from amfast.programs.tool.__main__ import main
from tests.support.certificates import Authority
from tests.support.node_process import NodeProcess
from tests.support.partners import go_program
from tests.support.ports import free_port
from tests.support.programs import AMFAST, Program, real_program

Capture = pytest.CaptureFixture[bytes]


class Member(NodeProcess):
    """A node with a gossip port."""

    def __init__(self, command: Sequence[str], folder: Path, *flags: str, has_tls: bool = False) -> None:
        self.gossip = f"127.0.0.1:{free_port()}"
        if has_tls:
            cert, key = Authority(folder).sign("node")
            (folder / "web.yml").write_text(f"tls_server_config: {{cert_file: {cert}, key_file: {key}}}")
            flags += ("--web.config.file=web.yml",)
        super().__init__(folder, f"--cluster.listen-address={self.gossip}", *flags, command=command)


@pytest.fixture(scope="module")
def plain(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Member]:
    with Member(AMFAST, tmp_path_factory.mktemp("plain")) as node:
        yield node


def error_at(url: str, capture: Capture, *words: str) -> str:
    assert main([f"--alertmanager.url={url}", *(words or ["alert"])]) == 1
    return capture.readouterr().err.decode()


@pytest.fixture(autouse=True)
def _no_settings(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("no_proxy", "127.0.0.1")


def test_plain_http_to_a_node_with_tls(tmp_path: Path, capsysbinary: Capture) -> None:
    with Member(AMFAST, tmp_path, has_tls=True) as node:
        for words in (["alert"], ["--no-version-check", "alert", "add", f"a={'b' * 100_000}"]):
            assert "write https:// in place of http://" in error_at(node.address, capsysbinary, *words)
        assert "has its ca_file" in error_at(f"https://{node.address}", capsysbinary)
        assert node.log.count("its URL needs https://") == 1


def test_tls_to_a_node_without_it(plain: Member, capsysbinary: Capture) -> None:
    assert "write http:// in place of https://" in error_at(f"https://{plain.address}", capsysbinary)
    plain.wait_logged("its URL needs http://")


def test_the_gossip_port_in_place_of_the_api(plain: Member, capsysbinary: Capture) -> None:
    for _ in range(2):
        assert "this is the gossip port" in error_at(plain.gossip, capsysbinary)
    assert plain.log.count("the peer sent HTTP to the gossip port") == 1
    assert "may be the gossip port" in error_at(f"https://{plain.gossip}", capsysbinary)
    plain.wait_logged("the peer sent TLS to the gossip port")


def test_the_api_in_place_of_the_gossip_port(plain: Member, tmp_path: Path) -> None:
    with closing(Member(AMFAST, tmp_path, f"--cluster.peer={plain.address}")):
        plain.wait_logged("its --cluster.peer needs the gossip port")


def test_a_wrong_path(plain: Member, capsysbinary: Capture) -> None:
    assert "no API of Alertmanager there" in error_at(f"{plain.address}/am", capsysbinary, "history")


def test_alertmanager_is_understood_too(tmp_path: Path, capsysbinary: Capture) -> None:
    with Member([go_program(is_stable=True)], tmp_path, has_tls=True) as node:
        assert "write https:// in place of http://" in error_at(node.address, capsysbinary)
        assert "may be the gossip port" in error_at(node.gossip, capsysbinary)


def test_prometheus_is_not_taken_for_another_alertmanager(tmp_path: Path, capsysbinary: Capture) -> None:
    web = f"127.0.0.1:{free_port()}"
    (tmp_path / "prometheus.yml").write_text("{}")
    flags = [f"--config.file={tmp_path}/prometheus.yml", f"--storage.tsdb.path={tmp_path}/data"]
    command = [real_program("prometheus", "prometheus"), *flags, f"--web.listen-address={web}"]
    with closing(Program("prometheus", command, tmp_path)) as prometheus:
        prometheus.wait_logged("Server is ready")
        for words in (
            ["explain", "A"],
            ["history"],
            ["cluster"],
            ["silence", "add", "A", "-cwhy"],
            ["ack", "A"],
        ):
            assert "this is Prometheus" in error_at(web, capsysbinary, *words)
