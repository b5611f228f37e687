"""A colleague acts between the two requests of ``silence update``, at a real node."""

from pathlib import Path
from typing import Any

import pytest

from amfast.programs.tool.__main__ import main
from amfast.programs.tool.api import Api
from tests.e2e.api import matcher, silence
from tests.e2e.node import RestartableNode
from tests.support.programs import Programs


def test_an_update_does_not_revive_a_silence_that_was_expired_after_it_was_read(
    tmp_path: Path, capsysbinary: pytest.CaptureFixture[bytes], monkeypatch: pytest.MonkeyPatch
) -> None:
    programs = Programs(tmp_path)
    node = RestartableNode(programs, "a", "amfast", "{route: {receiver: a}, receivers: [{name: a}]}")
    post = Api.post

    def post_too_late(api: Api, *arguments: Any) -> Any:
        node.api.expire_silence(silence_id)
        return post(api, *arguments)

    try:
        node.start([])
        node.wait_ready(1)
        silence_id = node.api.add_silence(silence(matcher("job", "db")))
        monkeypatch.setattr(Api, "post", post_too_late)
        words = ["--no-version-check", "silence", "update", silence_id, "--comment=corrected"]
        assert main([f"--alertmanager.url={node.api.base_url}", *words]) == 1
        assert f"the silence {silence_id} ended at" in capsysbinary.readouterr().err.decode()
        assert [one["status"]["state"] for one in node.api.silences().values()] == ["expired"]
    finally:
        programs.stop()
