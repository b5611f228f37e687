"""``amfast-tool explain``: what a node says of an alert, in the reader's own time."""

import json
import threading
import time
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler
from socketserver import ThreadingTCPServer
from typing import Any, Final
from urllib.parse import parse_qsl, urlsplit

import pytest

from amfast.model.timestamp import parse_rfc3339
from amfast.programs.tool.__main__ import main
from amfast.programs.tool.explain import in_local_time, url_of

ALERT: Final = {
    "labels": {"alertname": "HostDown", "instance": "a"},
    "state": "firing",
    "startsAt": "2026-12-18T02:50:30.000Z",
    "sentences": ["slack[0] was notified at 2026-12-18T02:51:07Z; this repeats at 2026-12-19T06:56:00Z."],
    "groups": [
        {
            "refusedBy": [{"receiver": {"name": "db"}, "mismatch": 'team="db"'}],
            "receiver": {"name": "web"},
            "matchers": ['team="web"'],
            "labels": {"alertname": "HostDown"},
            "lastFlush": None,
            "nextFlush": "2026-12-18T02:56:07.000Z",
        }
    ],
}
ANSWER: Final = {"alerts": [ALERT], "time": "2026-12-18T03:13:50.000Z", "total": 3}


class AskedNodes:
    """Two nodes with one port, which keep what they are asked."""

    def __init__(self) -> None:
        self.asked: list[tuple[str, str, list[tuple[str, str]], str | None]] = []
        self.peers = ["127.0.0.1", "127.0.0.2"]
        self.answer: Any = ANSWER
        self.code = 200
        nodes = self

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                url, host = urlsplit(self.path), str(self.server.server_address[0])
                nodes.asked.append((host, url.path, parse_qsl(url.query), self.headers["Authorization"]))
                answer = nodes.status() if url.path.endswith("/status") else nodes.answer
                body = json.dumps(answer).encode()
                self.send_response(nodes.code if url.path.endswith("/explain") else 200)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_args: object) -> None:
                """Log nothing."""

        first = ThreadingTCPServer(("127.0.0.1", 0), Handler)
        self.port = first.server_address[1]
        self.servers = [first, ThreadingTCPServer(("127.0.0.2", self.port), Handler)]
        self.threads = [
            threading.Thread(target=server.serve_forever, args=(0.02,)) for server in self.servers
        ]
        for thread in self.threads:
            thread.start()

    def status(self) -> object:
        peers = [{"name": f"am-{number}", "address": f"{ip}:9094"} for number, ip in enumerate(self.peers)]
        return {"cluster": {"name": "am-0", "peers": peers}}

    def close(self) -> None:
        for server, thread in zip(self.servers, self.threads, strict=True):
            server.shutdown()
            server.server_close()
            thread.join()


@pytest.fixture
def nodes() -> Iterator[AskedNodes]:
    nodes = AskedNodes()
    yield nodes
    nodes.close()


