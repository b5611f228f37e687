"""A destination is the value that is really used, wherever it stands, and an entry counts for it in one receiver."""

import json
from pathlib import Path

import pytest

from tests.support.edits import DB1, DB2, config, edit, end, fire_for, heard, hook
from tests.support.nodes import Nodes

HOSTS = "chat pager gateway"
WAYS = pytest.mark.parametrize("how", ["reload", "restart", "kill"])
PLACES = ["inline", "file", "template", "label", "label in template", "template by status"]
ONCE = ["firing", "resolved"]
BY_LABEL = {"team": [{"url": 'http://{{ routeLabels "host" }}/'}]}


def with_host(folder: Path, place: str, host: str, other: str = "", **route: object) -> str:
    """A configuration whose one webhook has its host in some place. ``other`` is an unrelated template and label."""
    definitions = {
        "template": host,
        "label in template": "{{ .RouteLabels.host }}",
        "template by status": f'{{{{ if eq .Status "firing" }}}}{host}/open{{{{ else }}}}{host}/close{{{{ end }}}}',
    }
    (folder / "url").write_text(f"http://{host}/\n")
    (folder / "a.tmpl").write_text(
        f'{{{{ define "host" }}}}{definitions.get(place)}{{{{ end }}}}{{{{ define "other" }}}}{other}{{{{ end }}}}'
    )
    webhook = {
        "inline": hook(host),
        "file": {"url_file": str(folder / "url")},
        "label": BY_LABEL["team"][0],
    }.get(place, {"url": 'http://{{ template "host" . }}/'})
    labels = {"other": other} | ({"host": host} if "label" in place else {})
    text = config({"team": [webhook]}, labels=labels, group_interval="5m", **route)
    return json.dumps(json.loads(text) | {"templates": [str(folder / "*.tmpl")]})


@pytest.mark.parametrize("how", ["reload", "restart"])
@pytest.mark.parametrize("place", PLACES)
def test_a_new_value_is_paged_at_once_and_an_edit_beside_it_repeats_nothing(tmp_path, place, how):
    with Nodes(with_host(tmp_path, place, "chat"), receivers=HOSTS) as nodes:
        fire_for(nodes, 1, DB1)
        edit(nodes, with_host(tmp_path, place, "chat", other="edited"), how)
        fire_for(nodes, 1, DB1)
        edit(nodes, with_host(tmp_path, place, "pager"), how)
        fire_for(nodes, 1, DB1)
        assert heard(nodes, "pager") == ["firing"]
        fire_for(nodes, 6, DB1)
        end(nodes, DB1)
        assert (heard(nodes, "chat"), heard(nodes, "pager")) == (["firing"], ONCE)


@pytest.mark.parametrize("place", PLACES[1:-1])
def test_a_value_that_only_moves_to_another_place_repeats_nothing(tmp_path, place):
    with Nodes(with_host(tmp_path, "inline", "chat"), receivers=HOSTS) as nodes:
        fire_for(nodes, 2, DB1)
        edit(nodes, with_host(tmp_path, place, "chat"))
        fire_for(nodes, 2, DB1)
        end(nodes, DB1)
        assert heard(nodes, "chat") == ONCE


def test_a_cluster_pages_a_new_address_in_a_file_once_without_a_reload(tmp_path):
    with Nodes(with_host(tmp_path, "file", "chat"), 3, HOSTS) as nodes:
        fire_for(nodes, 2, DB1)
        (tmp_path / "url").write_text("http://pager/")
        nodes.pass_s(10)
        assert heard(nodes, "pager") == ["firing"]
        fire_for(nodes, 2, DB1)
        end(nodes, DB1, then_s=400)
        assert (heard(nodes, "chat"), heard(nodes, "pager")) == (["firing"], ONCE)


@pytest.mark.parametrize("how", ["reload", "restart"])
def test_a_file_that_is_gone_for_a_while_is_no_new_destination(tmp_path, how):
    with Nodes(text := with_host(tmp_path, "file", "chat"), receivers=HOSTS) as nodes:
        fire_for(nodes, 2, DB1)
        (tmp_path / "url").unlink()
        edit(nodes, text, how)
        fire_for(nodes, 6, DB1)
        assert nodes.get("receivers")[-1]["integrations"][0].get("lastNotifyAttemptError", "") == ""
        with_host(tmp_path, "file", "chat")
        fire_for(nodes, 2, DB1)
        end(nodes, DB1)
        assert heard(nodes, "chat") == ONCE


def test_explain_credits_a_new_address_in_a_file_with_no_older_page(tmp_path):
    with Nodes(with_host(tmp_path, "file", "chat"), receivers=HOSTS).with_histories(tmp_path) as nodes:
        fire_for(nodes, 2, DB1)
        nodes.silence("instance=db1", for_s=3600)
        (tmp_path / "url").write_text("http://pager/")
        fire_for(nodes, 1, DB1)
        _, (alert,) = nodes.explain("instance=db1", step_s=0.05)
        assert alert["groups"][0]["integrations"][0]["nextTold"]["reason"] == "first notification"
        assert alert["sentences"][-1].startswith(
            "Under an earlier configuration, team/webhook[0] was notified"
        )


