"""Errors of reloads that earlier versions have recorded may quote a secret, and are not served."""

from __future__ import annotations

from pathlib import Path

import pytest

from amfast.events import NodeChanged
from amfast.history import lookups
from amfast.history.query import HistoryQuery
from tests.support.histories import NodeWithHistory, run_node

OLD_MEMBERS = {"changed": False, "error": "am.yml:2:23: the tag !hunter2 is not supported"}


def test_neither_the_api_nor_a_peer_gets_an_error_that_an_earlier_version_stored(tmp_path: Path) -> None:
    async def main(node: NodeWithHistory) -> None:
        history = node.app._history
        history.keep(NodeChanged("reloaded", OLD_MEMBERS))
        await node.clock.sleep(10)
        (tmp_path / "am.yml").write_text("route: !hunter2")
        node.app.reload_soon()
        await node.clock.sleep(10)
        new_entry, old_entry = await node.entries("event=reloaded")
        assert old_entry["error"].startswith("the reason is not shown")
        assert "am.yml:1:8: this tag is not supported" in new_entry["error"]
        assert new_entry.keys() == old_entry.keys()
        reply = await history.serve(
            lookups.request_for(lookups.Select(HistoryQuery(), "a", is_compared=True))
        )
        assert b"the reason is not shown" in reply
        assert b"hunter2" not in reply

    run_node(main, tmp_path)


def test_of_an_unexpected_failure_only_the_type_is_recorded(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def main(node: NodeWithHistory) -> None:
        monkeypatch.setattr("amfast.config.load.read_file", lambda _: int("hunter2"))
        node.app.reload_soon()
        await node.clock.sleep(10)
        (entry,) = await node.entries("event=reloaded")
        assert entry["error"] == "unexpectedly, ValueError; see the log"

    run_node(main, tmp_path)
