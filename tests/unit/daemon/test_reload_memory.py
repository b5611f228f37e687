"""A reload gives back all of the configuration that it replaces, without the help of the cycle collector."""

import gc
import json
import logging
import ssl
from collections import Counter
from collections.abc import Iterator, Mapping
from contextlib import closing, contextmanager
from pathlib import Path

import pytest
import yaml

from amfast.client.connection_pool import KEPT_S
from amfast.config.receivers import BUILT
from amfast.config.receivers.robots import ROBOTS
from amfast.config.schema import Block
from amfast.dispatch.group import Group
from amfast.dispatch.route import Route
from amfast.mute.inhibition import Inhibitor
from amfast.notify.pipeline import Pipeline
from amfast.notify.sending.delivery import Delivery
from amfast.template.rendering import Renderer
from amfast.template.templates import Templates
from tests.support.certificates import Authority
from tests.support.every_kind import Friendly, entry, friendly
from tests.support.nodes import Nodes
from tests.support.ports import free_port
from tests.support.recording_server import Neighbourhood, RecordingServer
from tests.support.running_node import NOBODY, RunningNode
from tests.support.template_vectors import rendered
from tests.support.traces import Collector

VECTORS = Path(__file__).parents[2] / "vectors" / "templates"
KINDS = (*BUILT, *ROBOTS)
OPEN = "access: {rules: [{anybody: true, may: [read, send, reload, metrics, health]}]}"
ROUNDS_MAX = 500
TEMPLATES = """
{{ define "down" }}{{ if . }}{{ template "down" slice . 1 }}.{{ end }}{{ end }}
{{ define "__subject" }}{{ template "down" "abc" }} {{ now | date "2006" }} {{ routeLabels "shift" }}{{ end }}
{{ define "__text_alert_list" }}{{ range . }}{{ reReplaceAll "(a+)" "$1" .Status | printf "%q" }}{{ end }}{{ end }}
{{ define "faulty" }}{{ index .Alerts 99 }}{{ end }}
{{ define "endless" }}{{ template "endless" . }}{{ end }}
"""
FAULTY_TEXTS = (
    '{{ template "faulty" . }}',
    '{{ template "endless" . }}',
    "{{ .Alerts.Nothing }}",
    '{{ template "missing" . }}',
    '{{ define "own" }}<a href="{{ . }}{{ end }}{{ template "own" .Status }}',
    "{{ if }}",
)
TARGETS = (
    "/metrics",
    "/api/v2/alerts?receiver=.*",
    "/api/v2/alerts/groups",
    "/api/v2/alerts/groups/summary",
    "/api/v2/alerts/groups/summary?incidents=true",
    "/api/v2/alerts/labels",
    "/api/v2/cluster",
    "/api/v2/explain?filter=severity%3Dpage",
    "/api/v2/history",
    "/api/v2/receivers",
    "/api/v2/routes",
    "/api/v2/status",
    "/api/v2/status/digests",
)


