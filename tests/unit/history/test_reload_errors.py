"""The history has the error of a reload, and no secret in it."""

from pathlib import Path

import pytest

from tests.support.histories import NodeWithHistory, run_node


def test_the_error_names_the_place_and_does_not_quote_it(tmp_path: Path) -> None:
    async def main(node: NodeWithHistory) -> None:
        (tmp_path / "am.yml").write_text("route: !!hunter2")
        node.app.reload_soon()
        await node.clock.sleep(10)
        (entry,) = await node.entries("event=reloaded")
        assert "am.yml:1:8: this tag is not supported" in entry["error"]
        assert "hunter2" not in entry["error"]

    run_node(main, tmp_path)


def test_of_an_unexpected_failure_only_the_type_is_recorded(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def main(node: NodeWithHistory) -> None:
        monkeypatch.setattr("amfast.config.load.read_config_bytes", lambda *_, **__: int("hunter2"))
        node.app.reload_soon()
        await node.clock.sleep(10)
        (entry,) = await node.entries("event=reloaded")
        assert entry["error"] == "unexpectedly, ValueError; see the log"

    run_node(main, tmp_path)
