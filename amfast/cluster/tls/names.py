"""Checks a peer's certificate against several names, where OpenSSL takes only one.

Members are dialled at the IP addresses that they advertise, but their certificates often have host names only.
"""

from collections.abc import Collection, Iterable

from amfast.cluster.address import parse_ip, shortest, split_host_port


def host_names(peers: Iterable[str]) -> frozenset[str]:
    """Return the host names among the values of ``--cluster.peer``. Raises AmfastError."""
    hosts = (split_host_port(peer, "--cluster.peer")[0] for peer in peers)
    return frozenset(host.lower().removesuffix(".") for host in hosts if host and parse_ip(host) is None)


def is_valid_for(alternative_names: Iterable[tuple[str, str]], ip: bytes, hosts: Collection[str]) -> bool:
    """Return whether a certificate with these subject alternative names is for ``ip`` or one of ``hosts``."""
    for kind, value in alternative_names:
        if kind == "IP Address" and parse_ip(value.strip()) == shortest(ip):
            return True
        if kind == "DNS" and any(_matches(value.lower(), host) for host in hosts):
            return True
    return False


def _matches(pattern: str, host: str) -> bool:
    """A wildcard stands for exactly the first label, and needs two further labels, as in OpenSSL."""
    domain = host.partition(".")[2]
    return pattern == host or ("." in domain and pattern == f"*.{domain}")
