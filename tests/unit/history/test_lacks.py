"""An answer of the history says in sentences what it lacks, of which time, and why."""

from pathlib import Path

from amfast.model.coverage import sentence_of_gap
from tests.support.nodes import Nodes
from tests.unit.history.configs import CONFIG

KILLED = "(the node was killed, or could not write before it stopped)."


def lacks(nodes: Nodes, since: str, node: int = 0) -> list[tuple[str, str]]:
    page = nodes.get(f"history?since={since}", node)
    return [(lack["kind"], lack["sentence"].replace("2027-01-15T", "")) for lack in page.get("lacks", ())]


def test_a_kill_is_a_gap_of_its_own_time_and_no_damage(tmp_path: Path) -> None:
    with Nodes(CONFIG).with_histories(tmp_path) as nodes:
        nodes.until(600)
        nodes.crash(0)
        nodes.until(900)
        nodes.start(0)
        nodes.until(2400)
        ((kind, sentence),) = lacks(nodes, "35m")
        assert kind == "gap"
        assert sentence.startswith("The history has a gap from 08:")
        assert sentence.endswith(f" to 08:15:00Z {KILLED}")
        (entry,) = nodes.get("history?event=damaged")["entries"]
        assert entry["sentence"].replace("2027-01-15T", "") == sentence.replace("history", "history of node0")
        assert [kind for kind, _ in lacks(nodes, "1h")] == ["gap", "beginning"]
        assert lacks(nodes, "20m") == []


def test_a_member_that_has_lost_its_disk_lacks_its_earlier_failures(tmp_path: Path) -> None:
    with Nodes(CONFIG, 2).with_histories(tmp_path) as nodes:
        nodes.until(600)
        nodes.replace(0)
        nodes.until(900)
        ((kind, sentence),) = lacks(nodes, "10m", 1)
        assert kind == "failures"
        assert sentence.startswith("Earlier failures may be missing: node0 has a record only from 08:10:0")
        assert lacks(nodes, "4m", 1) == []


def test_the_gap_of_one_member_names_it_and_what_it_lacks() -> None:
    entry = {"node": "am-1", "error": "file is not a database"}
    assert sentence_of_gap(entry | {"missing": {"from": None, "to": "2027-01-15T08:00:00.500Z"}}) == (
        "The history of am-1 has a gap up to 2027-01-15T08:00:00Z (file is not a database)."
    )
    assert "may lack the labels of some alerts" in sentence_of_gap(entry | {"missing": None})