class Files:
    """A configuration that uses every kind of receiver and every feature. ``tag`` is in all of its names."""

    def __init__(self, folder: Path, tag: str, ports: Mapping[str, int], authority: object) -> None:
        (folder / "own.tmpl").write_text(TEMPLATES + f'{{{{ define "{tag}" }}}}{{{{ . }}}}{{{{ end }}}}')
        (folder / "token").write_text(tag * 16)
        url = f"http://127.0.0.1:{ports['webhook']}/"
        receivers: dict[str, dict[str, object]] = {f"{kind}-{tag}": {} for kind in KINDS}
        extras: dict[str, dict[str, object]] = {name: {} for name in receivers}
        for kind in KINDS:
            if kind in ROBOTS:
                extras[f"{kind}-{tag}"][f"{kind}_configs"] = [
                    {"url": f"http://127.0.0.1:{ports[kind]}/{tag}"}
                ]
            else:
                keys = yaml.safe_load("{" + entry(kind, ports[kind], authority) + "}")
                receivers[f"{kind}-{tag}"][f"{kind}_configs"] = [keys]
        mail = yaml.safe_load("{" + entry("email", ports["email"], "") + "}")
        oauth2 = {"client_id": tag, "client_secret": "s", "token_url": f"{url}token"}
        receivers[f"faulty-{tag}"] = {
            "slack_configs": [{"api_url": url, "text": text} for text in FAULTY_TEXTS],
            "email_configs": [mail | {"html": text} for text in FAULTY_TEXTS],
        }
        receivers[f"lead-{tag}"] = {"webhook_configs": [{"url": url + "{{ .Status }}"}]}
        receivers[f"oauth-{tag}"] = {"webhook_configs": [{"url": url, "http_config": {"oauth2": oauth2}}]}
        extras[f"lead-{tag}"] = {"min_age": "1s", "pace": "100/1m"}
        extras[f"slack-{tag}"] |= {"only_changes": True, "fallback": f"webhook-{tag}", "fallback_after": "1s"}
        routes = [
            {"receiver": name, "continue": True, "matchers": [f"severity=~page|{tag}"]} for name in receivers
        ]
        routes[0] |= {"active_time_intervals": [tag]}
        routes[1] |= {"labels": {"shift": '{{ routeLabels "loop" }}', "loop": '{{ routeLabels "shift" }}'}}
        routes[2] |= {"labels": {"shift": "{{ len .Alerts }}"}}
        self.main: dict[str, object] = {
            "templates": ["own.tmpl"],
            "route": {"receiver": f"webhook-{tag}", "group_wait": "0s", "routes": routes},
            "receivers": [{"name": name, **keys} for name, keys in receivers.items()],
            "inhibit_rules": [{"source_matchers": ["severity=page"], "target_matchers": [f"b=~{tag}.*"]}],
            "time_intervals": [{"name": tag, "time_intervals": [{"location": "Europe/Paris"}]}],
            "event_recorder": {
                "file_outputs": [{"path": f"events-{tag}"}],
                "webhook_outputs": [{"url": url}],
            },
        }
        self.extra: dict[str, object] = {
            "receivers": extras,
            "expect": [{"name": tag, "matchers": [f"heartbeat={tag}"], "within": "1m"}],
            "silences": {"remind_before": "1h"},
            "access": {
                "tokens": {tag: {"file": "token"}},
                "rules": [
                    {"users": [tag], "may": ["silence"], "only": {"a": tag}},
                    {"anybody": True, "may": ["read", "send", "reload", "metrics", "health"]},
                ],
            },
        }

    async def load(self, node: RunningNode) -> int:
        (node.folder / "amfast.yml").write_text(json.dumps(self.extra, indent=1))
        return (await node.reload(json.dumps(self.main, indent=1))).status


@contextmanager
def without_collector() -> Iterator[None]:
    """The log is off too, because pytest keeps its records with their errors."""
    gc.collect()
    gc.disable()
    logging.disable()
    try:
        yield
    finally:
        logging.disable(logging.NOTSET)
        gc.enable()


def census() -> Counter[str]:
    """How many objects there are of each class that a configuration is made of or builds."""
    built = Block, Route, Group, Inhibitor, Renderer, Templates, Pipeline, Delivery
    counts = Counter(map(type, gc.get_objects()))
    return Counter({kind.__name__: count for kind, count in counts.items() if issubclass(kind, built)})


def cycles() -> Counter[str]:
    """The objects and functions of amfast that only the collector frees."""
    gc.set_debug(gc.DEBUG_SAVEALL)
    gc.collect()
    gc.set_debug(0)
    garbage = gc.garbage[:]
    gc.garbage.clear()
    named = [one if type(one).__name__ == "function" else type(one) for one in garbage]
    # Compiled templates belong to no module.
    return Counter(one.__qualname__ for one in named if str(one.__module__ or "amfast").startswith("amfast"))


async def start(node: RunningNode) -> None:
    (node.folder / "amfast.yml").write_text(OPEN)
    await node.start(
        config_extra=str(node.folder / "amfast.yml"),
        enable_feature="event-recorder",
        history_size=10 << 20,
    )
    assert (await node.reload(f"{NOBODY} # Other bytes are read anew.")).status == 200


async def ask_everything(node: RunningNode) -> None:
    for target in TARGETS:
        assert (await node.hurried(node.ask("GET", target))).status == 200, target


async def assert_nothing_is_left(node: RunningNode, before: Counter[str]) -> None:
    (node.folder / "amfast.yml").write_text(OPEN)
    assert (await node.reload(NOBODY)).status == 200
    await node.hurried(node.pass_s(1))
    await node.pass_s(60)  # Outputs of events and connections for mail end by then.
    assert (census() - before).keys() <= {"TlsConfig"}
    await node.pass_s(KEPT_S)  # An idle connection knows with which settings it was opened.
    assert (census() - before, cycles()) == ({}, {})


class Refusing(Friendly):
    def reply(self, event: dict[str, object], body: str) -> tuple[int, dict[str, str], str]:
        event["body"] = body
        return int(self.replies[0][0]), {}, "no"


