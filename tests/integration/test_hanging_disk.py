"""A disk that hangs, as a network drive whose server is down, holds up only what cannot do without it."""

import http.client
import json
import signal
from contextlib import closing
from pathlib import Path

import pytest

from amfast.runtime.patience import WAIT_MAX_S
from tests import support
from tests.support.certificates import Authority, tls_file
from tests.support.node_process import NodeProcess
from tests.support.ports import free_port
from tests.support.preloaded import library_of
from tests.support.programs import environment
from tests.support.sink import Answer, Sink
from tests.support.waiting import PATIENCE_S, stays_quiet, wait_until
from tests.support.web import ask

ROUTE = "route: {receiver: r, group_by: [case], group_wait: 0s}\n"


class Disk:
    """A folder that hangs for the nodes that have :attr:`environment`."""

    def __init__(self, tmp_path: Path, library: Path) -> None:
        self.folder, self._switch = tmp_path / "disk", tmp_path / "switch"
        self.folder.mkdir()
        self.environment = environment(tmp_path) | {
            "LD_PRELOAD": str(library),
            "HANGING_FOLDER": str(self.folder),
            "HANGING_SWITCH": str(self._switch),
        }

    def file(self, name: str, text: str) -> Path:
        (self.folder / name).write_text(text)
        return self.folder / name

    def hang(self) -> None:
        self._switch.touch()

    def wait_for_hanging_call(self) -> None:
        wait_until(lambda: self._switch.stat().st_size, "nobody touches the disk")

    def recover(self) -> None:
        self._switch.unlink()


@pytest.fixture
def disk(tmp_path, tmp_path_factory):
    source = Path(support.__file__).with_name("hanging_disk.c")
    return Disk(tmp_path, library_of(source, tmp_path_factory.getbasetemp()))


@pytest.fixture
def sink():
    with closing(Sink()) as sink:
        yield sink


def config(webhook: str, more: str = "") -> str:
    return f"{ROUTE}receivers: [{{name: r, webhook_configs: [{webhook}]}}]\n{more}"


def post(node: NodeProcess, case: str) -> None:
    alerts = json.dumps([{"labels": {"case": case}}]).encode()
    assert ask(node.port, "POST", "/api/v2/alerts", alerts).status == 200


def test_a_page_goes_out_with_the_secrets_that_were_last_read(tmp_path, disk, sink):
    url, token = disk.file("url", sink.url("/first")), disk.file("token", "secret")
    webhook = f"{{url_file: {url}, http_config: {{authorization: {{credentials_file: {token}}}}}}}"
    with NodeProcess(tmp_path, config=config(webhook), env=disk.environment) as node:
        disk.hang()
        sink.plan(Answer(401))
        post(node, "during")
        assert sink.wait_for("during", 2).path == "/first"  # The token may have changed, so 401 is retried.
        assert ask(node.port, "GET", "/metrics").status == 200
        assert ask(node.port, "POST", "/-/reload").status == 200
        url.write_text(sink.url("/second"))
        disk.recover()
        cases = map(str, range(1000))

        def is_taken() -> bool:
            post(node, case := next(cases))
            return sink.wait_for(case).path == "/second"

        wait_until(is_taken, "the new address is not taken")


def test_a_page_waits_for_a_disk_that_is_only_slow_and_a_refusal_stays_final(tmp_path, disk, sink):
    url = disk.file("url", sink.url("/first"))
    with NodeProcess(tmp_path, config=config(f"{{url_file: {url}}}"), env=disk.environment) as node:
        url.write_text(sink.url("/second"))
        disk.hang()
        sink.plan(Answer(400))
        post(node, "slow")
        disk.wait_for_hanging_call()
        stays_quiet(3 * WAIT_MAX_S)
        disk.recover()
        assert sink.wait_for("slow").path == "/second"
        wait_until(lambda: "400" in node.log, "the refusal is not logged")
        assert "may have changed" not in node.log


