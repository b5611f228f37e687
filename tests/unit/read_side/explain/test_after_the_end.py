"""What happens at or after the end of an alert is explained as it was."""

import pytest

from tests.support.nodes import Nodes
from tests.unit.read_side.explain.questions import CONFIG, PAGE, fire, text


@pytest.mark.parametrize("flaps", [False, True])
def test_a_silence_that_is_edited_later_is_named_once(nodes: Nodes, flaps: bool) -> None:
    silence_id = nodes.silence("instance=a", for_s=3600)
    for _ in range(1 + flaps):
        fire(nodes, PAGE, 400)
        nodes.pass_s(60)
    edited = nodes.get(f"silence/{silence_id}") | {"createdBy": "bob", "comment": "longer"}
    assert nodes.request("POST", "/silences", edited)[1] == {"silenceID": silence_id}
    nodes.pass_s(4000)
    assert "silenced by ops@example.org" in text(nodes)
    assert "bob" not in text(nodes)


def test_an_end_whose_cause_the_history_doubts_is_not_called_an_expiry(nodes: Nodes) -> None:
    nodes.post(PAGE, ends_in_s=60)
    nodes.pass_s(59.5)
    nodes.post(PAGE, ends_in_s=0.5, began_s=59.5)
    nodes.pass_s(20)
    assert "that it fired. Ended at 08:01:30Z" in text(nodes)


@pytest.mark.parametrize(("flaps", "later_s"), [(False, 5000), (True, 100)])
def test_a_resolution_that_a_new_destination_has_lost_is_named(
    nodes: Nodes, flaps: bool, later_s: int
) -> None:
    nodes.post(PAGE)
    nodes.pass_s(60)
    silence_id = nodes.silence("instance=a", for_s=3600)
    for _ in range(1 + flaps):
        fire(nodes, PAGE, 30)
        nodes.pass_s(30)
    assert "No resolution" not in text(nodes)
    nodes.config = CONFIG.replace("[alertname]", "[alertname, instance]")
    nodes.config = nodes.config.replace("http://pager/", "http://lead/")
    nodes.reload()
    nodes.expire(silence_id)
    nodes.pass_s(later_s)
    assert "No resolution to pager/webhook[0] is recorded." in text(nodes)


def test_a_resolution_that_is_the_first_report_after_a_takeover_has_its_alert(nodes: Nodes) -> None:
    nodes.post(PAGE)
    nodes.pass_s(600)
    nodes.crash(0)
    machine = nodes.nodes[0].machine
    machine.names = {name: file for name, file in machine.names.items() if "alerts" not in str(name)}
    for file in list(nodes.nodes[0].history_folder.iterdir()):
        file.unlink()
    nodes.start(0)
    nodes.pass_s(20)
    nodes.post(PAGE, began_s=621, ends_in_s=0)
    nodes.pass_s(5000)
    for query in ("filter=instance=a", "receiver=pager"):
        entries = nodes.get(f"history?{query}&event=fired&event=ended&event=notified")["entries"]
        assert [(entry["event"], entry["alerts"][0]["labels"]) for entry in entries[:1]] == [
            ("notified", PAGE)
        ]
        assert "fired" not in [entry["event"] for entry in entries]
    assert "It last fired until 08:10:51Z, when its sender resolved it." in text(nodes)
    assert "Nobody was notified" not in text(nodes)