@pytest.mark.parametrize("answer", ["accepts", "400", "is down"])
def test_nothing_stays_of_any_kind_of_receiver(
    answer: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    monkeypatch.setenv("AWS_EC2_METADATA_DISABLED", "true")
    authority = Authority(tmp_path)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(*authority.sign("outside", dns=("api.pushover.net",)))
    servers: dict[str, RecordingServer] = {kind: friendly(kind, tls=tls) for kind in KINDS}
    mail = servers["email"].handler
    if answer.isdigit():
        servers |= {
            kind: Refusing(tls=tls, replies=[(int(answer), {}, "")]) for kind in KINDS if kind != "email"
        }
        mail.refused = {"a@b.example": "550 no" if answer == "400" else "451 later"}
    node = RunningNode(tmp_path, monkeypatch, caplog)

    async def try_all() -> None:
        """Let time pass until each integration has made an attempt, and the servers have all got one."""
        for _ in range(ROUNDS_MAX):
            await node.hurried(node.pass_s(0.2))
            receivers = json.loads((await node.ask("GET", "/api/v2/receivers")).body)
            times = [one["lastNotifyAttempt"] for receiver in receivers for one in receiver["integrations"]]
            is_heard = all(
                any("body" in event for event in server.seen) or (kind == "email" and mail.refusals)
                for kind, server in servers.items()
            )
            if all(time and time > "2000" for time in times) and (is_heard or answer == "is down"):
                return
        raise AssertionError(f"not all have tried: {receivers}")

    async def work() -> None:
        await start(node)
        await node.fire({"severity": "page"}, {"severity": "page", "b": "first"})
        await ask_everything(node)
        before = census()
        nowhere = free_port()
        ports = {kind: nowhere if answer == "is down" else server.port for kind, server in servers.items()}
        for tag in ("first", "second") if answer == "accepts" else ("second",):
            files = Files(tmp_path, tag, ports, authority.file)
            if tag == "second":
                tracing = {"client_type": "http", "insecure": True, "sampling_fraction": 1}
                files.main["tracing"] = tracing | {"endpoint": collector.endpoint}
            for server in servers.values():
                server.seen.clear()
            assert await files.load(node) == 200
            await try_all()
            await node.pass_s(2)  # The fallback takes over.
            await ask_everything(node)
        await assert_nothing_is_left(node, before)

    with (
        closing(Neighbourhood(list(servers.values()))),
        closing(Collector()) as collector,
        without_collector(),
    ):
        node.run(work)


def test_nothing_stays_of_a_configuration_that_was_refused(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    monkeypatch.setenv("AWS_EC2_METADATA_DISABLED", "true")
    authority = Authority(tmp_path)
    ports = dict.fromkeys(KINDS, free_port())
    node = RunningNode(tmp_path, monkeypatch, caplog)
    (tmp_path / "broken.tmpl").write_text("{{ if }}")

    async def work() -> None:
        await start(node)
        before = census()
        faults = [
            {"unknown": 1},
            {"route": {"receiver": "nobody has this name"}},
            {"inhibit_rules": [{"source_matchers": ["a=~("]}]},
            {"templates": ["own.tmpl", "broken.tmpl"]},
            {"tracing": {"endpoint": "127.0.0.1:1", "tls_config": {"ca_file": "missing"}}},
        ]
        for fault in faults:
            files = Files(tmp_path, "refused", ports, authority.file)
            files.main |= fault
            assert await files.load(node) == 500, fault
        assert await Files(tmp_path, "refused", ports, "missing").load(node) == 500
        files = Files(tmp_path, "refused", ports, authority.file)
        (tmp_path / "token").unlink()
        assert await files.load(node) == 500
        await assert_nothing_is_left(node, before)

    with without_collector():
        node.run(work)


def test_nothing_stays_with_members_that_have_heard_of_a_notification() -> None:
    config = "route: {receiver: page}\nreceivers: [{name: page, webhook_configs: [{url: 'http://page/'}]}]"
    with without_collector(), Nodes(NOBODY, 2) as nodes:
        nodes.post({"a": "b"})
        before = census()
        nodes.config = config
        nodes.reload()
        nodes.pass_s(60)
        assert len(nodes.notified) == 1
        for target in ("/cluster", "/receivers", "/explain?filter=a=b"):
            assert nodes.request("GET", target)[0] == 200
        nodes.config = NOBODY
        nodes.reload()
        nodes.pass_s(2)
        assert census() - before == {}


def test_no_error_of_a_template_leaves_a_cycle() -> None:
    cases = [case for path in sorted(VECTORS.glob("*.json")) for case in json.loads(path.read_text())]
    failing = [case for case in cases if "error" in case and "text" in case]
    assert failing
    with without_collector():
        for case in failing:
            rendered(case)
        assert cycles() == {}
