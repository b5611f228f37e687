"""A request for some alerts costs what they do, and not what else the node has."""

from amfast.history.chosen_alerts import ChosenAlerts
from amfast.read_side.answers.status import StatusQueries
from tests.support.nodes import Nodes

CONFIG = "route: {receiver: a, group_by: [team]}\nreceivers: [{name: a}]"


def calls_of(owner: type, name: str, monkeypatch) -> list[tuple[object, ...]]:
    calls, method = [], getattr(owner, name)
    monkeypatch.setattr(owner, name, lambda self, *given: calls.append(given) or method(self, *given))
    return calls


def test_a_list_that_names_no_receiver_does_not_look_at_them(monkeypatch) -> None:
    with Nodes(CONFIG) as nodes:
        nodes.post({"alertname": "A"})
        calls = calls_of(StatusQueries, "receivers", monkeypatch)
        assert len(nodes.get("alerts?filter=alertname%3DA&silenced=false")) == 1
        assert calls == []
        assert len(nodes.get("alerts?receiver=a")) == 1
        assert len(calls) == 1


def test_the_history_looks_for_the_receivers_of_matching_alerts_only(monkeypatch, tmp_path) -> None:
    with Nodes(CONFIG).with_histories(tmp_path) as nodes:
        nodes.post(*({"alertname": "A", "team": str(team)} for team in range(50)))
        nodes.pass_s(10)
        calls = calls_of(ChosenAlerts, "takes_group", monkeypatch)
        assert len(nodes.get("history?filter=team%3D7&receiver=a&event=fired")["entries"]) == 1
        assert len(set(calls)) == 1
