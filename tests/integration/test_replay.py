"""``amfast-tool replay`` against a real node, which then really reloads."""

from __future__ import annotations

from contextlib import closing
from pathlib import Path

import pytest

from amfast.tool.__main__ import main
from tests.support.reference import OurAlertmanager
from tests.support.sink import PostSink
from tests.support.waiting import wait_until

CONFIG = """
route: {receiver: team, group_wait: 0s, routes: []}
receivers: [{name: team, webhook_configs: [{url: 'URL'}]}]
"""


def test_a_replay_foresees_the_page_of_a_reload_and_admits_what_the_node_hides(
    tmp_path: Path, capsysbinary: pytest.CaptureFixture[bytes]
) -> None:
    def replay(text: str, *flags: str) -> tuple[int, str]:
        (tmp_path / "new.yml").write_text(text)
        status = main(
            ["replay", f"--alertmanager.url={node.url}", f"--config.file={tmp_path / 'new.yml'}", *flags]
        )
        return status, capsysbinary.readouterr().out.decode()

    with (
        closing(PostSink()) as sink,
        closing(OurAlertmanager(tmp_path, CONFIG.replace("URL", sink.url))) as node,
    ):
        config = CONFIG.replace("URL", sink.url)
        node.post_alerts([{"labels": {"alertname": "Disk"}}])
        sink.wait_for(1)
        wait_until(lambda: replay(config)[1].endswith("\nNothing changes for team/webhook[0].\n"))

        status, out = replay(config.replace("/hook", "/other"))
        assert (status, "Nothing changes" in out, "whether url changes for team/" in out) == (2, False, True)

        harmless = config.replace("routes: []", "routes: [{matchers: [alertname=Other]}]")
        status, out = replay(harmless.replace("/hook", "/other"))
        assert (status, "Nothing changes" in out, "Not known: " in out) == (2, False, True)
        (tmp_path / "amfast.yml").write_text("silences: {max_duration: 30d}")
        assert replay(config, f"--config.extra={tmp_path / 'amfast.yml'}")[0] == 0, "the secrets are the same"

        routed = config.replace("routes: []", "routes: [{matchers: [alertname=Disk]}]")
        status, out = replay(routed)
        assert (status, "the reload itself would send 1 notification, at once" in out) == (2, True)
        node.reload(routed)
        sink.wait_for(2)
