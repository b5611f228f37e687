"""Says who the client of a request is, and what the rules of ``access`` grant it.

The client signs in by a token or a password, or else by its certificate. If it is the proxy, the user is the person
whom its headers name. The grants are the sum of all rules that hold for that user.

Say that nginx connects from 10.0.0.5 with ``X-Forwarded-User: ada`` and ``X-Forwarded-Groups: db,web``. If the rule for
each group allows silences ``only`` for its team, ada gets the scopes ``{team="db"}`` and ``{team="web"}``. The same
headers from 10.0.0.6 name nobody.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property, lru_cache
from hashlib import sha256
from ipaddress import IPv6Address, ip_address, ip_network
from typing import Final

from amfast.config.access import Access, AccessProxy, AccessRule
from amfast.model.labels import Labels
from amfast.model.permission import Grants, Permission
from amfast.web.message import WebRequest

_FORWARDING_HEADERS: Final = b"forwarded", b"x-forwarded-for", b"x-real-ip"


def token_digest(token: str) -> bytes:
    """Tokens are looked up by their digests, so that the time of a comparison reveals nothing."""
    return sha256(token.encode()).digest()


@dataclass(frozen=True)
class AccessPolicy:
    """The rules, with the tokens as they were last read."""

    access: Access
    users_by_token: Mapping[bytes, str]

    def grants_of(self, request: WebRequest, password_user: str | None) -> Grants:
        """Return what a request may do. ``password_user`` is the user whose password it has, if any."""
        user = password_user or self.token_user(request)
        if user is None and request.client.is_verified:
            user = request.client.certified_name
        address = request.client.address
        proxy = self.access.proxy
        groups: frozenset[str] = frozenset()
        name_in_rules = user
        sign_out_url = ""
        names = [] if proxy is None else _values(request, proxy.user_header)
        # A proxy that is not recognised, as while its token changes, still passes on the requests of others.
        is_forwarded = bool(names) or any(map(request.header, _FORWARDING_HEADERS))
        if proxy is not None and names and _is_proxy(proxy, user, address):
            user, groups = _person(names, _values(request, proxy.groups_header), proxy.groups_separator)
            # At some providers people choose their own names, which could be that of a program.
            is_name_of_program = user in proxy.users or self.has_token(user)
            name_in_rules = None if is_name_of_program else user
            sign_out_url = proxy.sign_out_url
        # What a rule grants to the loopback must not go to everybody behind a proxy on the same host.
        own_address = "" if is_forwarded else address
        rules = [rule for rule in self.access.rules if _holds(rule, name_in_rules, groups, own_address)]
        permissions = frozenset(Permission(word) for rule in rules for word in rule.may)
        scopes = dict.fromkeys(tuple(sorted(rule.only)) for rule in rules if Permission.SILENCE in rule.may)
        return Grants(
            user, permissions, tuple(map(dict, scopes)), self._scopes_of_all, groups - {""}, sign_out_url
        )

    @cached_property
    def _scopes_of_all(self) -> tuple[Labels, ...]:
        return tuple(dict(rule.only) for rule in self.access.rules if rule.only)

    def fault_of_proxy(self, request: WebRequest) -> str:
        """Say why a refused request that seems to come through the proxy has no person; otherwise nothing."""
        if (proxy := self.access.proxy) is None:
            return ""
        if any(names := _values(request, proxy.user_header)):
            if names == [request.user]:
                return ""
            return "a proxy counts only if it fits access.proxy (from, as) and sends each header once"
        # The address alone may also be that of a program on the host of the proxy.
        is_passed_on = request.user is None and any(map(request.header, _FORWARDING_HEADERS))
        if (proxy.users or is_passed_on) and _is_proxy(proxy, request.user, request.client.address):
            return f"the proxy names nobody in {proxy.user_header} (access.proxy.user_header)"
        return ""

    def has_token(self, user: str | None) -> bool:
        return user in self.users_by_token.values()

    def token_user(self, request: WebRequest) -> str | None:
        scheme, _, token = (request.header(b"authorization") or "").partition(" ")
        if scheme.lower() != "bearer":
            return None
        return self.users_by_token.get(token_digest(token.strip()))


def _is_proxy(proxy: AccessProxy, user: str | None, address: str) -> bool:
    if proxy.networks and not _is_within(address, proxy.networks):
        return False
    return not proxy.users or user in proxy.users


def _values(request: WebRequest, header: str) -> list[str]:
    """The values of a header. Proxies write the names of people and groups in UTF-8."""
    header_name = header.lower().encode()
    return [value.decode(errors="replace").strip() for name, value in request.headers if name == header_name]


def _person(
    names: Sequence[str], group_lists: Sequence[str], separator: str
) -> tuple[str | None, frozenset[str]]:
    """The user and the groups in a proxy's headers. If one comes twice, the client may have written it."""
    if len(names) > 1 or len(group_lists) > 1 or not names[0]:
        return None, frozenset()
    return names[0], frozenset(group.strip() for groups in group_lists for group in groups.split(separator))


def _holds(rule: AccessRule, user: str | None, groups: frozenset[str], address: str) -> bool:
    if rule.networks and not _is_within(address, rule.networks):
        return False
    if rule.users or rule.groups:
        return user in rule.users or not groups.isdisjoint(rule.groups)
    return True


@lru_cache(1024)
def _is_within(address: str, networks: tuple[str, ...]) -> bool:
    if not address:
        return False
    parsed = ip_address(address)
    if isinstance(parsed, IPv6Address) and parsed.ipv4_mapped:
        parsed = parsed.ipv4_mapped
    return any(parsed in ip_network(network) for network in networks)
