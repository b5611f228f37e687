"""The health check compares configurations by their content."""

from copy import replace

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
