"""The protected web server of a node as a process, as curl, openssl and systemd deal with it."""

import json
import os
import re
import shlex
import shutil
import socket
import subprocess
from collections.abc import Iterator, Sequence
from pathlib import Path
from textwrap import indent

import pytest

from tests.support.certificates import Authority
from tests.support.node_process import NodeProcess
from tests.support.ports import free_port
from tests.support.programs import AMFAST, Programs, real_program
from tests.support.waiting import eventually

ROOT = Path(__file__).parents[2]
CHROMIUM = shutil.which("chromium") or shutil.which("google-chrome")
MANUAL = (ROOT / "docs" / "access.md").read_text()
FILES = re.findall(r"```yaml\n(.*?)```", MANUAL, re.DOTALL)
"""What stands there for the node, and for who asks."""


def curl(url: str, *options: str) -> str:
    """The status of an answer, 000 for none."""
    command = [real_program("curl", "curl"), "-s", "-o", "/dev/null", "-w", "%{http_code}", *options, url]
    return subprocess.run(command, capture_output=True, text=True, check=False, timeout=30).stdout


@pytest.fixture
def port_of_example(tmp_path: Path) -> Iterator[int]:
    """A node protected as the manual says, with the file, the certificate and the password that stand there."""
    openssl = re.search(r"\$ (openssl .*?)\n\$", MANUAL, re.DOTALL)
    assert openssl is not None
    command = shlex.split(openssl[1].replace("\\\n", ""))
    command[0] = real_program("openssl", "openssl")
    subprocess.run(command, cwd=tmp_path, check=True, capture_output=True, timeout=30)
    (tmp_path / "web.yml").write_text(FILES[0])
    port = free_port()
    flags = [f"--web.config.file={tmp_path / 'web.yml'}", f"--web.listen-address=localhost:{port}"]
    with NodeProcess(tmp_path, *flags) as node:
        assert "TLS is enabled" in node.log
        yield port


def test_prometheus_and_amtool_deal_with_the_example_of_the_manual(
    tmp_path: Path, port_of_example: int
) -> None:
    prometheus, amtool = (
        real_program("prometheus", "prometheus"),
        real_program("amtool", "prometheus-alertmanager"),
    )
    programs, there = Programs(tmp_path), f"static_configs: [{{targets: ['localhost:{port_of_example}']}}]"
    client = indent(f"{FILES[1]}{there}", "  ")
    for_amtool = FILES[1].partition("\n")[2].replace("server.pem", str(tmp_path / "server.pem"))
    (tmp_path / "http.yml").write_text(for_amtool)
    (tmp_path / "rules.yml").write_text("groups: [{name: g, rules: [{alert: Scraped, expr: up == 1}]}]")
    (tmp_path / "prometheus.yml").write_text(
        "global: {scrape_interval: 1s, evaluation_interval: 1s}\nrule_files: [rules.yml]\n"
        f"scrape_configs:\n- job_name: node\n{client}\nalerting:\n alertmanagers:\n -\n{client}\n"
    )

    def is_listed() -> bool:
        command = [amtool, f"--alertmanager.url=https://localhost:{port_of_example}", "alert"]
        command.append(f"--http.config.file={tmp_path / 'http.yml'}")
        done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False, timeout=30)
        assert done.returncode == 0, done.stderr
        return "Scraped" in done.stdout

    try:
        programs.start(
            "prometheus",
            [
                prometheus,
                f"--config.file={tmp_path / 'prometheus.yml'}",
                f"--storage.tsdb.path={tmp_path / 'tsdb'}",
                f"--web.listen-address=127.0.0.1:{free_port()}",
            ],
        )
        eventually(is_listed, "amtool lists the alert of Prometheus")
    finally:
        programs.stop()


def test_curl_deals_with_the_example_of_the_manual(tmp_path: Path, port_of_example: int) -> None:
    asking = re.search(r"\$ curl (.*)", MANUAL)
    assert asking is not None
    *options, url = shlex.split(asking[1])
    options = [str(tmp_path / word) if word.endswith(".pem") else word for word in options]
    url = url.replace(":9093", f":{port_of_example}")
    assert curl(url, *options) == "200"
    assert curl(url, *options[:2]) == "401"
    assert curl(url, *options[2:]) == "000", "who trusts another authority does not ask"


