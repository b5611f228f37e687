"""Keeps the rules of ``access`` in force and their tokens fresh, and words, logs and counts refusals."""

import logging
from collections.abc import Callable, Iterator, Mapping
from typing import Final

from amfast.config.access import Access
from amfast.config.extra import Extra
from amfast.model.errors import ConfigError
from amfast.model.metric import Family
from amfast.model.permission import Permission
from amfast.runtime.clock import Clock
from amfast.runtime.slices import RunInThread
from amfast.web.access.policy import AccessPolicy, token_digest
from amfast.web.access.refused_programs import RefusedPrograms
from amfast.web.errors import RequestRefused
from amfast.web.message import Response, WebRequest, text_error

_LOG_AGAIN_US: Final = 60_000_000
_LOGGED_MAX: Final = 20
"""The log has at most this many refusals in a minute, as anybody can cause any number of them."""
_SHOWN_CHARS: Final = 200


class AccessControl:
    """``policy`` is None while the configuration has no ``access``."""

    def __init__(
        self, clock: Clock, log: logging.Logger, members_with_rules: Callable[[], list[str]] = list
    ) -> None:
        self.policy: AccessPolicy | None = None
        self._members_with_rules = members_with_rules
        self._clock = clock
        self._log = log
        self._complaints: list[str] = []
        self._dropped_tokens: list[str] = []
        self._refusals: dict[tuple[str, ...], int] = {("401", "send"): 0, ("403", "send"): 0}
        """The counters for senders exist from the start, so that a rule on their increase sees the first refusal."""
        self._logged: set[tuple[object, ...]] = set()
        self._logged_until_us = 0
        self._senders = RefusedPrograms("alerts", clock)
        self._reloaders = RefusedPrograms("reloads", clock)
        self._proxies = RefusedPrograms("people", clock)

    def prepare(self, extra: Extra) -> AccessPolicy | None:
        """Return the policy of a configuration, without putting it in force. Raises ConfigError."""
        if extra.access is None:
            return None
        previous_users = {}
        if self.policy is not None:
            unchanged_users = {user for user, _ in set(extra.access.tokens) & set(self.policy.access.tokens)}
            previous_users = {
                digest: user for digest, user in self.policy.users_by_token.items() if user in unchanged_users
            }
        policy, complaints = _read_policy(extra.access, previous_users)
        if not all(policy.has_token(user) for user, _ in extra.access.tokens):
            raise ConfigError("\n".join(complaints))
        self._complain(complaints)
        return policy

    def put_in_force(self, policy: AccessPolicy | None) -> None:
        self._dropped_tokens = []
        if self.policy is not None and policy is not None:
            self._dropped_tokens = policy.access.dropped_tokens(self.policy.access)
        self.policy = policy
        self._reloaders.forget()

    async def read_tokens(self, run: RunInThread) -> None:
        """Take the tokens that have changed in their files."""
        if (policy := self.policy) is None:
            return
        fresh, complaints = await run(lambda: _read_policy(policy.access, policy.users_by_token))
        self._complain(complaints)
        if self.policy is policy and fresh != policy:
            self.policy = fresh

    def _complain(self, complaints: list[str]) -> None:
        for complaint in complaints:
            if complaint not in self._complaints:
                self._log.error("A token stays as it was", extra={"attrs": {"err": complaint}})
        self._complaints = complaints

    def refuse(self, request: WebRequest, permission: Permission, *, has_passwords: bool) -> Response:
        """Answer a request whose client lacks a permission."""
        why = self._what_is_missing(request, permission)
        if self.policy is not None and (fault := self.policy.fault_of_proxy(request)):
            why += f"; {fault}"
            self._proxies.note(request, why)
        if request.user is not None:
            return self.forbid(request, permission, why)
        response = self._refusal(401, request, permission, why)
        scheme = "Basic" if has_passwords else "Bearer"
        response.headers = (("WWW-Authenticate", scheme), *response.headers)
        return response

    def _what_is_missing(self, request: WebRequest, permission: Permission) -> str:
        user = request.user
        policy = self.policy
        if user is None:
            has_credentials = bool(request.header(b"authorization"))
            cause = "the token or password is not known" if has_credentials else "nobody is signed in"
            return f"{cause}, and this needs the permission {permission}"
        why = f"{user[:_SHOWN_CHARS]} lacks the permission {permission} (access.rules in amfast.yml)"
        proxy = None if policy is None else policy.access.proxy
        if policy is None or proxy is None or not request.header(proxy.user_header.lower().encode()):
            return why
        if policy.fault_of_proxy(request):
            return why
        if groups := ", ".join(sorted(request.grants.groups)):
            why += f"; the proxy gives the groups: {groups[:_SHOWN_CHARS]}"
        elif proxy.groups_header:
            why += f"; the proxy gives no groups in {proxy.groups_header}"
        if proxy.sign_out_url and proxy.groups_header:
            why += f"; a new group counts once you have signed out at {proxy.sign_out_url} and in again"
        if policy.has_token(user) and policy.token_user(request) != user:
            why += "; behind the proxy, rules with the name of a token hold only for the token"
        return why

    def refuse_around_rules(self, request: WebRequest) -> Response | None:
        """Refuse a change of silences that gossip would carry to a member whose rules have not seen it."""
        if self.policy is not None or not (names := self._members_with_rules()):
            return None
        why = (
            f"the member {names[0][:_SHOWN_CHARS]} has access rules and this node has none, so it changes no "
            "silences: ask that member, or give this node the same amfast.yml (--config.extra)"
        )
        return self.forbid(request, Permission.SILENCE, why)

    def forbid(self, request: WebRequest, permission: Permission, why: str) -> Response:
        """Answer with status 403."""
        return self._refusal(403, request, permission, why)

    def _refusal(self, status: int, request: WebRequest, permission: Permission, why: str) -> Response:
        labels = str(status), permission.value
        self._refusals[labels] = self._refusals.get(labels, 0) + 1
        if (now_us := self._clock.monotonic_us()) >= self._logged_until_us:
            self._logged = set()
            self._logged_until_us = now_us + _LOG_AGAIN_US
        if permission is Permission.SEND and request.body:
            self._senders.note(request, why)
        elif permission is Permission.RELOAD and request.path.endswith("/reload"):
            self._reloaders.note(request, why)
        case = request.client.address, why
        if case not in self._logged and len(self._logged) < _LOGGED_MAX:
            self._logged.add(case)
            request_line = f"{request.method} {request.path}"[:_SHOWN_CHARS]
            attrs = {"from": request.client.address, "request": request_line, "reason": why}
            self._log.warning("A request is refused", extra={"attrs": attrs})
        if (request.header(b"accept") or "").startswith("text/html"):
            return text_error(status, f"Access is refused: {why}.")
        return RequestRefused(status, status, why).response()

    def note_admitted(self, request: WebRequest) -> None:
        if request.method == "POST" and request.path.endswith("/alerts"):
            self._senders.note_admitted(request)

    def locked_out(self) -> list[str]:
        return list(self._refused(is_locked_out=True))

    def token_checksums(self) -> list[str]:
        """See :attr:`amfast.model.health_check.Report.token_checksums`."""
        users_by_token = {} if self.policy is None else self.policy.users_by_token
        return sorted(f"{user} {digest[:2].hex()}" for digest, user in users_by_token.items())

    def warnings(self) -> Iterator[str]:
        return self._refused(is_locked_out=False)

    def _refused(self, *, is_locked_out: bool) -> Iterator[str]:
        for programs in (self._senders, self._reloaders, self._proxies):
            yield from programs.sentences(is_locked_out=is_locked_out)

    def after_reload(self) -> list[str]:
        """Return the warnings for whoever has reloaded, who may have locked a sender out."""
        if self.policy is None:
            return []
        return [*self.wrong_files(), *self.policy.access.idle_tokens(), *self._dropped_tokens]

    def wrong_files(self) -> Iterator[str]:
        for complaint in self._complaints:
            yield f"a token stays valid until it is replaced or its entry removed, and a start fails: {complaint}"

    def metrics(self) -> Iterator[Family]:
        yield Family(
            "amfast_http_requests_refused_total",
            "counter",
            "Requests that the access rules have refused, by the permission that they needed.",
            [(labels, float(count)) for labels, count in self._refusals.items()],
            ("code", "permission"),
        )


def _read_policy(access: Access, previous_users: Mapping[bytes, str]) -> tuple[AccessPolicy, list[str]]:
    """Return the policy with the tokens in their files, and what is wrong with any of these.

    A user whose file is wrong keeps the token in ``previous_users``, so that no sender is locked out.
    """
    digests: dict[str, bytes] = {}
    faults: dict[str, str] = {}
    for user, source in access.tokens:
        try:
            digests[user] = token_digest(source.read())
        except ConfigError as error:
            faults[user] = str(error)
    # If two files have the same token, it stays with the user who had it.
    users_by_token = {digest: user for digest, user in previous_users.items() if digests.get(user) == digest}
    for user, digest in digests.items():
        if (owner := users_by_token.setdefault(digest, user)) != user:
            faults[user] = f"{owner} has the same token"
    carried_over = {digest: user for digest, user in previous_users.items() if user in faults}
    complaints = [f"access.tokens.{user}: {fault}" for user, fault in faults.items()]
    return AccessPolicy(access, carried_over | users_by_token), complaints
