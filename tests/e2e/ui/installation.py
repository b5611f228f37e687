"""Real nodes for the tests of the page, which act at one node and look at another if there are several."""

from collections.abc import Sequence
from pathlib import Path
from typing import Any

from tests.e2e.cluster import ProcessCluster
from tests.e2e.settings import config_text
from tests.support.programs import Programs
from tests.support.sink import Sink
from tests.support.waiting import eventually

SINK = "http://sink/"
"""In a configuration, this stands for the address of the receiver."""
PATIENT = ("--cluster.probe-interval=10s", "--cluster.probe-timeout=5s")
"""With these flags no node is taken for lost because browsers keep the machine busy."""


class Installation(ProcessCluster):
    """The nodes am-0, am-1, … and their receiver. Changes go to am-0, and return once all nodes have them."""

    def __init__(
        self,
        folder: Path,
        config: str = config_text(SINK),
        extra: str = "",
        flags: Sequence[str] = PATIENT,
        members: int = 3,
    ) -> None:
        self.programs, self.sink = Programs(folder), Sink()
        super().__init__(self.programs, ["amfast"] * members, config.replace(SINK, self.sink.url()))
        if extra:
            (folder / "amfast.yml").write_text(extra)
            flags = [*flags, f"--config.extra={folder}/amfast.yml"]
        for number, node in enumerate(self):
            node.flags = [f"--cluster.peer-name=am-{number}", "--web.page-title=Production", *flags]
        self.api = self[0].api
        self.url = self[min(1, members - 1)].api.base_url
        """The browser looks at this node, which in a cluster knows of alerts only through its peers."""

    def start(self) -> None:
        super().start()
        self._wait_sharing()

    def reload(self, config: str) -> None:
        for node in self:
            node.config_file.write_text(config.replace(SINK, self.sink.url()))
            assert node.api.reload()[0] == 200
        self._wait_sharing()

    def _wait_sharing(self) -> None:
        none = [""] * (len(self) - 1)
        eventually(lambda: all(one.api.not_sharing_because() == none for one in self), "all nodes share")

    def post_alerts(self, alerts: Sequence[dict[str, Any]]) -> None:
        self.api.post_alerts(*alerts)
        eventually(
            lambda: len({frozenset(one["fingerprint"] for one in node.api.alerts()) for node in self}) == 1,
            "all nodes have the same alerts",
        )

    def post_silence(self, silence: dict[str, Any]) -> str:
        its_id = self.api.add_silence(silence)
        self._wait_silence(its_id)
        return its_id

    def expire_silence(self, its_id: str) -> None:
        self.api.expire_silence(its_id)
        self._wait_silence(its_id)

    def _wait_silence(self, its_id: str) -> None:
        eventually(lambda: len({one.api.silence_state(its_id) for one in self}) == 1, "all have the silence")

    def close(self) -> None:
        self.programs.stop()
        self.sink.close()
