"""The health check of the image and the files for people at a shell work with the real programs."""

import runpy
import signal
import subprocess
import sys
from dataclasses import asdict
from pathlib import Path

import pytest

from amfast.cli import flags as declared
from amfast.programs.tool import call, defaults
from tests.e2e.conftest import programs
from tests.support.certificates import Authority
from tests.support.node_process import NodeProcess
from tests.support.programs import Programs, alertmanager_command, real_program
from tests.support.waiting import eventually

__all__ = ["programs"]

PACKAGING = Path(__file__).parents[2] / "packaging"
PASSWORD = "$2b$04$" + "." * 53


@pytest.mark.parametrize("web", ["open", "password", "tls"])
def test_the_health_check_finds_a_node_below_a_path(programs: Programs, tmp_path: Path, web: str) -> None:
    certificate, key = Authority(tmp_path).sign("node")
    settings = {
        "open": "{}",
        "password": f"basic_auth_users: {{ada: '{PASSWORD}'}}",
        "tls": f"tls_server_config: {{cert_file: {certificate}, key_file: {key}}}",
    }
    (tmp_path / "web.yml").write_text(settings[web])
    flags = ["--web.external-url=http://am.invalid/alerts", "--web.config.file=web.yml"]
    node = programs.keep(NodeProcess(tmp_path, *flags, command=alertmanager_command("amfast")))

    def is_healthy() -> bool:
        check = [PACKAGING / "healthcheck", str(node.pid)]
        return subprocess.run(check, capture_output=True, check=False).returncode == 0

    node.wait_ready()
    eventually(is_healthy, "the node is healthy")
    if web == "open":
        node.signal(signal.SIGSTOP)
        assert not is_healthy()
    node.kill()
    assert not is_healthy()


def test_the_debian_package_changes_the_defaults_of_both_paths_and_no_other(tmp_path: Path) -> None:
    change = ["sed", "-f", PACKAGING / "debian" / "paths.sed", declared.__file__]
    (tmp_path / "flags.py").write_bytes(subprocess.check_output(change))
    theirs = runpy.run_path(str(tmp_path / "flags.py"))["FLAGS"]
    changed = [
        one for name, one in theirs.items() if one.to_info_dict() != declared.FLAGS[name].to_info_dict()
    ]
    assert {one.opts[0]: one.default for one in changed} == {
        "--config.file": "/etc/prometheus/alertmanager.yml",
        "--storage.path": "/var/lib/prometheus/alertmanager/",
    }


def test_the_tool_of_the_debian_package_defaults_to_the_local_node_as_debians_does(tmp_path: Path) -> None:
    change = ["sed", "-f", PACKAGING / "debian" / "paths.sed", call.__file__]
    (tmp_path / "call.py").write_bytes(subprocess.check_output(change))
    theirs = runpy.run_path(str(tmp_path / "call.py"))["Common"]
    assert asdict(theirs()) == asdict(call.Common(alertmanager_url="http://localhost:9093/"))


def test_the_tool_of_the_debian_package_prefers_debians_file_of_defaults(tmp_path: Path) -> None:
    change = ["sed", "-f", PACKAGING / "debian" / "paths.sed", defaults.__file__]
    (tmp_path / "defaults.py").write_bytes(subprocess.check_output(change))
    assert runpy.run_path(str(tmp_path / "defaults.py"))["NAMES"] == defaults.NAMES[::-1]


@pytest.fixture(scope="module")
def prefix(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A folder like /usr, in which the programs have the names of the Debian package."""
    folder = tmp_path_factory.mktemp("usr")
    (folder / "bin").mkdir()
    for name, module in (("prometheus-alertmanager", "amfast"), ("amtool", "amfast.programs.tool")):
        program = folder / "bin" / name
        program.write_text(
            f"#!{sys.executable}\nfrom {module}.__main__ import main\nraise SystemExit(main())\n"
        )
        program.chmod(0o755)
    subprocess.run([PACKAGING / "shell-files", folder / "share", *(folder / "bin").iterdir()], check=True)
    return folder


def printed(prefix: Path, *command: str) -> str:
    environment = {"PATH": f"{prefix}/bin:/usr/bin:/bin", "PYTHONPATH": str(PACKAGING.parent)}
    done = subprocess.run(command, cwd=prefix, env=environment, capture_output=True, text=True, check=True)
    assert done.stderr == ""
    return done.stdout


@pytest.mark.parametrize(
    ("name", "flag"), [("prometheus-alertmanager", "--config.extra"), ("amtool", "--alertmanager.url")]
)
def test_man_shows_the_flags_without_warnings(prefix: Path, name: str, flag: str) -> None:
    assert flag in printed(prefix, real_program("man", "man-db"), "--warnings", "--manpath=share/man", name)
    assert f"{name} - " in printed(prefix, "lexgrog", f"share/man/man1/{name}.1.gz")


def test_bash_completes_a_flag_of_the_node(prefix: Path) -> None:
    script = """
        source share/bash-completion/completions/prometheus-alertmanager
        COMP_WORDS=(prometheus-alertmanager --history.s) COMP_CWORD=1
        $(complete -p prometheus-alertmanager | sed 's/.*-F //')
        echo "${COMPREPLY[@]}"
    """
    assert printed(prefix, "bash", "-c", script) == "--history.size\n"
