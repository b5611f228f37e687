"""The installation of ``make cluster ARGS=--demo``, behind an nginx that gives each request to the next node."""

from pathlib import Path

from examples.cluster import demo, sink
from tests.e2e.api import Api
from tests.e2e.balancer import start_nginx
from tests.support.ports import free_port
from tests.support.waiting import eventually

from .installation import Installation

_SITE = """\
  upstream nodes {{ {servers} }}
  server {{
    listen {address};
    location / {{ proxy_pass http://nodes; add_header X-Upstream $upstream_addr; }}
  }}
"""


class FiveTeams(Installation):
    """Its ``url`` is that of nginx, whose header ``X-Upstream`` names the node that has answered."""

    def __init__(self, folder: Path) -> None:
        self._services = sink.start(0, {}, lambda _: None)
        super().__init__(folder, demo.config(self._services.server_port), demo.EXTRA_FILE.read_text())
        self._address = f"127.0.0.1:{free_port()}"
        self.url = f"http://{self._address}"

    def start(self) -> None:
        super().start()
        servers = " ".join(f"server {node.address};" for node in self)
        site = _SITE.format(servers=servers, address=self._address)
        start_nginx(self.programs, self.programs.folder / "nginx", site)
        eventually(Api(self.url).is_healthy, "nginx passes requests on")

    def begin_night(self) -> None:
        demo.begin(self.api.base_url)

    def close(self) -> None:
        super().close()
        self._services.shutdown()
        self._services.server_close()
