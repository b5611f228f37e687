"""Nodes and proxies that a test of the page has to itself."""

from playwright.sync_api import Page

from tests.e2e.api import call
from tests.e2e.node import RestartableNode
from tests.support.programs import Programs
from tests.support.waiting import eventually

CONFIG = "route: {receiver: people, group_by: [case]}\nreceivers: [{name: people}]\n"


def silence(page: Page, case: str, comment: str) -> None:
    """Make a silence as somebody does who comes from a link."""
    page.goto(f"{page.url.partition('#')[0]}#/silences/new?filter=case%3D%22{case}%22&comment={comment}")
    page.get_by_label("Your name").fill("night watch")
    page.get_by_role("button", name="Silence", exact=True).click()
    page.wait_for_selector("#notices p")


def start(programs: Programs, *flags: str) -> RestartableNode:
    node = RestartableNode(programs, "node", "amfast", CONFIG, flags=["--cluster.listen-address=", *flags])
    node.start()
    return node


def await_answer(url: str, status: int = 200) -> None:
    eventually(lambda: call("GET", url)[0] == status, f"{url} answers {status}")


PROXY = """\
daemon off;
master_process off;  # or a worker would stay when its master is killed
pid {folder}/pid;
error_log stderr;
events {{}}
http {{
  access_log off;
  client_body_temp_path {folder}/body;
  proxy_temp_path {folder}/proxied;
  fastcgi_temp_path {folder}/fastcgi;
  uwsgi_temp_path {folder}/uwsgi;
  scgi_temp_path {folder}/scgi;
  server {{
    listen 127.0.0.1:{port};
    location /on/call/ {{ proxy_pass {node}; }}
  }}
}}
"""