def test_a_new_password_in_a_file_repeats_nothing(tmp_path):
    (token := tmp_path / "token").write_text("old")
    webhook = hook("chat", http_config={"authorization": {"credentials_file": str(token)}})
    with Nodes(config({"team": [webhook]}), receivers=HOSTS) as nodes:
        fire_for(nodes, 2, DB1)
        token.write_text("new")
        nodes.reload()
        fire_for(nodes, 2, DB1)
        assert heard(nodes, "chat") == ["firing"]


def test_a_new_label_of_one_route_repeats_nothing_for_another_route():
    def labelled(host: str) -> str:
        other = {"receiver": "team", "matchers": ["instance=db2"], "labels": {"host": "gateway"}}
        return config(BY_LABEL, above=[other], labels={"host": host})

    with Nodes(labelled("chat"), receivers=HOSTS) as nodes:
        fire_for(nodes, 2, DB1, DB2)
        edit(nodes, labelled("pager"))
        fire_for(nodes, 2, DB1, DB2)
        end(nodes, DB1, DB2)
        assert heard(nodes, "gateway") == heard(nodes, "pager") == ONCE


@WAYS
@pytest.mark.parametrize("host", ["pager", "{{ if .GroupLabels.alertname }}pager{{ end }}"])
def test_a_group_left_behind_is_resolved_where_its_route_labels_have_sent_it(host, how):
    other = {"receiver": "team", "matchers": ["team=web"], "labels": {"host": "chat"}}
    with Nodes(config(BY_LABEL, above=[other], labels={"host": host}), receivers=HOSTS) as nodes:
        fire_for(nodes, 2, DB1)
        edit(nodes, config(BY_LABEL, matcher="team=~db|cache", above=[other], labels={"host": host}), how)
        fire_for(nodes, 3, DB1)
        end(nodes, DB1)
        assert heard(nodes, "pager", 'team="db"') == heard(nodes, "pager", "cache") == ONCE
        assert heard(nodes, "chat") == []


@pytest.mark.parametrize(("how", "expected"), [("reload", ONCE), ("restart", ["firing"])])
def test_the_labels_of_a_removed_route_serve_its_groups_until_a_restart(how, expected):
    removed = {"receiver": "team", "matchers": ["instance=db1"], "labels": {"host": "pager"}}
    with Nodes(config(BY_LABEL, above=[removed], labels={"host": "chat"}), receivers=HOSTS) as nodes:
        fire_for(nodes, 2, DB1)
        edit(nodes, config(BY_LABEL, labels={"host": "chat"}), how)
        fire_for(nodes, 3, DB1)
        assert bool(nodes.get("cluster")["warnings"]) == (how == "restart")
        end(nodes, DB1)
        assert (heard(nodes, "pager"), heard(nodes, "chat")) == (expected, ONCE)


def with_relays(nodes: Nodes) -> list[str]:
    """Give each node another address, and return what all of them get of an outage."""
    for index, host in enumerate(HOSTS.split()):
        edit(nodes, config({"team": [host]}), "restart", only=index)
    nodes.pass_s(200)
    fire_for(nodes, 3, DB1)
    end(nodes, DB1)
    return ["firing" if each.firing else "resolved" for each in nodes.notified]


def duplicates_counted(nodes: Nodes) -> float:
    return sum(nodes.metric("amfast_notifications_duplicated_total", node.index) for node in nodes.nodes)


def test_members_with_other_destinations_all_send_and_the_health_check_names_the_flag():
    with Nodes(config({"team": ["chat"]}), 3, HOSTS) as nodes:
        assert with_relays(nodes) == 3 * ["firing"] + 3 * ["resolved"]
        assert duplicates_counted(nodes) == 4
        assert "--cluster.per-node-destinations" in json.dumps(nodes.get("cluster"))


def test_members_whose_destinations_are_declared_per_node_send_once():
    with Nodes(config({"team": ["chat"]}), 3, HOSTS, has_per_node_destinations=True) as nodes:
        assert with_relays(nodes) == ONCE
        assert duplicates_counted(nodes) == 0


def test_a_new_value_in_a_file_moves_no_flush_of_another_receiver(tmp_path):
    (tmp_path / "url").write_text("http://chat/")
    receivers = {"team": ["pager"], "other": [{"url_file": str(tmp_path / "url")}]}
    above = [{"receiver": "other", "matchers": ["team=web"]}]
    with Nodes(config(receivers, above=above, group_interval="5m"), receivers=HOSTS) as nodes:
        nodes.post(DB1)
        nodes.pass_s(300)
        (tmp_path / "url").write_text("http://gateway/")
        nodes.pass_s(15)
        nodes.post(DB2)
        nodes.pass_s(16)
        assert [len(sent.firing) for sent in nodes.notified] == [1, 2]
