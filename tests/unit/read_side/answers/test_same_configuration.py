"""The health check compares configurations by their content."""

import re
from copy import replace

import pytest

from amfast.read_side.answers.health_check_findings import conclude
from tests.support.health_check import CONFIG, health_check, problems, reload
from tests.support.nodes import Nodes


def test_comments_are_no_difference_and_hide_no_fault_of_sharing():
    with Nodes(CONFIG, 2, extra="silences: {}") as nodes:
        nodes.extra += " # Ours"
        reload(nodes, 1, CONFIG + "# Ours")
        assert problems(nodes) == []
        first, second = health_check(nodes).members

        def problems_with(**fields):
            members = first, replace(second, report=replace(second.report, **fields))
            return [problem.kind for problem in conclude(first.name, 0, members).problems]

        assert problems_with(not_sharing_with={first.name: "no answer"}) == ["sharing"]
        nodes.extra = "receivers: {}"
        reload(nodes, 1, CONFIG)
        assert problems(nodes) == ["configuration"]


def texts(nodes, node=0):
    return [problem.text for problem in health_check(nodes, node).problems]


def test_a_difference_names_its_file_and_since_when_whatever_is_reloaded_afterwards():
    with Nodes(CONFIG, 3) as nodes:
        reload(nodes, 2, CONFIG.replace("30s", "31s"))
        nodes.pass_s(60)
        nodes.extra = "receivers: {}"
        reload(nodes, 2, nodes.config + "# Ours")
        nodes.config, nodes.extra = CONFIG, ""
        nodes.restart(1)
        nodes.pass_s(30)
        assert texts(nodes, 0) == texts(nodes, 2)
        assert [re.sub(r"\.\d+Z", "Z", text) for text in texts(nodes)] == [
            "the configurations differ in alertmanager.yml, at least since node2 loaded its files at "
            "2027-01-15T08:00:30Z: one version is at node0, node1; another at node2",
            "the configurations differ in amfast.yml, at least since node2 loaded its files at "
            "2027-01-15T08:01:31Z: one version is at node2; none at node0, node1",
        ]


@pytest.mark.parametrize("count", [1, 3])
def test_each_member_s_failed_reload_has_the_line_of_the_history_and_no_secret(count, tmp_path):
    with Nodes(CONFIG, count).with_histories(tmp_path) as nodes:
        wrong = [CONFIG.replace("http://page/", "htp://ada:hunter2@page/"), "route: {}"]
        for index, config in zip(range(count), wrong, strict=False):
            reload(nodes, index, config)
        nodes.pass_s(5)
        entries = [entry for entry in nodes.get("history?event=reloaded")["entries"] if "error" in entry]
        said = texts(nodes, count - 1)
        assert [text.partition(" failed to reload ")[2] for text in said] == [
            f"at {entry['at']} and runs an earlier configuration: {entry['error']}" for entry in entries[::-1]
        ]
        assert (len(said), "hunter2" in str(said)) == (min(count, 2), False)
        for index in range(count):
            reload(nodes, index, CONFIG)
        assert texts(nodes) == []
