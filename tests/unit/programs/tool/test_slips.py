"""What the tool makes of a slip in typing, and of texts that were written to deceive its reader."""

import json
import shlex
import sys
from collections.abc import Callable, Iterator
from copy import deepcopy
from datetime import datetime
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest

from amfast.model.errors import AmfastError
from amfast.model.silence import REPEAT, UNTIL
from amfast.model.timestamp import parse_rfc3339
from amfast.programs.tool.__main__ import main
from amfast.programs.tool.api import Api, Direct
from tests.support.amtool import NEW_ID, CannedNode
from tests.support.tool_page import NOW, SAYS

Run = Callable[..., tuple[int, str, str]]
FORGED = "a\nforged\x1b[2J\rb\x9b\u202e\f\ud800"


@pytest.fixture(scope="module")
def served() -> Iterator[tuple[CannedNode, dict[str, Any]]]:
    says = dict(SAYS)
    with CannedNode(says) as node:
        yield node, says


@pytest.fixture
def says(served: tuple[CannedNode, dict[str, Any]]) -> dict[str, Any]:
    return served[1]


@pytest.fixture
def node(served: tuple[CannedNode, dict[str, Any]]) -> CannedNode:
    served[1].update(deepcopy(SAYS))
    served[0].asked.clear()
    return served[0]


@pytest.fixture
def run(
    node: CannedNode,
    capsysbinary: pytest.CaptureFixture[bytes],
    monkeypatch: pytest.MonkeyPatch,
    tmp_path: Path,
) -> Run:
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setattr("amfast.programs.tool.times.now", lambda: parse_rfc3339(NOW))

    def run(*words: str) -> tuple[int, str, str]:
        status = main([f"--alertmanager.url={node.url}", "--no-version-check", *words])
        output, error = capsysbinary.readouterr()
        return status, output.decode(), error.decode()

    return run


def posted(node: CannedNode) -> Any:
    return next(body for method, _, _, body in node.asked if method == "POST")


@pytest.mark.parametrize(
    "words",
    [
        ['{alertname="HostDown",instance="db1"}'],
        [' { alertname = "HostDown", instance="db1" } '],
        ['HostDown{instance="db1"}'],
        ['alertname="HostDown",instance="db1"'],
        ["HostDown", "{instance=db1}"],
    ],
)
@pytest.mark.usefixtures("terminal")
def test_one_argument_may_have_several_matchers(run: Run, node: CannedNode, words: list[str]) -> None:
    assert run("silence", "add", "-c", "why", *words) == (0, f"{NEW_ID}\n", "")
    wanted = {"alertname": "HostDown", "instance": "db1"}
    assert {one["name"]: one["value"] for one in posted(node)["matchers"]} == wanted
    node.asked.clear()
    run("alert", "add", *words)
    assert posted(node)[0]["labels"] == wanted
    run("alert", *words)
    filters = [value.replace('"', "") for name, value in node.asked[-1][2] if name == "filter"]
    assert filters == ["alertname=HostDown", "instance=db1"]


@pytest.mark.parametrize("word", ['summary="a,b=c"', 'a=~"x{1,2}"', "summary=one, two"])
def test_commas_and_braces_in_a_value_do_not_split_it(run: Run, node: CannedNode, word: str) -> None:
    run("silence", "add", "-c", "why", word)
    assert [one["value"] for one in posted(node)["matchers"]] == [word.partition("=")[2].strip('~"')]


@pytest.mark.parametrize("command", [("silence", "add", "-c", "why"), ("ack",), ("unack",), ("history",)])
@pytest.mark.parametrize("word", ["{}", '{a="b"', '{a=~"("}', "{a}"])
def test_a_broken_or_empty_list_is_no_alertname(
    run: Run, node: CannedNode, command: tuple[str], word: str
) -> None:
    assert (run(*command, word)[0], node.asked) == (1, [])


@pytest.mark.parametrize(
    ("words", "said"),
    [
        (["Hostdown"], 'No alert has alertname="Hostdown". Did you mean alertname="HostDown"?'),
        (["Disk"], 'Did you mean alertname="DiskFull"?'),
        (["HostDown", "instnce=db1"], 'No alert has instnce="db1". Did you mean instance="db1"?'),
        (["instance=db*"], 'instance=~"db.*"?'),
        (["instance=~db"], 'Did you mean instance=~".*(?:db).*"?'),
        (["HostDown", "instance=db2"], "Each matcher fits some alert, but no alert fits all of them."),
        (["Unheard"], 'No alert has alertname="Unheard".\n'),
        (["Hostdown", "--start=22:00"], "Did you mean"),
    ],
)
def test_a_silence_that_covers_nothing_is_made_with_a_warning(run: Run, words: list[str], said: str) -> None:
    status, output, error = run("silence", "add", "-c", "why", *words)
    assert (status, output) == (0, f"{NEW_ID}\n")
    assert "covers none of the alerts" in error
    assert said in error