def browse(folder: Path, url: str, *options: str, before: Sequence[str] = ()) -> str:
    """What a browser shows whose home is that folder."""
    command = [
        *before, str(CHROMIUM), "--headless=new", "--disable-gpu", "--disable-quic", "--no-first-run",
        "--disable-background-networking", "--disable-component-update", "--disable-sync",
        "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE localhost, EXCLUDE 127.0.0.1",
        f"--user-data-dir={folder / 'browser'}", *(["--no-sandbox"] if before or os.geteuid() == 0 else []),
        "--dump-dom", "--timeout=10000", *options, url,
    ]  # fmt: skip
    home = os.environ | {"HOME": str(folder)}
    return subprocess.run(command, env=home, capture_output=True, text=True, check=False, timeout=60).stdout


@pytest.mark.skipif(CHROMIUM is None, reason="needs chromium (Debian package of the same name)")
def test_a_browser_shows_the_page_to_who_knows_the_password(tmp_path: Path, port_of_example: int) -> None:
    def page(who: str) -> str:
        url = f"https://{who}localhost:{port_of_example}/"
        return browse(tmp_path / who, url, "--ignore-certificate-errors")

    assert "api/v2/status" in page("prometheus:secret@")
    assert "api/v2/status" not in page("prometheus:wrong@")


@pytest.mark.skipif(
    not Path("/etc/chromium").is_dir(), reason="needs chromium (Debian package of the same name)"
)
def test_a_browser_shows_the_page_to_who_has_a_certificate(tmp_path: Path) -> None:
    authority = Authority(tmp_path)
    cert, key = authority.sign("server")
    (tmp_path / "web.yml").write_text(
        f"tls_server_config:\n  cert_file: {cert}\n  key_file: {key}\n  client_ca_file: {authority.file}\n"
        "  client_auth_type: RequireAndVerifyClientCert\n"
    )
    address = f"127.0.0.1:{free_port()}"
    # A browser without a window shows the certificate that its settings name, which are the machine's: it sees others.
    rule = json.dumps({"pattern": f"https://{address}", "filter": {}})
    settings = tmp_path / "settings"
    (settings / "policies" / "managed").mkdir(parents=True)
    (settings / "policies" / "managed" / "one.json").write_text(
        json.dumps({"AutoSelectCertificateForUrls": [rule]})
    )
    mount = ["unshare", "--mount", *([] if os.geteuid() == 0 else ["--map-root-user"])]
    mount += ["sh", "-c", f'mount --bind {settings} /etc/chromium && exec "$@"', "sh"]
    with NodeProcess(
        tmp_path, f"--web.config.file={tmp_path / 'web.yml'}", f"--web.listen-address={address}"
    ):
        for who in ("people", "nobody"):
            (tmp_path / who).mkdir()
            trust(tmp_path / who, authority.file, authority.sign(who) if who == "people" else None)
            shown = browse(tmp_path / who, f"https://{address}/", before=mount)
            assert ("api/v2/status" in shown) == (who == "people")


def trust(home: Path, authority: Path, own: tuple[Path, Path] | None) -> None:
    """Give the browser of a home an authority to trust, and maybe a certificate of its own."""
    certutil, pk12util = (real_program(name, "libnss3-tools") for name in ("certutil", "pk12util"))
    database = home / ".pki" / "nssdb"
    database.mkdir(parents=True)
    place = ["-d", f"sql:{database}"]
    commands = [
        [certutil, "-N", "--empty-password", *place],
        [certutil, "-A", "-n", "authority", "-t", "TC,,", "-i", str(authority), *place],
    ]
    if own:
        both = str(home / "own.p12")
        certificate = ["-in", str(own[0]), "-inkey", str(own[1]), "-out", both, "-passout", "pass:"]
        commands += [
            [real_program("openssl", "openssl"), "pkcs12", "-export", *certificate],
            [pk12util, "-i", both, "-W", "", *place],
        ]
    for command in commands:
        subprocess.run(command, check=True, capture_output=True, timeout=30)


