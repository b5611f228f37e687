"""A reload does not work out again what follows from unchanged files, and still notices every file that has changed."""

import json
from collections.abc import Awaitable, Callable
from pathlib import Path

import pytest

from amfast.config.load import load
from amfast.model.errors import ConfigError
from tests.support.call_budgets import calls_in
from tests.support.certificates import Authority
from tests.support.nodes import Nodes
from tests.support.running_node import NOBODY, RunningNode

CONFIG = """
route: {receiver: r, group_wait: 1h}
templates: ['*.tmpl']
receivers:
- name: r
  slack_configs:
  - {api_url_file: url, title: '{{ template "title" . }}', http_config: {tls_config: {ca_file: ca.pem}}}
"""


@pytest.fixture
def run(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture):
    """Runs work with a node that has started with ``CONFIG``."""
    monkeypatch.chdir(tmp_path)
    (tmp_path / "url").write_text("http://127.0.0.1:1/a")
    (tmp_path / "ca.pem").write_bytes(Path(Authority(tmp_path).file).read_bytes())
    (tmp_path / "amfast.yml").write_text("")
    node = RunningNode(tmp_path, monkeypatch, caplog)

    def run(work: Callable[[RunningNode], Awaitable[None]]) -> None:
        async def main() -> None:
            await node.start(CONFIG, config_extra=str(tmp_path / "amfast.yml"))
            await work(node)

        node.run(main)

    return run


def test_files_are_parsed_again_if_a_byte_of_either_has_changed(tmp_path):
    first, second = tmp_path / "alertmanager.yml", tmp_path / "amfast.yml"
    first.write_text(NOBODY)
    second.write_text("")
    config = load(first, extra=second)
    assert load(first, extra=second, earlier=config) is config
    for file in (first, second):
        file.write_text(file.read_text() + "\n")
        earlier, config = config, load(first, extra=second, earlier=config)
        assert config is not earlier
    second.unlink()
    with pytest.raises(ConfigError, match="cannot read"):
        load(first, extra=second, earlier=config)


def test_a_template_file_that_comes_changes_or_goes_is_noticed(run, tmp_path):
    async def work(node: RunningNode) -> None:
        coordinator = node._app._coordinator
        file, digests = tmp_path / "own.tmpl", []
        for text, status, warning in (
            ('{{ define "title" }}a{{ end }}', 200, ""),
            ('{{ define "title" }}{{ .Nothing }}{{ end }}', 200, "Nothing"),
            ("{{ if }}", 500, "Nothing"),
            (None, 200, "no template is named"),
        ):
            file.write_text(text) if text else file.unlink()
            for _ in range(2):
                assert (await node.reload(CONFIG)).status == status
                assert [warning in line for line in coordinator.warnings] == ([True] if warning else [])
            digests.append(coordinator.templates.digest)
        assert len(set(digests)) == 3

    run(work)


def test_another_address_in_a_secret_file_is_another_destination(run, tmp_path):
    async def work(node: RunningNode) -> None:
        destinations = []
        for path in "aab":
            (tmp_path / "url").write_text(f"http://127.0.0.1:1/{path}")
            assert (await node.reload(CONFIG)).status == 200
            destinations.append(node._app._coordinator.deliveries("r")[0].destination)
        assert destinations[0] is destinations[1] != destinations[2]

    run(work)


def test_a_pace_in_the_second_file_reaches_an_integration_that_has_not_changed(run, tmp_path):
    async def work(node: RunningNode) -> None:
        (tmp_path / "amfast.yml").write_text("receivers: {r: {pace: 3/m}}")
        answer = await node.reload(CONFIG)
        assert answer.status == 200, answer.text
        (rate,) = node._app._coordinator.deliveries("r")[0].destination.pace.rates
        assert (rate.messages, rate.per_s) == (3, 60)

    run(work)


def test_a_certificate_that_has_gone_fails_the_reload_and_the_metrics_follow_each_reload(run, tmp_path):
    async def work(node: RunningNode) -> None:
        async def after_reload() -> list[float]:
            await node.pass_s(10)
            await node.reload(CONFIG)
            lines = (await node.ask("GET", "/metrics")).text.splitlines()
            return [float(line.split()[1]) for line in lines if line.startswith("alertmanager_config_last_")]

        first_s, succeeded = await after_reload()
        assert succeeded
        (tmp_path / "ca.pem").rename(tmp_path / "away")
        assert await after_reload() == [first_s, 0]
        (tmp_path / "away").rename(tmp_path / "ca.pem")
        last_s, succeeded = await after_reload()
        assert succeeded
        assert last_s > first_s

    run(work)


def test_a_reload_costs_few_calls_for_a_receiver_that_has_not_changed():
    def calls(count: int, *, changes_route: bool) -> int:
        names = [f"r{number}" for number in range(count)]
        routes = [{"matchers": [f"team={name}"], "receiver": name} for name in names]
        receivers = [
            {
                "name": name,
                "slack_configs": [{"api_url": f"http://page/{name}", "title": f"{name} {{{{ .Status }}}}"}],
            }
            for name in names
        ]
        config = {"route": {"receiver": "r0", "routes": routes}, "receivers": receivers}
        with Nodes(json.dumps(config)) as nodes:
            if changes_route:
                routes[0]["repeat_interval"] = "1h"
                nodes.config = json.dumps(config)
            return calls_in(nodes.reload)

    for changes_route, calls_max in ((False, 200), (True, 620)):
        further_calls = calls(22, changes_route=changes_route) - calls(2, changes_route=changes_route)
        assert further_calls <= 20 * calls_max