@pytest.fixture(autouse=True)
def _zone(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    monkeypatch.setenv("HOME", "/nowhere")
    monkeypatch.setenv("TZ", "CET-1")
    time.tzset()
    yield
    monkeypatch.undo()
    time.tzset()


def explain(nodes: AskedNodes, capsysbinary: Any, *words: str, user: str = "") -> tuple[int, str, str]:
    url = f"--alertmanager.url=http://{user}127.0.0.1:{nodes.port}/am"
    status = main([url, "--no-version-check", "explain", *words])
    out, error = capsysbinary.readouterr()
    return status, out.decode(), error.decode()


def test_sentences_have_the_time_of_the_reader_and_a_date_unless_it_is_today(nodes, capsysbinary):
    status, output, _error = explain(nodes, capsysbinary, "HostDown", "instance=a", "--limit=1")
    assert status == 0
    assert output == (
        'alertname="HostDown" instance="a" fires since 03:50:30\n'
        "  slack[0] was notified at 03:51:07; this repeats at 2026-12-19 07:56.\n"
        "\n"
        "2 more match; name more labels, or use --limit.\n"
    )
    filters = [("filter", 'alertname="HostDown"'), ("filter", "instance=a"), ("limit", "1")]
    assert nodes.asked == [("127.0.0.1", "/am/api/v2/explain", filters, None)]


def test_each_alert_keeps_its_answer_and_what_else_holds_for_several_is_said_once(nodes, capsysbinary):
    said = {"a": ["Waits.", "Old."], "b": ["Waits.", "Old."], "c": ["Silenced.", "Waits.", "Old."]}
    alerts = [ALERT | {"labels": {"i": name}, "sentences": said[name], "state": "resolved"} for name in said]
    nodes.answer = ANSWER | {"alerts": alerts[:2], "total": 2}
    assert explain(nodes, capsysbinary, "X")[1] == 'i="a" is over\ni="b" is over\n  Waits.\n  Old.\n\n'
    nodes.answer = ANSWER | {"alerts": alerts}
    assert explain(nodes, capsysbinary, "X")[1] == (
        'i="a" is over\ni="b" is over\n  Waits.\n\ni="c" is over\n  Silenced.\n  Waits.\n\n'
        "For each of these 3 alerts:\n  Old.\n\n"
    )


def test_no_alert_fires_since_a_time_in_the_future(nodes, capsysbinary):
    nodes.answer = ANSWER | {"alerts": [ALERT | {"startsAt": "2026-12-18T05:00:00.000Z"}]}
    assert explain(nodes, capsysbinary, "X")[1].startswith('alertname="HostDown" instance="a" fires\n')


def test_a_typed_time_is_sent(nodes, capsysbinary):
    explain(nodes, capsysbinary, "X", "--at=2036-12-21 03:00")
    assert parse_rfc3339(dict(nodes.asked[0][2])["at"]).ns == parse_rfc3339("2036-12-21T02:00:00Z").ns
    nodes.answer = ANSWER | {"at": "2036-12-21T02:00:00.000Z"}
    output = explain(nodes, capsysbinary, "X", "--at=sunday 03:00")[1]
    assert output.startswith('alertname="HostDown" instance="a"\n')


def test_more_is_said_of_the_way_to_the_receiver_if_asked(nodes, capsysbinary):
    output = explain(nodes, capsysbinary, "HostDown", "--output=extended")[1]
    assert (
        '  Not to db, as it wants team="db".\n'
        '  To web, by {team="web"}, in the group alertname="HostDown".\n'
        "  This group is due at 03:56:07.\n"
    ) in output


def test_every_node_of_the_cluster_is_asked_and_strangers_get_no_password(nodes, capsysbinary):
    status, output, _error = explain(nodes, capsysbinary, "HostDown", "--all-nodes", user="me:secret@")
    assert status == 0, output
    assert f"http://127.0.0.2:{nodes.port}/am (am-1)\n\n" in output
    assert "secret" not in output
    assert output.count("slack[0] was notified") == 2
    authorized = {(host, authorization is not None) for host, _path, _query, authorization in nodes.asked}
    assert authorized == {("127.0.0.1", True), ("127.0.0.2", False)}


def test_other_nodes_can_be_named_and_one_that_is_down_hides_no_other(nodes, capsysbinary):
    nodes.servers[1].socket.close()
    status, output, error = explain(nodes, capsysbinary, "HostDown", f"--node=http://127.0.0.2:{nodes.port}")
    assert status == 1
    assert output.count("slack[0] was notified") == 1
    assert error.startswith(f"http://127.0.0.2:{nodes.port}: cannot talk to")


def test_of_several_nodes_json_has_the_answers_by_their_names(nodes, capsysbinary):
    output = explain(nodes, capsysbinary, "HostDown", "--all-nodes", "--output=json")[1]
    here = f"http://127.0.0.1:{nodes.port}/am"
    assert json.loads(output) == {here: ANSWER, f"http://127.0.0.2:{nodes.port}/am (am-1)": ANSWER}
    assert json.loads(explain(nodes, capsysbinary, "HostDown", "--output=json")[1]) == ANSWER


def test_another_alertmanager_is_said_to_be_one(nodes, capsysbinary):
    nodes.code = 404
    status, _output, error = explain(nodes, capsysbinary, "HostDown")
    assert status == 1, error
    assert "this node is another Alertmanager" in error


def test_a_call_that_names_no_alert_explains_how_to(nodes, capsysbinary):
    status, _output, error = explain(nodes, capsysbinary)
    assert status == 1, error
    assert "which alert? Give its labels" in error
    assert nodes.asked == []


def test_a_peer_is_asked_at_the_port_of_the_node_that_named_it():
    assert url_of("http://me:secret@am-0:9093/am", "10.0.0.2:9094") == "http://10.0.0.2:9093/am"
    assert url_of("am-0:9093", "[fd00::2]:9094") == "http://[fd00::2]:9093"
    assert url_of("https://am-0", "10.0.0.2:9094") == "https://10.0.0.2"
    with pytest.raises(ValueError, match="does not appear to be"):
        url_of("http://am-0:9093", "evil/path:9094")


def test_times_may_have_a_layout_of_go():
    text = "until 2026-12-18T03:14:20Z"
    assert in_local_time(text, "2026-12-18T03:00:00.000Z", "Jan 2 15:04 MST") == "until Dec 18 04:14 CET"


def test_a_time_of_today_has_its_date_after_one_of_another_day() -> None:
    text = "from 2026-12-17T12:00:00Z to 2026-12-18T12:00:00Z\nat 2026-12-18T12:00:00Z"
    period, moment = in_local_time(text, "2026-12-18T12:00:00.000Z").split("\n")
    assert (period.count("2026-12-1"), moment.count("2026")) == (2, 0)


def test_a_comment_that_only_looks_like_a_time_stays_as_it_is() -> None:
    text = "(see 2026-13-45T99:00:00Z) until 2026-12-18T12:00:00Z"
    assert in_local_time(text, "2026-12-18T12:00:00.000Z").startswith("(see 2026-13-45T99:00:00Z) until ")