def test_a_certificate_is_asked_of_clients_and_only_what_is_configured_is_spoken(tmp_path: Path) -> None:
    authority = Authority(tmp_path)
    cert, key = authority.sign("server")
    client = authority.sign("client")
    (tmp_path / "web.yml").write_text(
        f"tls_server_config:\n  cert_file: {cert}\n  key_file: {key}\n  client_ca_file: {authority.file}\n"
        "  client_auth_type: RequireAndVerifyClientCert\n  curve_preferences: [CurveP384, CurveP256]\n"
        "  cipher_suites: [TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384]\n  max_version: TLS12\n"
    )
    port = free_port()
    address = f"127.0.0.1:{port}"

    def spoken(*options: str) -> str:
        command = [real_program("openssl", "openssl"), "s_client", "-connect", address]
        command += ["-cert", str(client[0]), "-key", str(client[1]), *options]
        done = subprocess.run(
            command, input="", capture_output=True, text=True, errors="replace", check=False, timeout=30
        )
        return done.stdout

    with NodeProcess(
        tmp_path, f"--web.config.file={tmp_path / 'web.yml'}", f"--web.listen-address={address}"
    ):
        url, trust = f"https://{address}/-/ready", ("--cacert", str(authority.file))
        assert curl(url, *trust, "--cert", str(client[0]), "--key", str(client[1])) == "200"
        assert curl(url, *trust) == "000"
        assert "Cipher is ECDHE-ECDSA-AES256-GCM-SHA384" in spoken()
        assert "Server Temp Key: ECDH, secp384r1" in spoken("-groups", "P-256:P-384")
        for refused in (("-tls1_3",), ("-cipher", "ECDHE-ECDSA-AES128-GCM-SHA256"), ("-groups", "P-521")):
            assert "Cipher is (NONE)" in spoken(*refused)


def ready(family: int, where: object) -> bool:
    with socket.socket(family) as connection:
        connection.settimeout(30)
        connection.connect(where)  # type: ignore[arg-type]
        connection.sendall(b"GET /-/ready HTTP/1.0\r\n\r\n")
        return connection.recv(1000).startswith(b"HTTP/1.0 200")


def test_sockets_of_systemd_are_served_and_no_others(tmp_path: Path) -> None:
    with socket.create_server(("127.0.0.1", 0)) as first, socket.socket(socket.AF_UNIX) as second:
        second.bind(str(tmp_path / "socket"))
        second.listen()

        def hand_over() -> None:
            """Pass the sockets as systemd does: as the first descriptors after the standard ones."""
            for number, given in enumerate((os.dup(first.fileno()), os.dup(second.fileno())), 3):
                os.dup2(given, number)

        with NodeProcess(
            tmp_path,
            "--web.systemd-socket",
            command=["sh", "-c", 'LISTEN_FDS=2 LISTEN_PID=$$ exec "$@"', "sh", *AMFAST],
            preexec_fn=hand_over,
            close_fds=False,
        ) as node:
            assert f"address=127.0.0.1:{first.getsockname()[1]}" in node.log
            assert ready(socket.AF_INET, first.getsockname())
            assert ready(socket.AF_UNIX, str(tmp_path / "socket"))


def test_without_sockets_of_systemd_the_start_ends(tmp_path: Path) -> None:
    with (
        pytest.raises(AssertionError, match="systemd has handed over no sockets"),
        NodeProcess(tmp_path, "--web.systemd-socket"),
    ):
        pass


def test_every_address_is_served(tmp_path: Path) -> None:
    ports = [free_port(), free_port()]
    with NodeProcess(tmp_path, *(f"--web.listen-address=127.0.0.1:{port}" for port in ports)):
        assert [ready(socket.AF_INET, ("127.0.0.1", port)) for port in ports] == [True, True]
