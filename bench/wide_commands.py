"""A call of each command of ``amfast-tool``, and the CPU time of its process beside that of amtool."""

import json
import os
import resource
import shlex
import shutil
import subprocess
import sys
from collections.abc import Callable, Sequence
from dataclasses import KW_ONLY, dataclass
from pathlib import Path

from alert_feed import RefusedError
from processes import GO_ALERTMANAGER, PYTHON
from wide_site import Site

AMTOOL = GO_ALERTMANAGER and shutil.which("amtool", path=Path(GO_ALERTMANAGER).parent)
_PYTHON = PYTHON or sys.executable
_TOOLS = {"amfast": str(Path(_PYTHON).with_name("amfast-tool")), "go": AMTOOL}
_RUNS = 2
_CONFIG = "--config.file=alertmanager.yml"


@dataclass(frozen=True, slots=True)
class Command:
    """One row of the table. It runs in the folder of the node."""

    name: str
    arguments: str = ""
    _: KW_ONLY
    last: Callable[[Site], str] | None = None
    """Makes one more argument. It may prepare the node, which is not timed."""
    detail: str = ""
    statuses: tuple[int, ...] = (0,)
    is_own: bool = False
    """Whether amtool lacks it."""

    @property
    def title(self) -> str:
        return f"`{self.name}`" + (f", {self.detail}" if self.detail else "")


def _file(site: Site, name: str, value: object) -> str:
    (site.folder / name).write_text(json.dumps(value))
    return name


def _silences_file(site: Site) -> str:
    return _file(site, "silences.json", [site.shape.silence(site.unused()) for _ in range(site.teams)])


def _data_flag(site: Site) -> str:
    alerts = [alert | {"status": "firing"} for alert in json.loads(site.alerts(range(site.teams)))]
    (site.folder / "list.tmpl").write_text(
        '{{ define "list" }}{{ range .Alerts }}{{ .Labels.instance }}: {{ .Annotations.summary }}\n{{ end }}{{ end }}'
    )
    return "--template.data=" + _file(site, "data.json", {"status": "firing", "alerts": alerts})


def _tests_file(site: Site) -> str:
    test = {
        "name": "the team is notified",
        "start": "2027-01-04T12:00:00Z",
        "alerts": [{"labels": site.shape.alert(1, site.teams)["labels"] | {"severity": "info"}}],
        "notified": [{"receiver": "team-1", "by": "1m"}],
    }
    return _file(site, "routing.test.yml", {"config": "alertmanager.yml", "tests": [test]})


COMMANDS = (
    Command("--version"),
    Command("alert query"),
    Command("alert query", "--output=extended", detail="extended"),
    Command("alert query", "--output=json", detail="as JSON"),
    Command("silence query"),
    Command("silence query", "--output=json", detail="as JSON"),
    Command("check-config", "alertmanager.yml"),
    Command("config show"),
    Command("config routes show", _CONFIG),
    Command("config routes test", f"{_CONFIG} team=team-1"),
    Command("cluster show"),
    Command(
        "template render",
        """--template.glob=list.tmpl --template.text='{{ template "list" . }}'""",
        last=_data_flag,
    ),
    Command("alert add", "alertname=Added team=team-1"),
    Command("silence add", "--author=bench --comment=deploy", last=lambda site: f"job=job-{site.unused()}"),
    Command("silence update", "--duration=72h", last=Site.add_silence),
    Command("silence expire", last=Site.add_silence),
    Command("silence import", last=_silences_file),
    Command("silence finish", last=Site.add_recurring_silence, is_own=True),
    Command("silence skip", last=Site.add_recurring_silence, is_own=True),
    Command("silence unskip", last=lambda site: site.add_skipped_window()["id"], is_own=True),
    Command("ack", "--author=bench", last=Site.add_unmuted_alert, is_own=True),
    Command("unack", last=lambda site: site.add_unmuted_alert(is_acknowledged=True), is_own=True),
    Command("explain", "instance=host-1", is_own=True),
    Command("history", is_own=True),
    Command("cluster check", is_own=True),
    Command("receivers retest", "team-1", is_own=True),
    Command("receivers test", f"{_CONFIG} team-1", is_own=True),
    Command("test", last=_tests_file, is_own=True),
    Command("replay", f"{_CONFIG} --since=1h", is_own=True),
    Command("shadow", f"{_CONFIG} --duration=1s", statuses=(3,), is_own=True),
)


def costs_us(command: Command, sites: Sequence[Site]) -> dict[str, float]:
    """By kind of node, which its own tool asks. An amtool that fails is left out. Raises RefusedError."""
    costs: dict[str, float] = {}
    for site in [*sites] * (1 if command.is_own else _RUNS):
        kind = site.node.kind
        tool = _TOOLS[kind]
        if not tool or (command.is_own and kind != "amfast"):
            continue
        words = shlex.split(f"{command.name} {command.arguments}")
        words += [command.last(site)] if command.last else []
        url = f"--alertmanager.url=http://127.0.0.1:{site.node.http_port}"
        cost_us, done = _run([tool, url, *words], site.folder)
        if done.returncode in command.statuses:
            costs[kind] = min(cost_us, costs.get(kind, cost_us))
        elif kind == "amfast":
            raise RefusedError(f"amfast-tool {command.name}: {(done.stderr or done.stdout)[-500:]!r}")
    return costs


def start_of_python_us(folder: Path) -> float:
    """No command can cost less."""
    return min(_run([_PYTHON, "-c", "pass"], folder)[0] for _ in range(5))


def _run(words: Sequence[str], folder: Path) -> tuple[float, subprocess.CompletedProcess[bytes]]:
    """The folder is also the home, so that the user's own defaults for the tool do not count."""
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    environment = os.environ | {"HOME": str(folder)}
    done = subprocess.run(words, capture_output=True, check=False, cwd=folder, env=environment, timeout=300)
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return (after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime) * 1e6, done
