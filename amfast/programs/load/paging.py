"""Finds out, by reading alone, whether made-up alerts could reach anybody but this tool.

A node's status hides the URL of a webhook, but shows its proxy. So the tool's own receiver names the tool as its proxy:
whatever the URL is, the notifications go there. Its name has a checksum of that proxy, which tells it from a proxy
that forwards.
"""

import asyncio
import json
import re
import time
import zlib
from collections.abc import Sequence
from http import HTTPStatus
from typing import Any, Final

import yaml

from amfast.model.errors import AmfastError
from amfast.programs.load.api import StatusError, ask
from amfast.programs.load.target import Target

MAY_PAGE_HELP: Final = "send even if the receivers of a node or of its peers may lead to people"
_SETTLE_S: Final = 90.0
_POLL_S: Final = 0.2
_PAST_THE_PROXY: Final = ("no_proxy", "proxy_from_environment")
_ADVICE: Final = (
    "Start the nodes with the file of `amfast-load outage --print-config`, "
    "or give --may-page if made-up alerts may reach their receivers"
)


def receiver_name(url: str) -> str:
    """The name of the receiver that leads to the tool at this URL."""
    return f"load-{zlib.crc32(_proxy_of(url).encode()):08x}"


def receiver_yaml(url: str) -> str:
    """That receiver, as an item of ``receivers``."""
    # For an https URL a node would ask the proxy for a tunnel. The connection to the proxy has the TLS instead.
    return f"""\
- name: {receiver_name(url)}
  webhook_configs:
  - url: {json.dumps(re.sub("^https:", "http:", url))}
    http_config:
      # A node's status hides the URL. By the proxy, amfast-load sees that it is the one who gets notified.
      proxy_url: {json.dumps(_proxy_of(url))}
"""


def _proxy_of(url: str) -> str:
    return re.sub(r"^(\w+://)(?:[^/?#]*@)?([^/?#]*).*", r"\1\2", url)


async def check_nobody_is_paged(
    targets: Sequence[Target], timeout_s: float, url: str | None = None, mail: Target | None = None
) -> None:
    """Raise AmfastError unless the targets and all their peers are known to notify only the tool.

    ``url`` is that of the tool's receiver in this run, if it has one. With ``mail``, it stands in for all kinds.
    """
    try:
        clusters = {target: await _checked_cluster(target, timeout_s, url, mail) for target in targets}
        names = {cluster["name"] for cluster in clusters.values() if cluster.get("name")}
        for target, cluster in clusters.items():
            if cluster["status"] != "disabled":
                await _check_peers(target, cluster.get("peers") or [], names, timeout_s)
    except AmfastError as error:
        raise AmfastError(f"{error}. {_ADVICE}") from None
    except LookupError, TypeError, AttributeError, yaml.YAMLError:
        shown = ", ".join(map(str, targets))
        raise AmfastError(f"cannot read the configuration in the status of {shown}. {_ADVICE}") from None


async def _checked_cluster(
    target: Target, timeout_s: float, url: str | None, mail: Target | None
) -> dict[str, Any]:
    """Check the receivers of a node, and return its view of the cluster once it has found its peers."""
    until_s = time.monotonic() + _SETTLE_S
    while True:
        status = await ask(target, "status", timeout_s)
        for name, receiver in _receivers(status["config"]):
            for key, integrations in receiver.items():
                if key.endswith("_configs") and not all(
                    _has_stand_in(integration, url, mail)
                    if mail and url
                    else key == "webhook_configs" and _leads_to_tool(name, integration, url)
                    for integration in integrations or ()
                ):
                    raise AmfastError(f"{target} may page people: its receiver {name!r} has {key}")
        cluster: dict[str, Any] = status["cluster"]
        if cluster["status"] != "settling":
            return cluster
        if time.monotonic() > until_s:
            raise AmfastError(f"{target} is still looking for its peers, which may page people")
        await asyncio.sleep(_POLL_S)


def _receivers(files: dict[str, str]) -> list[tuple[str, dict[str, Any]]]:
    """The receivers of both files. A fallback is one of them, so it needs no check of its own."""
    first = yaml.safe_load(files["original"])["receivers"]
    extra = (yaml.safe_load(files.get("extra", "")) or {}).get("receivers") or {}
    return [*((receiver["name"], receiver) for receiver in first), *extra.items()]


def _leads_to_tool(name: str, webhook: dict[str, Any], url: str | None) -> bool:
    client = webhook.get("http_config") or {}
    proxy = client.get("proxy_url")
    if not proxy or any(map(client.get, _PAST_THE_PROXY)):
        return False
    return name == receiver_name(proxy) and (url is None or _proxy_of(proxy) == _proxy_of(url))


def _has_stand_in(integration: dict[str, Any], url: str, mail: Target) -> bool:
    """The tool listens at these addresses itself, and forwards nothing."""
    if "smarthost" in integration:
        return bool(integration["smarthost"] == str(mail))
    client = integration.get("http_config") or {}
    return client.get("proxy_url") == _proxy_of(url) and not any(
        map(client.get, (*_PAST_THE_PROXY, "oauth2"))
    )


async def _check_peers(
    target: Target, peers: list[dict[str, str]], checked_names: set[str], timeout_s: float
) -> None:
    """Peers get the silences, and those of amfast the alerts too. An absent one gets them when it is back."""
    try:
        health = await ask(target, "cluster", timeout_s)
    except StatusError as error:
        if error.status != HTTPStatus.NOT_FOUND:
            raise
        health = {"members": [], "absent": [], "name": None}  # Alertmanager says nothing more of its peers.
    hashes = {
        member["name"]: member["report"]["configHash"] for member in health["members"] if member["report"]
    }
    alike = {name for name, config_hash in hashes.items() if config_hash == hashes.get(health["name"])}
    for peer in (*peers, *health["members"], *health["absent"]):
        if peer["name"] not in checked_names | alike:
            raise AmfastError(
                f"{target} has the peer {peer['address']}, whose receivers are unknown: "
                "name each member with --target"
            )
