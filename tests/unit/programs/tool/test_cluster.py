"""``amfast-tool cluster`` says who notifies first, and on a terminal names members as the web UI does."""

import json
import sys
from typing import Any

import pytest

from amfast.model.version import API_VERSION
from amfast.programs.tool.__main__ import main
from tests.support.amtool import CannedNode

OLDER = {"name": "01ARZ3NDEKTSV4RRFFQ69G5FAV", "address": "10.0.0.2:9094"}
YOUNGER = {"name": "01BX5ZZKBKACTAV9WEVGEMMVRZ", "address": "10.0.0.1:9094"}
CANARY = {"name": "0-canary", "address": "10.0.0.3:9094"}
NO_HEALTH_CHECK = "this node is Alertmanager, which has no health check: ask an amfast node"


@pytest.fixture(autouse=True)
def _no_defaults(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("HOME", "/nowhere")


def cluster_of(*peers: dict[str, str]) -> dict[str, Any]:
    return {"name": peers[0]["name"], "peers": list(peers), "status": "ready"}


def printed(
    capsys: pytest.CaptureFixture[bytes], cluster: dict[str, Any], *words: str, health: object = None
) -> str:
    status = {"cluster": cluster, "versionInfo": {"version": API_VERSION if health else "0.35.1"}}
    with CannedNode({"status": status, "cluster": health}) as node:
        exit_status = main([f"--alertmanager.url={node.url}", "cluster", *words])
    assert exit_status == (0 if "show" in words else 3)
    return capsys.readouterr().out.decode()


@pytest.mark.usefixtures("terminal")
def test_at_alertmanager_the_member_with_the_lowest_name_notifies_first(capsysbinary) -> None:
    assert printed(capsysbinary, cluster_of(YOUNGER, OLDER)) == (
        "Cluster Status:  ready\nNode Name:       10.0.0.1:9094\nNotifies First:  10.0.0.2:9094\n"
        f"Health:          unknown\n\n- {NO_HEALTH_CHECK}\n"
    )
    assert printed(capsysbinary, cluster_of(YOUNGER, OLDER, CANARY), "-o", "extended").endswith(
        f"Notifies First:  0-canary\nHealth:          unknown\n\n- {NO_HEALTH_CHECK}\n\n"
        "Address        Name                        Position\n"
        "10.0.0.3:9094  0-canary                    0\n"
        "10.0.0.2:9094  01ARZ3NDEKTSV4RRFFQ69G5FAV  1\n"
        "10.0.0.1:9094  01BX5ZZKBKACTAV9WEVGEMMVRZ  2\n"
    )


def test_scripts_get_what_amtool_prints(capsysbinary) -> None:
    cluster = cluster_of(YOUNGER, OLDER)
    assert (
        printed(capsysbinary, cluster, "show")
        == f"Cluster Status:  ready\nNode Name:       {YOUNGER['name']}\n"
    )
    assert json.loads(printed(capsysbinary, cluster, "show", "-o", "json")) == cluster


def test_the_health_of_an_alertmanager_is_unknown_in_json_too(capsysbinary) -> None:
    cluster = cluster_of(YOUNGER, OLDER)
    finding = {"kind": "cannotSay", "members": [YOUNGER["name"]], "text": NO_HEALTH_CHECK}
    assert json.loads(printed(capsysbinary, cluster, "-o", "json")) == cluster | {
        "health": "unknown",
        "problems": [],
        "unknown": [finding],
        "warnings": [],
    }


def test_under_the_name_amtool_the_health_check_runs_only_when_it_is_named(capsysbinary, monkeypatch) -> None:
    monkeypatch.setattr(sys, "argv", ["/usr/bin/amtool"])
    cluster = cluster_of(YOUNGER, OLDER)
    assert "Health:          unknown" in printed(capsysbinary, cluster, "check")
    with CannedNode({"status": {"cluster": cluster}}) as node:
        assert main([f"--alertmanager.url={node.url}", "cluster"]) == 0
    assert capsysbinary.readouterr().out.decode() == printed(capsysbinary, cluster, "show")


def test_nobody_is_first_without_a_cluster(capsysbinary) -> None:
    assert "First" not in printed(capsysbinary, {"status": "disabled", "peers": None}, "-o", "extended")


def test_a_pipe_has_the_real_names_and_the_health_check_before_who_notifies_first(capsysbinary) -> None:
    cluster = cluster_of(YOUNGER, OLDER)
    health = {
        "health": "unknown",
        "members": [OLDER | {"position": 0, "report": None}, YOUNGER | {"position": 1, "report": None}],
        "absent": [],
        "problems": [],
        "unknown": [{"text": f"{OLDER['name']} cannot say how it is"}],
    }
    head = f"Cluster Status:  ready\nNode Name:       {YOUNGER['name']}\n"
    assert printed(capsysbinary, cluster).startswith(
        f"{head}Health:          unknown\nNotifies First:  10.0.0.2:9094\n"
    )
    assert printed(capsysbinary, cluster, health=health) == (
        f"{head}Health:          unknown\n"
        "Notifies First:  10.0.0.2:9094\n\n"
        f"- {OLDER['name']} cannot say how it is\n"
    )


@pytest.mark.usefixtures("terminal")
def test_findings_name_a_member_without_a_given_name_by_its_address_but_not_in_json(capsysbinary) -> None:
    health = {
        "health": "unknown",
        "members": [CANARY | {"position": 0, "report": None}, OLDER | {"position": 1, "report": None}],
        "absent": [YOUNGER | {"state": "left"}, {"name": "", "address": "am-9:9094", "state": "unreachable"}],
        "problems": [],
        "unknown": [
            {"text": f"{OLDER['name']} cannot say how it is"},
            {"text": "0-canary (10.0.0.3:9094) is new"},
        ],
        "warnings": [{"text": f"{YOUNGER['name']} (10.0.0.1:9094) left"}],
    }
    cluster = cluster_of(CANARY, OLDER)
    assert printed(capsysbinary, cluster, health=health) == (
        "Cluster Status:  ready\n"
        "Node Name:       0-canary\n"
        "Notifies First:  0-canary\n"
        "Health:          unknown\n\n"
        "- 10.0.0.2:9094 cannot say how it is\n"
        "- 0-canary (10.0.0.3:9094) is new\n"
        "- Warning: 10.0.0.1:9094 left\n"
    )
    assert json.loads(printed(capsysbinary, cluster, "-o", "json", health=health)) == cluster | health