@pytest.mark.parametrize("failure", [MemoryError(), AmfastError("the node is gone")])
@pytest.mark.parametrize(
    "words",
    [
        ["add", "-cwhy", "Unheard"],
        ["add", "-cwhy", "job=backup", "--repeat=daily 02:00-04:00 UTC", "--until=2026-06-30"],
        ["update", "-q", "-cwhy", NEW_ID],
    ],
)
@pytest.mark.usefixtures("terminal")
def test_nothing_fails_a_command_that_has_made_its_silence(
    run: Run, says: dict[str, Any], monkeypatch: pytest.MonkeyPatch, words: list[str], failure: Exception
) -> None:
    schedule = {REPEAT: "daily 02:00-04:00 UTC", UNTIL: "2026-06-30"}
    says["silences"] = [{**says["silences"][0], "id": NEW_ID, "annotations": schedule}]
    says["series"] = [{"id": NEW_ID, "until": "2026-06-30", "windows": []}]
    post = Api.post

    def post_and_fail_from_then_on(api: Api, *arguments: Any) -> Any:
        answer = post(api, *arguments)
        monkeypatch.setattr(Direct, "connect", Mock(side_effect=failure))
        return answer

    monkeypatch.setattr(Api, "post", post_and_fail_from_then_on)
    status, output, error = run("silence", *words)
    assert (status, output) == (0, f"{NEW_ID}\n"), error


@pytest.mark.usefixtures("terminal")
def test_a_later_silence_says_when_it_lasts_and_need_not_cover_anything_yet(
    run: Run, node: CannedNode
) -> None:
    error = run("silence", "add", "-cwhy", "Unheard", "--start=sunday 03:00 UTC", "--end=05:00 UTC")[2]
    assert error.startswith("It lasts from ")
    assert "Warning" not in error
    assert posted(node)["startsAt"] == "2026-03-15T03:00:00.000Z"
    assert posted(node)["endsAt"] == "2026-03-15T05:00:00.000Z"


def test_history_asks_for_the_times_that_were_meant(run: Run, node: CannedNode) -> None:
    run("history", "--since=yesterday 22:00 +01:00", "--until=1h")
    asked = dict(node.asked[0][2])
    assert (asked["since"], asked["until"]) == ("2026-03-13T22:00:00+01:00", "1h")
    assert "lies in the future" in run("history", "--since=tomorrow 09:00")[2]
    assert "lies before --since" in run("history", "--since=1h", "--until=2h")[2]


def test_a_history_without_entries_names_the_day_that_it_was_asked_for(
    run: Run, says: dict[str, Any]
) -> None:
    coverage = {"since": "2026-03-01T00:00:00Z", "gaps": [], "unasked": [], "complete": True}
    says["history"] = {"entries": [], "next": None, "coverage": coverage}
    assert run("history")[1] == (
        "Nothing of that kind has happened in the last day, as far as this node remembers.\n"
        "The history goes further back: --since=30d asks for more.\n"
    )
    coverage["complete"] = False
    assert run("history")[1].startswith(
        "Nothing of that kind is recorded in the last day, but the record is not whole."
    )


def test_history_until_a_date_ends_where_that_day_begins_and_says_so(run: Run, says: dict[str, Any]) -> None:
    says["history"] = {"entries": [], "next": None}
    status, _, warned = run("history", "--until=2026-03-01")
    assert status == 0
    assert "--until=2026-03-01 leaves that day out" in warned


@pytest.mark.parametrize(
    ("ends_at", "shown"),
    [
        ("2026-03-01 13:00", "until 13:00 by"),
        ("2026-03-04 13:00", "until 04 March 13:00 by"),
        ("2028-03-02 13:00", "until 02 March 2028 13:00 by"),
    ],
)
def test_history_gives_the_end_of_a_silence_the_date_that_its_heading_lacks(
    run: Run, says: dict[str, Any], ends_at: str, shown: str
) -> None:
    at, ends = (
        datetime.fromisoformat(local).astimezone().isoformat() for local in ("2026-03-01 12:00", ends_at)
    )
    by = {"createdBy": "ops", "comment": "", "endsAt": ends}
    says["history"] = {"entries": [{"event": "silenced", "at": at, "by": by}], "next": None}
    assert shown in run("history")[1]


def test_history_until_more_than_a_day_ago_asks_for_the_day_before(run: Run, node: CannedNode) -> None:
    run("history", "--until=2026-03-01T12:00:00Z")
    asked = dict(node.asked[0][2])
    assert (asked["since"], asked["until"]) == ("2026-02-28T12:00:00Z", "2026-03-01T12:00:00Z")


