"""A company that follows docs/single-sign-on.md. Its files are those of the page, with other addresses and secrets."""

import json
import os
import shutil
import subprocess
import sys
import uuid
from pathlib import Path

import pytest
import yaml

from tests.e2e.api import call
from tests.e2e.balancer import start_nginx
from tests.e2e.prometheus import Target, start_prometheus
from tests.support.certificates import Authority, tls_file
from tests.support.manual import ROOT, blocks
from tests.support.ports import free_port
from tests.support.waiting import eventually

from .installation import PATIENT, SINK, Installation

_GROUPS = {
    "ada": ["staff", "db"],
    "bo": ["web"],
    # The session of somebody with so many groups needs more than one cookie.
    "cy": [*(str(uuid.uuid5(uuid.NAMESPACE_OID, str(number))) for number in range(100)), "sre"],
    "dee": [],
}
_CONFIG = f"""
templates: [../links.tmpl]
route: {{receiver: people, group_by: [case], group_wait: 0s}}
receivers:
- name: people
  webhook_configs:
  - url: {SINK}
    payload:
      groupLabels: {{case: '{{{{ .GroupLabels.case }}}}'}}
      link: '{{{{ template "link.acknowledge" . }}}}'
"""
_RULES = """
groups:
- name: db
  rules: [{alert: DemoDown, expr: demo_up == 0, labels: {team: db}}]
"""


def _shown(name: str) -> str:
    """The first block of the page that has this file name or language."""
    shown_blocks = blocks(ROOT / "docs" / "single-sign-on.md")
    return next(block.text for block in shown_blocks if name in (block.file_name, block.language))


class Company:
    """Three nodes behind the proxies at ``url``, and a Prometheus that alerts the team db about ``target``."""

    def __init__(self, folder: Path) -> None:
        program = shutil.which(os.environ.get("AMFAST_OAUTH2_PROXY", "oauth2-proxy"))
        self._oauth2_proxy = program or pytest.skip("needs oauth2-proxy (on conda-forge)")
        self._folder = folder
        address = f"127.0.0.1:{free_port()}"
        self.url = f"https://{address}"
        self._provider_port = free_port()
        self._provider_url = f"http://127.0.0.1:{self._provider_port}"
        authority = Authority(folder)
        gossip_tls = tls_file(folder, "tls", trusted=authority.file, pair=authority.sign("gossip"))
        flags = [
            f"--config.extra={folder}/amfast.yml",
            f"--web.external-url={self.url}",
            f"--cluster.tls-config={gossip_tls}",
        ]
        self.nodes = Installation(folder, _CONFIG, flags=[*PATIENT, *flags])
        self.target = Target()
        self._replacements = {
            "https://alerts.example.org": self.url,
            "https://id.example.org": self._provider_url,
            "listen 443": f"listen {address}",
            "127.0.0.1:4180": f"127.0.0.1:{free_port()}",
            "COOKIE_SECRET": "0123456789abcdef" * 2,
            **{file.name: str(file) for file in authority.sign("alerts")},
            **{f"am-{number}:9093": node.address for number, node in enumerate(self.nodes, 1)},
        }

    def follow_the_manual(self) -> None:
        self._start_provider()
        self._prepare_nodes()
        self._start_prometheus()
        self._start_proxies()
        self.target.break_down("before the rules")
        self.nodes.sink.wait_for("before the rules")
        self._add_rules()

    def token(self, name: str) -> str:
        return (self._folder / f"{name}-token").read_text().strip()

    def close(self) -> None:
        self.nodes.close()
        self.target.close()

    def _adapted(self, name: str) -> str:
        text = _shown(name)
        for placeholder, value in self._replacements.items():
            text = text.replace(placeholder, value)
        return text

    def _start_provider(self) -> None:
        command = [sys.executable, "-m", "oidc_provider_mock", f"--port={self._provider_port}"]
        for name, groups in _GROUPS.items():
            claims = {"sub": name, "email": f"{name}@example.org", "email_verified": True, "groups": groups}
            command.append(f"--user-claims={json.dumps(claims)}")
        self.nodes.programs.start("provider", [*command, "--require-registration=true"])

    def _prepare_nodes(self) -> None:
        subprocess.run(["sh", "-ec", _shown("sh")], cwd=self._folder, check=True)
        shutil.copy(ROOT / "examples" / "templates" / "links.tmpl", self._folder)
        self.nodes.start()

    def _start_prometheus(self) -> None:
        folder = self._folder / "prometheus"
        folder.mkdir()
        shutil.copy(self._folder / "prometheus-token", folder)
        (folder / "db.yml").write_text(_RULES)
        settings = yaml.safe_load(self._adapted("prometheus.yml")) | {"rule_files": ["db.yml"]}
        addresses = [node.address for node in self.nodes]
        start_prometheus(self.nodes.programs, self.target, addresses, settings=settings)

    def _start_proxies(self) -> None:
        registration = {"redirect_uris": [f"{self.url}/oauth2/callback"]}
        _, answer = eventually(
            lambda: call("POST", f"{self._provider_url}/oauth2/clients", registration), "the provider answers"
        )
        client = json.loads(answer)
        self._replacements |= {
            "CLIENT_ID": client["client_id"],
            "CLIENT_SECRET": client["client_secret"],
            "NGINX_TOKEN": self.token("nginx"),
        }
        settings = self._folder / "oauth2-proxy.cfg"
        settings.write_text(self._adapted("toml"))
        self.nodes.programs.start("oauth2-proxy", [self._oauth2_proxy, f"--config={settings}"])
        start_nginx(self.nodes.programs, self._folder / "nginx", self._adapted("nginx"))
        eventually(lambda: call("GET", self.url)[0] == 401, "the proxies ask for a sign-in")

    def _add_rules(self) -> None:
        (self._folder / "amfast.yml").write_text(_shown("amfast.yml"))
        for node in self.nodes:
            assert node.api.reload() == (200, "")
