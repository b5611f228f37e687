"""``amfast-tool`` and Go's amtool, call by call, at an amfast and at an Alertmanager: both print the same.

Debian's amtool 0.25 is the partner unless ``AMFAST_AMTOOL`` names another one, and ``AMFAST_ALERTMANAGER`` the server.
"""

import io
import os
import re
import subprocess
from collections.abc import Callable, Iterator
from contextlib import redirect_stdout
from pathlib import Path

import pytest

from amfast.programs.tool.__main__ import main
from tests.support.amtool import CannedNode, noted, prepare, run
from tests.support.partners import go_program
from tests.support.reference import OurAlertmanager, ReferenceAlertmanager

CONFIG = """\
route:
  receiver: default
  group_wait: 1h
  routes:
  - matchers: [team="db"]
    receiver: db
  - matchers: ['team=~"web|front"']
    receiver: web
receivers: [{name: default}, {name: db}, {name: web}]
inhibit_rules:
- source_matchers: [severity="page"]
  target_matchers: [severity="info"]
"""
LISTS = """\
alert
alert --output=extended
alert --silenced
alert --inhibited
alert --receiver=db -o extended
alert High
alert High 'instance!~"b.*"'
alert query 'severity=~"p.*"' --date.format=2006-01-02T15:04
silence
silence --output=extended
silence query -o json
silence query --quiet
silence query --created-by=me
silence query --within=2h
silence query --expired
silence query Low
cluster show
config
config show --output=json
config routes --config.file=am.yml
config routes test --config.file=am.yml team=db
config routes test --config.file=am.yml team=x --tree --verify.receivers=db
""".splitlines()


@pytest.fixture(
    scope="module", params=[OurAlertmanager, ReferenceAlertmanager], ids=["amfast", "Alertmanager"]
)
def url(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    server = request.param(tmp_path_factory.mktemp("server"), CONFIG)
    yield server.url
    server.close()


def by_amtool(*words: str) -> tuple[int, str]:
    done = subprocess.run(
        [go_program("amtool"), *words], stdout=subprocess.PIPE, check=False, text=True, timeout=60
    )
    return done.returncode, done.stdout


def by_our_tool(*words: str) -> tuple[int, str]:
    output = io.BytesIO()
    with redirect_stdout(io.TextIOWrapper(output, write_through=True)):
        return main(words), output.getvalue().decode()


def printed(tool: Callable[..., tuple[int, str]], url: str, *words: str, status: int = 0) -> str:
    exit_status, output = tool(f"--alertmanager.url={url}", "--no-version-check", *words)
    assert exit_status == status
    return output


def test_what_either_tool_did_both_print_alike(
    url: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "am.yml").write_text(CONFIG)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("HOME", "/nowhere")
    for variable in [name for name in os.environ if "proxy" in name.lower()]:
        monkeypatch.delenv(variable)
    both = by_amtool, by_our_tool
    for number, tool in enumerate(both):
        for words in (
            ("High", "instance=a", "team=db", "severity=page"),
            ("Low", "severity=info", "team=web"),
        ):
            printed(tool, url, "alert", "add", *words, f"by=t{number}", '--annotation=summary="Slow, it is"')
        kept = printed(
            tool, url, "silence", "add", "Low", f'by=~"t{number}|x"', "-a", "me", "-c", "why", "-d", "1h"
        )
        ended = printed(
            tool, url, "silence", "add", "a=b", "--author=you", "--comment=<&>", f"-d{number + 3}h"
        )
        printed(tool, url, "silence", "expire", ended.strip())
        updated = printed(both[1 - number], url, "silence", "update", "-c", "other", kept.strip())
        assert kept.strip() in updated
    for line in LISTS:
        words = tuple(re.sub("'", "", line).split())
        status = int("--verify" in line)
        theirs, ours = (printed(tool, url, *words, status=status) for tool in both)
        # 0.25 puts other blanks into its trees.
        assert ours == theirs.replace("\u00a0", " "), line


def test_what_is_noted_of_amtool_is_true(tmp_path: Path) -> None:
    known = subprocess.run(
        [go_program("amtool"), "silence", "query", "--help"], capture_output=True, text=True, check=False
    )
    if "--id=" not in known.stdout:
        pytest.skip("needs a newer amtool, which has silence query --id")
    prepare(tmp_path)
    with CannedNode() as node:
        wrong = [
            call.words for call, was in noted() if run(go_program("amtool"), call, node, tmp_path) != was
        ]
    assert wrong == []
