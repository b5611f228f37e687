"""History, explanations and the status of receivers at real clusters, also with Alertmanager in them."""

import json
from functools import partial
from typing import TYPE_CHECKING, Any

import bcrypt
import pytest

from amfast.programs.tool.__main__ import main
from tests.support.certificates import Authority, tls_file
from tests.support.sink import Answer
from tests.support.waiting import eventually

from .api import alert, call, in_seconds
from .node import RestartableNode
from .settings import config_text

if TYPE_CHECKING:
    from pathlib import Path

    from tests.support.programs import Programs
    from tests.support.sink import Sink

AT_ONCE = "--cluster.settle-timeout=0s"


def get(node: RestartableNode, target: str) -> Any:
    status, text = call("GET", f"http://{node.address}/api/v2/{target}")
    assert status == 200, text
    return json.loads(text)


def notified(node: RestartableNode) -> list[tuple[str, str]]:
    entries = get(node, "history?event=notified")["entries"]
    return [(entry["group"]["labels"]["case"], entry["node"]) for entry in entries]


def tool(capsys: pytest.CaptureFixture[bytes], address: str, *words: str) -> tuple[int, str, str]:
    status = main([f"--alertmanager.url=http://{address}", *words])
    return status, *(text.decode() for text in capsys.readouterr())


def test_a_node_names_who_notified_also_if_that_is_alertmanager_or_dead(
    programs: Programs, sink: Sink, capsysbinary
) -> None:
    config = config_text(sink.url())
    go = RestartableNode(programs, "go", "go", config, flags=[AT_ONCE])
    first, second = (
        RestartableNode(programs, name, "amfast", config, flags=[AT_ONCE, f"--cluster.peer-name={name}"])
        for name in "ab"
    )
    go.start()
    go.wait_ready(1)
    first.start([go.gossip_address])
    first.wait_ready(2)
    first.api.post_alerts(alert("ours"))
    sink.wait_for("ours")
    eventually(
        lambda: go.api.metric("alertmanager_nflog_gossip_messages_propagated_total") > 0, "Go has the entry"
    )
    first.kill()

    second.start([go.gossip_address])
    eventually(lambda: notified(second) == [("ours", "a")], "Alertmanager has passed on who notified")
    for node in (go, second):
        node.api.post_alerts(alert("ours", more="yes"), alert("ours"))
    sink.wait_for("ours", 2)
    eventually(lambda: len(notified(second)) == 2, "the second notification is known")
    assert sink.of("ours")[1].port_of_sender == go.http_port
    assert notified(second) == [("ours", go.gossip_address), ("ours", "a")]
    assert get(second, "receivers")[0]["integrations"][0]["node"] == go.gossip_address
    status, output, error = tool(capsysbinary, second.address, "explain", "case=ours")
    assert status == 0, output
    assert f" by {go.gossip_address};" in output
    assert f"{go.gossip_address} could not be asked: it is Alertmanager" in error
    assert "[a, from the notification log]" in tool(capsysbinary, second.address, "history")[1]


def test_explain_for_all_nodes_fails_if_a_member_is_lost(programs: Programs, capsysbinary) -> None:
    first, second = (
        RestartableNode(programs, name, "amfast", config_text("http://127.0.0.1:1/"), flags=[AT_ONCE])
        for name in "ab"
    )
    first.start()
    first.wait_ready(1)
    assert tool(capsysbinary, first.address, "explain", "X", "--all-nodes")[0] == 0
    second.start([first.gossip_address])
    first.wait_members(2)
    second.kill()
    first.wait_members(1)
    status, _, error = tool(capsysbinary, first.address, "explain", "X", "--all-nodes")
    assert status == 1, error
    assert f"{second.gossip_address} could not be asked: it has been lost since" in error
    output = tool(capsysbinary, first.address, "history", "--event=failed")[1]
    assert output.startswith(
        "The nodes that could be asked remember nothing of that kind.\nThe history begins"
    )


@pytest.mark.parametrize("has_tls", [False, True])
def test_a_node_with_passwords_answers_its_peers_only_over_tls(
    has_tls: bool, programs: Programs, tmp_path: Path, capsysbinary
) -> None:
    flags, config = [AT_ONCE], config_text("http://127.0.0.1:1/")
    if has_tls:
        authority = Authority(tmp_path)
        file = tls_file(tmp_path, "both", trusted=authority.file, pair=authority.sign("both"))
        flags.append(f"--cluster.tls-config={file}")
    web = tmp_path / "web.yml"
    web.write_text(f"basic_auth_users: {{me: '{bcrypt.hashpw(b'secret', bcrypt.gensalt(4)).decode()}'}}")
    asking = RestartableNode(programs, "open", "amfast", config, flags=flags)
    asking.start()
    asking.wait_ready(1)
    protected = RestartableNode(
        programs, "protected", "amfast", config, flags=[*flags, f"--web.config.file={web}"]
    )
    protected.start([asking.gossip_address])
    asking.wait_ready(2)
    with_password = f"me:secret@{protected.address}"
    eventually(lambda: tool(capsysbinary, with_password, "history")[0] == 0, "the protected node serves")
    history = get(asking, "history?event=started")
    assert len(history["entries"]) == (2 if has_tls else 1)
    explained, receivers = get(asking, "explain?filter=a=b"), get(asking, "receivers")
    for unasked in (
        history["cluster"]["unasked"],
        explained["cluster"]["unasked"],
        receivers[0].get("unasked", []),
    ):
        assert ["gossip has no TLS" in one["reason"] for one in unasked] == ([] if has_tls else [True])
    assert ("gossip has no TLS" in tool(capsysbinary, with_password, "history")[2]) != has_tls

    status, words = (0, "all is well") if has_tls else (3, "reports only with --cluster.tls-config")
    eventually(lambda: words in tool(capsysbinary, asking.address, "cluster")[1], words)
    assert tool(capsysbinary, asking.address, "cluster")[0] == status