@pytest.mark.parametrize(
    ("word", "kinds", "count"),
    [
        ("acked", ["silenced"], 1),
        ("silenced", ["silenced"], 2),
        ("ack", ["silence"], 0),
        ("FAILED", ["failed", "reloaded"], 1),
        ("DAMAGED", ["damaged"], 0),
        ("expired", ["ended"], 1),
        ("resolved", ["ended"], 2),
    ],
)
def test_history_takes_each_word_that_it_prints(
    run: Run, node: CannedNode, says: dict[str, Any], word: str, kinds: list[str], count: int
) -> None:
    by = {"createdBy": "ops", "comment": "", "endsAt": NOW}
    entries = [
        {"event": "silenced", "by": by},
        {"event": "silenced", "by": by | {"acknowledgedAt": NOW}},
        {"event": "reloaded", "changed": False},
        {"event": "reloaded", "error": "no such file"},
        *(
            {"event": "ended", "endedBy": how, "alerts": [], "total": 1}
            for how in ("sender", "expiry", "sender")
        ),
    ]
    listed = [entry | {"at": NOW} for entry in entries if entry["event"] in kinds]
    says["history"] = {"entries": listed, "next": None}
    status, output, error = run("history", f"--event={word}", "--output=json")
    assert status == 0, error
    assert [value for name, value in node.asked[0][2] if name == "event"] == kinds
    assert len(json.loads(output)["entries"]) == count


@pytest.mark.parametrize(("typed", "asked"), [("1.5h", "1h30m"), ("until 09:00 UTC", "5h40m")])
def test_an_acknowledgement_ends_after_a_duration_or_at_a_time(
    run: Run, node: CannedNode, typed: str, asked: str
) -> None:
    run("ack", "HostDown", f"--at-most={typed}")
    assert posted(node)["atMost"] == asked


@pytest.mark.parametrize("what", ["alert", "silence"])
def test_list_is_query(run: Run, node: CannedNode, what: str) -> None:
    assert run(what, "list") == run(what, "query")
    assert node.asked[0] == node.asked[1]


@pytest.mark.parametrize(
    ("words", "meant"),
    [
        (["silense"], "'silence'"),
        (["alerts"], "'alert'"),
        (["acknowledge"], "'ack'"),
        (["history", "--sinse=1h"], "'--since'"),
        (["alert", "--silence"], "'--silenced'"),
        (["alert", "--url=x"], "'--alertmanager.url'"),
        (["silence", "expier", NEW_ID], "'expire'"),
        (["silence", "delete", NEW_ID], "'expire'"),
        (["config", "route"], "'routes'"),
        (["cluster", "shwo"], "'show'"),
    ],
)
def test_a_misspelt_command_or_flag_gets_a_suggestion(run: Run, words: list[str], meant: str) -> None:
    assert f"Did you mean {meant}?" in run(*words)[2]


def test_the_beginning_of_an_id_is_enough_if_only_one_has_it(
    run: Run, node: CannedNode, says: dict[str, Any]
) -> None:
    says["silences"].append({**says["silences"][0], "id": f"5d0f{'0' * 4}{NEW_ID[8:]}"})
    assert run("silence", "query", "-q", f"--id={NEW_ID[:8]}") == (0, f"{NEW_ID}\n", "")
    assert run("silence", "update", "-q", "-d2h", NEW_ID[:8].upper()) == (0, f"{NEW_ID}\n", "")
    assert run("silence", "expire", NEW_ID[:8])[0] == 0
    assert node.asked[-1][:2] == ["DELETE", f"/api/v2/silence/{NEW_ID}"]
    node.asked.clear()
    assert "the IDs of 2 silences begin with 5d0f" in run("silence", "expire", NEW_ID, "5d0f")[2]
    assert "no silence whose ID begins with abcd" in run("silence", "expire", NEW_ID, "abcd")[2]
    assert {method for method, *_ in node.asked} == {"GET"}


