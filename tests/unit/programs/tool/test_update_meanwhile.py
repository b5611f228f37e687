"""A colleague acts between the two requests of ``silence update``, at a whole node."""

from typing import Any

import pytest

from amfast.programs.tool.__main__ import main
from amfast.programs.tool.api import Api
from tests.support.nodes import Nodes
from tests.support.tool_on_nodes import AT_NODE, connect_tool


def test_an_update_does_not_revive_a_silence_that_was_expired_after_it_was_read(
    capsysbinary: pytest.CaptureFixture[bytes], monkeypatch: pytest.MonkeyPatch
) -> None:
    post = Api.post

    def post_too_late(api: Api, *arguments: Any) -> Any:
        nodes.expire(silence_id)
        return post(api, *arguments)

    with connect_tool(Nodes("{route: {receiver: a}, receivers: [{name: a}]}"), monkeypatch) as nodes:
        silence_id = nodes.silence("job=db", for_s=3600)
        nodes.pass_s(1)
        monkeypatch.setattr(Api, "post", post_too_late)
        words = ["--no-version-check", "silence", "update", silence_id, "--comment=corrected"]
        assert main([AT_NODE, *words]) == 1
        assert f"the silence {silence_id} ended at" in capsysbinary.readouterr().err.decode()
        assert [one["status"]["state"] for one in nodes.get("silences")] == ["expired"]