def test_a_node_that_asks_for_certificates_does_not_answer_its_peers_without_tls(
    programs: Programs, tmp_path: Path
) -> None:
    authority, config = Authority(tmp_path), config_text("http://127.0.0.1:1/")
    certificate, key = authority.sign("web")
    web = tmp_path / "web.yml"
    web.write_text(
        f"tls_server_config: {{cert_file: {certificate}, key_file: {key}, client_ca_file: {authority.file}, "
        "client_auth_type: RequireAndVerifyClientCert}"
    )
    asking = RestartableNode(programs, "open", "amfast", config, flags=[AT_ONCE])
    asking.start()
    asking.wait_ready(1)
    protected = RestartableNode(
        programs, "protected", "amfast", config, flags=[AT_ONCE, f"--web.config.file={web}"]
    )
    protected.start([asking.gossip_address])
    asking.wait_ready(2)

    def reasons() -> list[str]:
        answers = get(asking, "history")["cluster"], get(asking, "explain?filter=a=b")["cluster"]
        unasked = [one for answer in (*answers, get(asking, "receivers")[0]) for one in answer["unasked"]]
        return [one["reason"] for one in (*unasked, *get(asking, "cluster")["members"])]

    eventually(lambda: sum("--cluster.tls-config" in one for one in reasons()) == 4, "all four are refused")
    assert len(get(asking, "history?event=started")["entries"]) == 1


def test_the_tool_has_a_node_try_a_failing_receiver_again(
    programs: Programs, sink: Sink, capsysbinary
) -> None:
    node = RestartableNode(programs, "a", "amfast", config_text(sink.url()), flags=[AT_ONCE])
    node.start()
    node.wait_ready(1)
    (receiver,) = [receiver["name"] for receiver in get(node, "receivers") if receiver["integrations"]]
    retest = partial(tool, capsysbinary, node.address, "receivers", "retest", receiver)
    assert retest()[:2] == (0, f"{receiver}: no integration is known to be failing, so nothing was sent\n")

    sink.plan(*[Answer(401)] * 1000)
    node.api.post_alerts(alert("lost"))
    eventually(
        lambda: "receivers retest" in tool(capsysbinary, node.address, "cluster")[1], "the receiver fails"
    )
    node.api.post_alerts(alert("lost") | {"endsAt": in_seconds(0)})
    eventually(lambda: "never arrived" in str(get(node, "history?event=failed")), "the alert is given up")
    assert "there is no receiver 'pgae'" in retest("pgae")[2]
    status, said, _ = tool(capsysbinary, node.address, "receivers", "retest", "--all")
    assert status == 1, said
    assert "still failing: unexpected status code 401" in said

    sink.forget_plan()
    assert retest()[:2] == (0, f"{receiver}/webhook[0]: delivered\n")
    eventually(lambda: tool(capsysbinary, node.address, "cluster")[0] == 0, "all is well")
    assert "(test): a made-up alert" in tool(capsysbinary, node.address, "history")[1]


def test_explain_mentions_the_alerts_that_are_over_beside_one_that_fires(
    programs: Programs, sink: Sink, capsysbinary
) -> None:
    node = RestartableNode(
        programs, "a", "amfast", config_text(sink.url()), flags=[AT_ONCE, "--alerts.gc-interval=1s"]
    )
    node.start()
    node.wait_ready(1)
    node.api.post_alerts(alert("hosts", host="a"), alert("hosts", host="b"))
    eventually(lambda: get(node, "history?event=fired")["entries"], "both are recorded")
    node.api.post_alerts(alert("hosts", host="b") | {"endsAt": in_seconds(0)})
    explain = partial(tool, capsysbinary, node.address, "explain", "case=hosts")
    eventually(lambda: "Other alerts that fit have ended" in explain()[1], "b is mentioned")
    assert 'host="b"' in explain()[1].splitlines()[-1]
    node.api.post_alerts(alert("hosts", host="a") | {"endsAt": in_seconds(0)})
    eventually(lambda: get(node, "explain?filter=case=hosts")["total"] == 0, "both are gone")
    assert "Other alerts that fit" in explain("--limit=1")[1]
    assert "Other alerts that fit" not in explain()[1]


def test_explain_mentions_an_alert_that_fires_beside_an_ended_one_with_exactly_the_labels(
    programs: Programs, sink: Sink, capsysbinary
) -> None:
    node = RestartableNode(programs, "a", "amfast", config_text(sink.url()), flags=[AT_ONCE])
    node.start()
    node.wait_ready(1)
    node.api.post_alerts({"labels": {"alertname": "Disk"}, "endsAt": in_seconds(-5)})
    explain = partial(tool, capsysbinary, node.address, "explain", "Disk")
    assert "Another alert that fits" not in explain()[1]
    node.api.post_alerts({"labels": {"alertname": "Disk", "host": "a"}})
    assert 'Another alert that fits is firing: alertname="Disk" host="a".' in explain()[1]