@pytest.mark.usefixtures("terminal")
def test_amtool_does_what_it_did_and_warns(
    run: Run, node: CannedNode, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(sys, "argv", ["amtool"])
    assert "Did you mean 'query'?" in run("silence", "list")[2]
    assert node.asked.pop()[2] == [["filter", 'alertname="list"']]
    status, output, error = run("silence", "add", "-cwhy", "{a=b,c=d}")
    assert (status, output, len(node.asked)) == (0, f"{NEW_ID}\n", 1)
    assert "give each as an argument" in error
    assert run("silence", "expire", NEW_ID[:8])[0] == 1


@pytest.mark.parametrize(
    "words",
    [
        ["alert"],
        ["alert", "-o", "extended"],
        ["silence"],
        ["silence", "-o", "extended"],
        ["silence", "add", "-cwhy", "instance=forged"],
        ["silence", "import", "silences.json"],
        ["cluster", "show", "-o", "extended"],
        ["cluster", "check", "-o", "extended"],
        ["config", "routes"],
        ["config", "routes", "test", "a=b"],
    ],
    ids=" ".join,
)
@pytest.mark.usefixtures("terminal")
def test_nobody_s_text_forges_a_line_or_drives_the_terminal(
    run: Run, says: dict[str, Any], words: list[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    says["alerts"][0]["labels"] = {"alertname": FORGED, "instance": FORGED[:-1]}
    says["silences"][0] |= {"comment": FORGED, "createdBy": FORGED}
    says["status"]["cluster"]["name"] = says["status"]["cluster"]["peers"][0]["name"] = FORGED
    name = json.dumps(FORGED[:-1])
    says["status"]["config"]["original"] = f"route: {{receiver: {name}}}\nreceivers: [{{name: {name}}}]"
    monkeypatch.chdir(tmp_path)
    Path("silences.json").write_text(json.dumps([{"id": FORGED, "comment": "refused"}]))
    lines = "".join(run(*words)[1:]).split("\n")
    assert any("forged" in line for line in lines)
    assert [line for line in lines if line.startswith("forged") or not line.isprintable()] == []


@pytest.mark.parametrize("is_terminal", [False, True])
@pytest.mark.parametrize("words", [["alert"], ["silence"], ["cluster", "show"], ["config"]], ids=" ".join)
def test_json_has_control_characters_as_escapes(
    run: Run, says: dict[str, Any], words: list[str], is_terminal: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(sys.stdout, "isatty", lambda: is_terminal, raising=False)
    says["alerts"][0]["annotations"]["summary"] = FORGED
    says["silences"][0]["comment"] = says["status"]["cluster"]["name"] = FORGED
    output = run(*words, "-o", "json")[1]
    assert output.removesuffix("\n").isprintable()
    assert json.dumps(FORGED) in json.dumps(json.loads(output))


def test_a_script_that_calls_amtool_gets_the_json_of_amtool(
    run: Run, says: dict[str, Any], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(sys, "argv", ["amtool"])
    says["silences"][0]["comment"] = "a\x9b\u202e"
    assert '"a\x9b\u202e"' in run("silence", "-o", "json")[1]


@pytest.mark.parametrize(
    "words",
    [
        ["check-config", "wrong.yml"],
        ["check-config", "a forged\x1b.yml"],
        ["test", "a forged\x1b.yml"],
        ["receivers", "test", "--dry-run", "--annotation=summary=forged\x1b[2J\x9b\u202e"],
        ["config", "-o", "extended"],
    ],
    ids=lambda words: words[0],
)
def test_no_control_character_of_a_file_or_a_server_gets_into_a_pipe(
    run: Run, says: dict[str, Any], words: list[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    build = ("buildUser", "goVersion", "revision", "branch", "buildDate")
    says["status"]["versionInfo"] |= dict.fromkeys(build, FORGED)
    monkeypatch.chdir(tmp_path)
    name = json.dumps(FORGED[:-1])
    mail = "email_configs: [{to: a@x.example, from: b@x.example, smarthost: 'x.example:25'}]"
    Path("alertmanager.yml").write_text(
        f"route: {{receiver: {name}}}\nreceivers: [{{name: {name}, webhook_configs: [{{url: 'http://a/'}}]}},"
        f"{{name: mail, {mail}}}]"
    )
    Path("wrong.yml").write_text(f"route: {{receiver: {name}, {name}: 1}}\nreceivers: [{{name: a}}]")
    lines = "".join(run(*words)[1:]).split("\n")
    assert any("forged" in line for line in lines)
    assert [line for line in lines if line.startswith("forged") or not line.isprintable()] == []
    assert [line for line in lines if line.endswith("\\u000d")] == [], "a mail's lines end in CR LF"


@pytest.mark.parametrize("is_terminal", [False, True])
@pytest.mark.parametrize(
    ("program", "command"),
    [
        ("amtool", "alert query {a=b}"),
        ("amtool", "silence add -cwhy {a=b}"),
        ("amtool", "silence add -cwhy a=b -d1h --repeat='daily 02:00-04:00 UTC' --until=2026-06-30"),
        ("amfast-tool", "silence add -cwhy HostDown --end=2080-01-01T00:00:00Z"),
    ],
)
def test_only_a_terminal_gets_hints(run, monkeypatch, program, command, is_terminal) -> None:
    monkeypatch.setattr(sys, "argv", [program])
    monkeypatch.setattr(sys.stderr, "isatty", lambda: is_terminal, raising=False)
    status, _, error = run(*shlex.split(command))
    assert (status, bool(error)) == (0, is_terminal)
