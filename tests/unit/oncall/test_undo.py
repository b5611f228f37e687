"""An undo within seconds gives the alerts back to the colleague whose acknowledgement was replaced."""

from copy import replace

import pytest

from tests.sim.contract.node import ContractNode
from tests.support.nodes import Nodes
from tests.unit.oncall.episodes import DB1, DB2, DB3, SELDOM, ack, active, after, path, post_silence


def authors(nodes: Nodes, node: int = 0) -> list[str]:
    silences = nodes.request("GET", "/silences", node=node)[1]
    return sorted({one["createdBy"] for one in silences if one["status"]["state"] == "active"})


@pytest.mark.parametrize("count", [1, 3])
@pytest.mark.parametrize("is_by_id", [False, True], ids=["unack", "expire"])
def test_the_replaced_acknowledgement_holds_again_until_its_own_deadline(is_by_id: bool, count: int) -> None:
    with Nodes(SELDOM, count) as nodes:
        nodes.post(DB1)
        nodes.pass_s(60)
        ack(nodes, atMost="10m")
        nodes.pass_s(120)
        (made,) = ack(nodes, createdBy="bob")
        nodes.pass_s(10)
        target = f"/silence/{made['silenceID']}" if is_by_id else path()
        assert nodes.request("DELETE", target, node=count - 1)[0] == 200
        assert after(nodes, 460) == []
        assert [authors(nodes, node) for node in range(count)] == [["ada"]] * count
        assert after(nodes, 120) == [("1", "")]


def test_only_the_undone_alerts_that_the_colleague_had_go_back_and_the_answer_says_so() -> None:
    with Nodes(SELDOM) as nodes:
        nodes.post(DB1, DB2, DB3)
        ack(nodes, "instance=~db1|db2")
        nodes.pass_s(120)
        ack(nodes, createdBy="bob")
        (ended,) = nodes.request("DELETE", path("instance=~db2|db3"))[1]
        assert (ended["createdBy"], ended["restores"]) == ("bob", ["ada"])
        assert (active(nodes), authors(nodes)) == (["db3"], ["ada", "bob"])


def test_a_second_unack_takes_back_the_restored_acknowledgement_and_pages() -> None:
    with Nodes(SELDOM) as nodes:
        nodes.post(DB1)
        nodes.pass_s(60)
        ack(nodes)
        nodes.pass_s(120)
        ack(nodes, createdBy="bob")
        assert [nodes.request("DELETE", path())[1][0]["restores"] for _ in range(2)] == [["ada"], []]
        assert after(nodes, 600) == [("1", "")]


def test_an_acknowledgement_of_karma_holds_again_too() -> None:
    with Nodes(SELDOM) as nodes:
        nodes.post(DB1)
        post_silence(nodes, comment="ACK! me")
        nodes.pass_s(120)
        ack(nodes, createdBy="bob")
        nodes.request("DELETE", path())
        assert (after(nodes, 600), authors(nodes)) == ([], ["ada"])


@pytest.mark.parametrize(
    ("author", "at_most", "undone_after_s"),
    [("bob", "4h", 40), ("bob", "125s", 10), ("ada", "4h", 10)],
    ids=["too late", "past the first deadline", "her own"],
)
def test_alerts_that_go_back_to_nobody_page_again(author: str, at_most: str, undone_after_s: int) -> None:
    with Nodes(SELDOM) as nodes:
        nodes.post(DB1)
        nodes.pass_s(60)
        ack(nodes, atMost=at_most)
        nodes.pass_s(120)
        ack(nodes, createdBy=author)
        nodes.pass_s(undone_after_s)
        nodes.request("DELETE", path())
        assert (after(nodes, 600), authors(nodes)) == ([("1", "")], [])


def test_undos_in_turn_go_back_one_colleague_at_a_time() -> None:
    with Nodes(SELDOM) as nodes:
        nodes.post(DB1)
        for author in ("ada", "bob", "eve", "joe"):
            ack(nodes, createdBy=author)
            nodes.pass_s(2)
        for left in (["eve"], ["bob"], ["ada"], []):
            nodes.request("DELETE", path())
            nodes.pass_s(2)
            assert authors(nodes) == left


def test_expiring_twice_restores_once_also_for_an_alert_in_a_gap() -> None:
    with Nodes(SELDOM) as nodes:
        nodes.post(DB1)
        nodes.pass_s(60)
        ack(nodes)
        nodes.post(DB1, ends_in_s=0)
        nodes.pass_s(120)
        (made,) = ack(nodes, createdBy="bob")
        for _ in range(2):
            assert nodes.request("DELETE", f"/silence/{made['silenceID']}")[0] == 200
        silences = nodes.request("GET", "/silences")[1]
        assert [one["createdBy"] for one in silences if one["status"]["state"] == "active"] == ["ada"]


def test_the_limit_on_silences_refuses_no_undo_and_the_alert_pages(monkeypatch: pytest.MonkeyPatch) -> None:
    options = ContractNode.options
    monkeypatch.setattr(ContractNode, "options", lambda node: replace(options(node), silences_max_silences=2))
    with Nodes(SELDOM) as nodes:
        nodes.post(DB1)
        nodes.pass_s(60)
        ack(nodes)
        nodes.pass_s(120)
        ack(nodes, createdBy="bob")
        assert nodes.request("DELETE", path())[1][0]["restores"] == []
        assert after(nodes, 600) == [("1", "")]


def test_at_the_limit_on_silences_a_refused_part_says_how_to_take_it_back(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    options = ContractNode.options
    monkeypatch.setattr(ContractNode, "options", lambda node: replace(options(node), silences_max_silences=1))
    with Nodes(SELDOM) as nodes:
        nodes.post(DB1, DB1 | {"instance": "db2"})
        nodes.pass_s(60)
        ack(nodes)
        status, said = nodes.request("DELETE", path("instance=db2"))
        assert (status, "Take back the whole acknowledgement" in said) == (400, True)
        assert nodes.request("DELETE", path())[0] == 200
