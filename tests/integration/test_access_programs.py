"""The tool and the load generator sign in, and say what the access rules do to a command."""

import asyncio
import io
import json
import os
import sys
from contextlib import redirect_stderr, redirect_stdout
from functools import partial
from pathlib import Path
from subprocess import PIPE, STDOUT
from unittest.mock import patch

import pytest

from amfast.programs.tool.__main__ import main
from tests.support.guarded_node import (
    ADA,
    BOB,
    NIGHTLY,
    SAM,
    TWO_TOKENS,
    GuardedNode,
    bearer,
    team,
)
from tests.support.running_node import NOBODY


@pytest.fixture
def node(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture) -> GuardedNode:
    return GuardedNode(tmp_path, monkeypatch, caplog)


async def run_tool(*words: str, token: str = "") -> tuple[int, str]:
    """Run the tool in a thread, beside the node's event loop."""
    output = io.TextIOWrapper(io.BytesIO(), write_through=True)
    with patch.dict(os.environ, AMFAST_TOKEN=token), redirect_stdout(output), redirect_stderr(output):
        status = await asyncio.to_thread(main, words)
    return status, output.buffer.getvalue().decode()


async def run_program(module: str, *words: str, token: str = "") -> tuple[int | None, str]:
    process = await asyncio.create_subprocess_exec(
        sys.executable,
        "-m",
        module,
        *words,
        env=os.environ | {"AMFAST_TOKEN": token},
        stdout=PIPE,
        stderr=STDOUT,
    )
    output, _ = await process.communicate()
    return process.returncode, output.decode()


def test_the_tool_takes_a_token_and_the_history_says_who_has_reloaded(node: GuardedNode) -> None:
    @node.with_rules(TWO_TOKENS, history_size=16 << 20)
    async def _() -> None:
        assert await node.status("POST /-/reload", [bearer("bot")]) == 200
        (node.folder / "amfast.yml").write_text("")
        assert await node.status("POST /-/reload", [bearer("prometheus")]) == 500
        tool = partial(run_tool, f"--alertmanager.url=http://127.0.0.1:{node.port}")
        assert "--token-file" in (await tool("silence"))[1]
        assert (await tool("silence", token=f"{'bot':x<20}"))[0] == 0
        _, history = await tool("history", f"--token-file={node.folder / 'bot'}", token="the file counts")
        assert "the same configuration, by bot" in history
        assert "to reload, by prometheus" in history
        status, error = await tool("silence", f"--token-file={'bot':x<20}")
        assert status == 1, error
        assert "botx" not in error
        assert "cannot read the file" in error


def test_the_load_generator_takes_a_token_and_keeps_it_out_of_its_report(node: GuardedNode) -> None:
    @node.with_rules(TWO_TOKENS)
    async def _() -> None:
        flags = f"--target=127.0.0.1:{node.port} --alerts=5 --rounds=1 --pollers=1 --report={node.folder}"
        status, output = await run_program(
            "amfast.programs.load", *flags.split(), f"--token-file={node.folder / 'bot'}"
        )
        assert status == 0, output
        assert "botx" not in output + (node.folder / "report.json").read_text()


def test_the_tool_warns_if_the_node_does_not_take_the_author_that_it_names(node: GuardedNode) -> None:
    @node.with_rules(TWO_TOKENS)
    async def _() -> None:
        tool = partial(
            run_tool,
            f"--alertmanager.url=127.0.0.1:{node.port}",
            token=f"{'bot':x<20}",
        )
        await node.silence(ADA, team("db"))
        (export := node.folder / "export.json").write_text(json.dumps(await node.silences()))
        await node.ask("POST", "/api/v2/alerts", [{"labels": {"alertname": "Down"}}], [bearer("bot")])
        for command in (
            f"silence import {export}",
            "ack Down -a ada",
            "silence add a=b -c x -a ada --end=2080-01-01T00:00:00Z",
        ):
            assert "Warning: bot becomes the author in place of ada" in (await tool(*command.split()))[1]
        assert "Warning" not in (await tool("ack", "Down"))[1]
        silence_id = json.loads((await node.silence(BOB, team("web"))).text)["silenceID"]
        _, output = await tool("silence", "update", silence_id, "--comment=longer", "-o", "json")
        assert "Warning" not in output
        assert '"createdBy":"bob"' in output


def test_the_tool_causes_no_refusal_with_a_token_that_may_only_send(node: GuardedNode) -> None:
    @node.with_rules({"tokens": {"bot": {"file": "bot"}}, "rules": [{"users": ["bot"], "may": ["send"]}]})
    async def _() -> None:
        url = f"--alertmanager.url=127.0.0.1:{node.port}"
        assert await run_program(
            "amfast.programs.tool", url, "alert", "add", "Down", token=f"{'bot':x<20}"
        ) == (0, "")
        assert "refused" not in node.warnings()


def test_check_config_warns_of_a_wrong_token_and_names_one_that_is_not_at_hand(node: GuardedNode) -> None:
    node.write(TWO_TOKENS)
    (config := node.folder / "checked.yml").write_text(NOBODY)
    check = (
        "check-config",
        "--strict",
        str(config),
        f"--config.extra={node.folder / 'amfast.yml'}",
    )

    @node.run
    async def _() -> None:
        (node.folder / "bot").unlink()
        status, output = await run_tool(*check)
        assert status == 0, output
        assert "A node does not start without them: bot" in output, output
        (node.folder / "bot").write_text("short")
        status, output = await run_tool(*check)
        assert status == 1, output
        assert "access.tokens.bot: its file must have" in output


def test_the_tool_says_what_the_rules_do_to_an_explanation_an_expiry_and_an_import(node: GuardedNode) -> None:
    scoped = {"users": ["bot"], "may": ["read", "silence"], "only": {"team": "db"}}

    @node.with_rules(
        TWO_TOKENS | {"rules": [scoped, {"groups": ["sre"], "may": ["send", "read", "silence"]}]}
    )
    async def _() -> None:
        tool = partial(
            run_tool,
            f"--alertmanager.url=127.0.0.1:{node.port}",
            token=f"{'bot':x<20}",
        )
        await node.ask("POST", "/api/v2/alerts", [], ["User-Agent: Prometheus/3"])
        assert "alerts from 127.0.0.1 were refused" in (await tool("explain", "Down"))[1]
        others, own = [
            json.loads((await node.silence(SAM, team(name), **NIGHTLY)).text)["silenceID"]
            for name in ("web", "db")
        ]
        assert f"stopped at {others}: bot may" in (await tool("silence", "update", "-c", "x", own, others))[1]
        (export := node.folder / "export.json").write_text(json.dumps(await node.silences()))
        assert "skipped windows" in (await tool("silence", "import", str(export)))[1]
        status, output = await tool("silence", "expire", others, own)
        assert status == 1, output
        assert f"{others}: bot may" in output
        assert [silence["id"] for silence in await node.silences()] == [others]