@pytest.mark.parametrize("what", ["configuration", "templates", "events"])
def test_a_reload_that_hangs_holds_up_no_page_and_no_stop(tmp_path, disk, sink, what):
    plain = config(f"{{url: '{sink.url()}'}}")
    file = (disk.folder if what == "configuration" else tmp_path) / "am.yml"
    file.write_text(plain)
    flags = f"--config.file={file}", "--enable-feature=event-recorder"
    with NodeProcess(tmp_path, *flags, env=disk.environment) as node:
        if what == "templates":
            file.write_text(f"{plain}templates: [{disk.file('own.tmpl', '')}]")
        elif what == "events":
            file.write_text(f"{plain}event_recorder: {{file_outputs: [{{path: {disk.folder}/events}}]}}")
        disk.hang()
        node.signal(signal.SIGHUP)
        disk.wait_for_hanging_call()
        post(node, "during")
        sink.wait_for("during")
        assert node.terminate() == 0


def test_watched_files_and_the_web_configuration_may_hang(tmp_path, disk, sink):
    flags = (
        f"--config.file={disk.file('am.yml', config(f'{{url: {sink.url()!r}}}'))}",
        f"--web.config.file={disk.file('web.yml', 'http_server_config: {headers: {X-Frame-Options: deny}}')}",
        "--config.auto-reload",
    )
    with NodeProcess(tmp_path, *flags, env=disk.environment) as node:
        disk.hang()
        disk.wait_for_hanging_call()
        post(node, "during")
        sink.wait_for("during")
        assert ask(node.port, "GET", "/-/healthy").header("X-Frame-Options") == "deny"


def test_handshakes_use_the_certificates_that_were_last_read(tmp_path, disk):
    authority = Authority(disk.folder)
    pair = authority.sign("node")
    web = disk.file("web.yml", f"tls_server_config: {{cert_file: {pair[0]}, key_file: {pair[1]}}}")
    gossip_port = free_port()
    flags = (
        f"--web.config.file={web}",
        f"--cluster.listen-address=127.0.0.1:{gossip_port}",
        f"--cluster.tls-config={tls_file(disk.folder, 'gossip', trusted=authority.file, pair=pair)}",
    )
    trusted = authority.trusted()
    trusted.load_cert_chain(*pair)
    with NodeProcess(tmp_path, *flags, env=disk.environment) as node:
        disk.hang()
        for port in (gossip_port, node.port):
            with closing(
                http.client.HTTPSConnection("127.0.0.1", port, context=trusted, timeout=PATIENCE_S)
            ) as client:
                client.connect()
                assert client.sock.getpeercert()["subjectAltName"] == (("IP Address", "127.0.0.1"),)


def test_the_system_certificates_hold_up_only_who_needs_them(tmp_path, disk, sink):
    webhooks = (
        f"{{url: 'https://127.0.0.1:{free_port()}/', http_config: {{tls_config: {{min_version: TLS13}}}}}}"
    )
    webhooks += f", {{url: '{sink.url()}'}}"
    trust = {"SSL_CERT_FILE": str(Authority(disk.folder).file), "SSL_CERT_DIR": str(disk.folder)}
    disk.hang()
    with NodeProcess(tmp_path, config=config(webhooks), env=disk.environment | trust) as node:
        post(node, "first")
        disk.wait_for_hanging_call()
        post(node, "second")
        sink.wait_for("second")


def test_a_node_that_waits_for_the_data_folder_of_another_goes_on_while_that_hangs(tmp_path, disk, sink):
    flag = f"--storage.path={disk.folder}"
    hook = config(f"{{url: '{sink.url()}'}}")
    with (
        NodeProcess(tmp_path / "old", flag),
        NodeProcess(tmp_path / "new", flag, config=hook, env=disk.environment) as node,
    ):
        disk.hang()
        disk.wait_for_hanging_call()
        post(node, "during")
        sink.wait_for("during")
