"""Chooses the proxy of a request from ``http_config`` or from the environment.

The rules are those of Go's ``golang.org/x/net/http/httpproxy``: wherever ``no_proxy`` applies, loopback addresses
bypass the proxy too.
"""

import ipaddress
import re
from collections.abc import Mapping
from functools import lru_cache
from typing import Final
from urllib.parse import urlsplit

from amfast.client.errors import HttpError
from amfast.client.tunnels import SOCKS
from amfast.config.http import HttpConfig
from amfast.config.url import proxy_problem
from amfast.runtime.host_names import ascii_host

_PORTS: Final = {"http": "80", "https": "443"}
_REMEMBERED: Final = 100
_WITH_HOST = re.compile(r"([A-Za-z][A-Za-z0-9+\-.]*)://[^/?#]")
_CIDR = re.compile(r"[0-9a-f.:]+/[0-9]{1,3}", re.ASCII)
_HOST_PORT = re.compile(r"(?:\[([^\[\]]*)\]|([^:\[\]]*)):([^:\[\]]*)")

type Address = "ipaddress.IPv4Address | ipaddress.IPv6Address"


def proxy_for(config: HttpConfig, url: str, environment: Mapping[str, str]) -> str | None:
    """Return the URL of the proxy for a request, or None. Its scheme is ``http``, ``https`` or in :data:`SOCKS`.

    Raises HttpError if the proxy's URL is malformed or the environment cannot be trusted.
    """
    if config.proxy_from_environment:
        scheme = urlsplit(url).scheme.lower()
        proxy = _variable(environment, f"{scheme}_proxy")
        no_proxy = _variable(environment, "no_proxy")
        if proxy and scheme == "http" and environment.get("REQUEST_METHOD"):
            # A CGI program gets the header Proxy of whoever calls it as HTTP_PROXY.
            raise HttpError(
                "HTTP_PROXY is not used where REQUEST_METHOD is set, as in CGI", retry=False, suspect="proxy"
            )
        if not proxy or is_direct(url, no_proxy):
            return None
        return _usable(proxy)
    proxy = "" if config.proxy_url is None else config.proxy_url.reveal()
    if not proxy or (config.no_proxy and is_direct(url, config.no_proxy)):
        return None
    return _usable(proxy)


def _variable(environment: Mapping[str, str], name: str) -> str:
    return environment.get(name.upper()) or environment.get(name, "")


@lru_cache(_REMEMBERED)
def _usable(proxy: str) -> str:
    """Complete the URL of a proxy, which may be given as a bare host. Raises HttpError."""
    match = _WITH_HOST.match(proxy)
    if match is None:
        proxy = f"http://{proxy}"
    elif match[1].lower() not in (*_PORTS, *SOCKS):  # Go takes any other scheme for HTTP too.
        proxy = f"http{proxy[match.end(1) :]}"
    if proxy_problem(proxy) is not None or not _WITH_HOST.match(proxy):
        raise HttpError("the URL of the proxy is malformed", retry=False, suspect="proxy")
    return proxy


def is_direct(url: str, no_proxy: str) -> bool:
    """Return whether a URL bypasses the proxy, because it is on this machine or ``no_proxy`` names it."""
    target = urlsplit(url)
    host = ascii_host((target.hostname or "").strip().lower())
    address = _address(host)
    if host == "localhost" or (address is not None and address.is_loopback):
        return True
    port = _PORTS.get(target.scheme.lower(), "") if target.port is None else str(target.port)
    return any(_entry_matches(entry.strip().lower(), host, address, port) for entry in no_proxy.split(","))


def _address(text: str) -> Address | None:
    try:
        address = ipaddress.ip_address(text)
    except ValueError:
        return None
    if isinstance(address, ipaddress.IPv6Address) and address.ipv4_mapped:
        return address.ipv4_mapped
    return address


def _entry_matches(entry: str, host: str, address: Address | None, port: str) -> bool:
    """Return whether an entry of ``no_proxy`` (``*``, a network, an address or a domain) matches host and port."""
    if entry in ("", "*"):
        return entry == "*"
    if _CIDR.fullmatch(entry) and (network := _network(entry)) is not None:
        return address is not None and address in network
    entry_port = ""
    if match := _HOST_PORT.fullmatch(entry):
        entry = match[1] or match[2] or ""
        entry_port = match[3]
    if not entry or (entry_port and entry_port != port):
        return False
    entry_address = _address(entry)
    if entry_address is not None or address is not None:
        return entry_address == address
    if entry.startswith("*."):
        entry = entry.removeprefix("*")
    domain = ascii_host(entry)
    if domain.startswith("."):
        return host.endswith(domain)
    return f".{host}".endswith(f".{domain}")


def _network(text: str) -> ipaddress.IPv4Network | ipaddress.IPv6Network | None:
    try:
        return ipaddress.ip_network(text, strict=False)
    except ValueError:
        return None
