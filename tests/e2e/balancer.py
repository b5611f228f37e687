"""A real nginx in front of several nodes."""

from typing import TYPE_CHECKING

from tests.support.ports import free_port
from tests.support.programs import Programs, real_program
from tests.support.waiting import eventually

from .api import Api

if TYPE_CHECKING:
    from collections.abc import Sequence
    from pathlib import Path

    from .node import RestartableNode

_SETTINGS = """\
daemon off;
master_process off;
pid {folder}/pid;
error_log stderr;
events {{}}
http {{
  access_log off;
  client_body_temp_path {folder}; proxy_temp_path {folder}; fastcgi_temp_path {folder};
  uwsgi_temp_path {folder}; scgi_temp_path {folder};
{site}}}
"""
_BALANCING = """\
  upstream nodes {{ {servers} }}
  server {{
    listen {address};
    location / {{
      proxy_pass http://nodes;
      proxy_read_timeout 2s;
      proxy_next_upstream error timeout non_idempotent;
    }}
  }}
"""


def start_nginx(programs: Programs, folder: Path, site: str) -> None:
    """Start an nginx that has `site` in its block `http`, and all its files in `folder`."""
    nginx = real_program("nginx", "nginx-light")
    folder.mkdir(exist_ok=True)
    settings = folder / "nginx.conf"
    settings.write_text(_SETTINGS.format(folder=folder, site=site))
    programs.start(folder.name, [nginx, "-c", str(settings)], folder)


class Balancer:
    """Passes each request to one node, and to another if that one does not answer.

    The nodes take turns, unless it `is_sticky`. Then the first node gets all requests while it answers, as it does
    over a kept connection to a Kubernetes Service.
    """

    def __init__(
        self, programs: Programs, nodes: Sequence[RestartableNode], *, is_sticky: bool = False
    ) -> None:
        port = free_port()
        self.address = f"127.0.0.1:{port}"
        self.api = Api(f"http://{self.address}")
        servers = " ".join(
            f"server {node.address} max_fails=0{' backup' if is_sticky and number else ''};"
            for number, node in enumerate(nodes)
        )
        site = _BALANCING.format(servers=servers, address=self.address)
        start_nginx(programs, programs.folder / f"nginx-{port}", site)
        eventually(self.api.is_healthy, "nginx passes requests on")
