"""An Alertmanager to compare with, and the node of this tree, with the same flags and the same calls."""

import json
import os
import urllib.request
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from tests.support.node_process import NodeProcess
from tests.support.partners import go_program, versions_of
from tests.support.programs import AMFAST
from tests.support.waiting import PATIENCE_S

PROTOBUF = "application/vnd.google.protobuf;proto=io.prometheus.client.MetricFamily;encoding=delimited"
_OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))
_ROOT = Path(__file__).parents[2]


class ReferenceAlertmanager(NodeProcess):
    """The Alertmanager that AMFAST_ALERTMANAGER names, or else the installed one. It is ready once it is made."""

    def command(self) -> list[str]:
        """How the program is called."""
        return [go_program()]

    def __init__(
        self,
        folder: Path,
        config: str,
        environment: Mapping[str, str] | None = None,
        more: Sequence[str] = (),
    ) -> None:
        flags = ["--web.external-url=http://am.example/base", "--web.route-prefix=/", *more]
        super().__init__(folder, *flags, config=config, command=self.command(), cwd=_ROOT, env=environment)
        self.wait_ready()

    @property
    def version(self) -> tuple[int, ...]:
        return versions_of(self.command()[0])[0]

    @property
    def is_old(self) -> bool:
        """Whether the program is Debian 12's."""
        return self.version == (0, 25)

    @property
    def go_version(self) -> tuple[int, ...]:
        return versions_of(self.command()[0])[1]

    def _request(
        self, path: str, body: bytes | None = None, method: str | None = None, accept: str = "*/*"
    ) -> bytes:
        request = urllib.request.Request(
            self.url + path,
            data=body,
            headers={"Content-Type": "application/json", "Accept": accept},
            method=method,
        )
        with _OPENER.open(request, timeout=PATIENCE_S) as response:
            return bytes(response.read())

    def reload(self, config: str) -> None:
        """Replace the configuration; raises urllib.error.HTTPError when it is refused."""
        self.config_file.write_text(config)
        self._request("/-/reload", method="POST")

    def original(self) -> str:
        """The configuration as the status API shows it."""
        return str(json.loads(self._request("/api/v2/status"))["config"]["original"])

    def peers(self) -> list[str]:
        """The addresses of all members of its cluster."""
        return [peer["address"] for peer in json.loads(self._request("/api/v2/status"))["cluster"]["peers"]]

    def config_hash(self) -> int:
        """``alertmanager_config_hash``."""
        return int(self.metric("alertmanager_config_hash"))

    def post_alerts(self, alerts: list[dict[str, Any]]) -> None:
        self._request("/api/v2/alerts", json.dumps(alerts).encode())

    def post_silence(self, silence: dict[str, Any]) -> str:
        """Returns the id that it has now."""
        answer = json.loads(self._request("/api/v2/silences", json.dumps(silence).encode()))
        return str(answer["silenceID"])

    def silence(self, silence_id: str) -> dict[str, Any]:
        return dict(json.loads(self._request(f"/api/v2/silence/{silence_id}")))

    def expire_silence(self, silence_id: str) -> None:
        self._request(f"/api/v2/silence/{silence_id}", method="DELETE")

    def groups(self) -> list[dict[str, Any]]:
        """What ``GET /api/v2/alerts/groups`` lists."""
        return list(json.loads(self._request("/api/v2/alerts/groups")))

    def alerts(self) -> list[dict[str, Any]]:
        """What ``GET /api/v2/alerts`` lists."""
        return list(json.loads(self._request("/api/v2/alerts")))

    def metric(self, line: str) -> float:
        """The value of one series; ``line`` is its name with its labels."""
        for one in self._request("/metrics").decode().splitlines():
            if one.startswith(f"{line} "):
                return float(one.rpartition(" ")[2])
        raise AssertionError(f"no {line}")

    def scrape(self) -> bytes:
        """The metrics in protobuf."""
        return self._request("/metrics", accept=PROTOBUF)


class StableAlertmanager(ReferenceAlertmanager):
    """Debian 12's Alertmanager, 0.25, whichever other one is named."""

    def command(self) -> list[str]:
        return [go_program(is_stable=True)]


PARTNERS = [StableAlertmanager, *([ReferenceAlertmanager] if "AMFAST_ALERTMANAGER" in os.environ else [])]
"""For a test that runs beside each Alertmanager."""


class OurAlertmanager(ReferenceAlertmanager):
    """The node from this tree, run with the same flags."""

    def command(self) -> list[str]:
        return list(AMFAST)
