"""Enforces the passwords and the rate limit of ``--web.config.file``, and the rules of ``access``."""

import asyncio
import binascii
from base64 import b64decode
from collections.abc import Awaitable, Callable
from typing import Final, NamedTuple

from amfast.config.web_config import RateLimit
from amfast.model.permission import Grants, Permission
from amfast.runtime.clock import Clock
from amfast.web import bounds
from amfast.web.access.control import AccessControl
from amfast.web.access.origins import AllowedOrigins, asks_to_send, is_preflight
from amfast.web.access.passwords import Passwords
from amfast.web.message import TEXT_HEADERS, Handler, Response, WebClient, WebRequest, text_error
from amfast.web.server.settings import WebSettings

_REFUSED: Final = (("WWW-Authenticate", "Basic"), *TEXT_HEADERS)
_WITHOUT_BODIES: Final = Permission.HEALTH, Permission.METRICS, Permission.READ
"""No route with these permissions reads a body, and they are often granted to anybody."""
_CROWDED: Final = "Too many requests wait for the check of their passwords"
_CLIENTS_MAX: Final = 64
"""With each head, the decisions for this many clients are remembered."""


class _PasswordClaim(NamedTuple):
    """A password and the hash to check it against. ``user`` is None if the name is unknown."""

    user: str | None
    password: bytes
    hashed: str


class Guard:
    """Checks requests before the server's handler gets them.

    The handler is cached with the head of a request, which all connections share. The password or token is part of that
    head, but the address and the certificate are not. So a decision is remembered for a head and a client together, and
    only while the settings and the rules stay the same.
    """

    def __init__(
        self,
        settings: WebSettings | None,
        handler: Handler,
        *,
        access: AccessControl,
        permission_of: Callable[[WebRequest], Permission],
        origins: AllowedOrigins,
        clock: Clock,
        secret: bytes,
        on_lost_alerts: Callable[[str, int], None] = lambda _address, _status: None,
    ) -> None:
        self._on_lost_alerts = on_lost_alerts
        self._settings = settings
        self._handler = handler
        self._access = access
        self._permission_of = permission_of
        self._origins = origins
        self._clock = clock
        self._passwords = Passwords(secret)
        self._unchecked_bytes = 0
        self._check_of_refused: asyncio.Future[bool] | None = None
        self._bucket = TokenBucket(RateLimit() if settings is None else settings.config.rate_limit, clock)

    def handle(self, request: WebRequest) -> Response | Awaitable[Response]:
        """Pass a request on, or refuse it."""
        if not self._present_bucket().take():
            return text_error(429, "Too Many Requests")
        if is_preflight(request):
            # A browser may run on an address of the proxy, and a page in it could then claim to be any user.
            proxy = None if self._access.policy is None else self._access.policy.access.proxy
            if proxy is not None and asks_to_send(request, proxy.user_header):
                return text_error(403, f"A web page may not send {proxy.user_header}")
            # A browser sends no credentials when it asks whether it may send a request. The answer has only headers.
            if self._origins.names(request.header(b"origin") or ""):
                return self._pass_on(request)[0]
        if (claim := self._claim_of(request)) is None:
            return self._admit(request, None)
        is_right = self._passwords.remembered(claim.password, claim.hashed)
        if is_right is None:
            return self._check(request, claim)
        return self._admit(request, claim.user if is_right else None)

    def screen(self, request: WebRequest, held_bytes: int) -> Response | Awaitable[object] | None:
        """Refuse a request before its body is read. One that passes still goes through :meth:`handle`."""
        bucket = self._present_bucket()
        if not bucket.has_token():
            return text_error(429, "Too Many Requests")
        password_user = None
        if (claim := self._claim_of(request)) is not None:
            is_right = self._passwords.remembered(claim.password, claim.hashed)
            if is_right is None:
                # Unfinished bodies leave a quarter of the room to whole ones, such as those of Prometheus.
                if self._unchecked_bytes >= 0.75 * bounds.UNCHECKED_BYTES_MAX:
                    return text_error(503, _CROWDED)
                return self._check_with_body(claim, held_bytes)
            password_user = claim.user if is_right else None
        if not self._decide(request, password_user):
            bucket.take()
            return self._refuse(request)
        if self._access.policy is not None and self._permission_of(request) in _WITHOUT_BODIES:
            return text_error(413, "This request takes no body")
        return None

    def posts_alerts(self, request: WebRequest) -> bool:
        return request.method == "POST" and self._permission_of(request) is Permission.SEND

    def note_lost(self, request: WebRequest, status: int) -> None:
        """Report alerts that the server has not taken, if their sender would have been let in."""
        if not self.posts_alerts(request):
            return
        claim = self._claim_of(request)

        def report(_checked: object = None) -> None:
            user = claim.user if claim and self._passwords.remembered(claim.password, claim.hashed) else None
            if self._decide(request, user):
                self._on_lost_alerts(request.client.address, status)

        if claim is None or self._passwords.remembered(claim.password, claim.hashed) is not None:
            report()
        elif self._check_of_refused is None or self._check_of_refused.done():
            # Only one such check waits at a time, so that refused requests cannot pile up work.
            checking = self._passwords.check(claim.password, claim.hashed)
            self._check_of_refused = asyncio.ensure_future(checking)
            self._check_of_refused.add_done_callback(report)

    def _present_bucket(self) -> TokenBucket:
        if self._settings is not None and self._bucket.limit != self._settings.config.rate_limit:
            self._bucket = TokenBucket(self._settings.config.rate_limit, self._clock)
        return self._bucket

    def _check_with_body(self, claim: _PasswordClaim, held_bytes: int) -> Awaitable[bool]:
        """Check a password, and count the body that is held meanwhile."""

        def release(_checked: object) -> None:
            self._unchecked_bytes -= held_bytes

        checking = asyncio.ensure_future(self._passwords.check(claim.password, claim.hashed))
        self._unchecked_bytes += held_bytes
        checking.add_done_callback(release)
        return checking

    def still_allows(self, request: WebRequest) -> bool:
        """Return whether the present rules allow a request whose response is being sent."""
        if self._access.policy is None and request.granted is None:
            return True
        claim = self._claim_of(request)
        if claim is not None and self._passwords.remembered(claim.password, claim.hashed):
            return self._decide(request, claim.user)
        return self._decide(request, None)

    @property
    def _has_passwords(self) -> bool:
        return self._settings is not None and bool(self._settings.config.users)

    def _claim_of(self, request: WebRequest) -> _PasswordClaim | None:
        users = () if self._settings is None else self._settings.config.users
        if not users or (basic_auth := credentials(request.header(b"authorization"))) is None:
            return None
        user, password = basic_auth
        hashes = {name.encode(): hashed.reveal() for name, hashed in users}
        if user in hashes:
            return _PasswordClaim(user.decode(), password, hashes[user])
        # An unknown user takes as long to check as a known one, so that timing reveals no names.
        number = int.from_bytes(self._passwords.digest(user)[:8], "big")
        return _PasswordClaim(None, password, list(hashes.values())[number % len(hashes)])

    async def _check(self, request: WebRequest, claim: _PasswordClaim) -> Response:
        if not request.body:
            is_right = await self._passwords.check(claim.password, claim.hashed)
        elif self._unchecked_bytes >= bounds.UNCHECKED_BYTES_MAX:
            self.note_lost(request, 503)
            return text_error(503, _CROWDED)
        else:
            is_right = await self._check_with_body(claim, len(request.body))
        # The settings may have changed during the check.
        is_signed_in = is_right and self._claim_of(request) == claim
        response = self._admit(request, claim.user if is_signed_in else None)
        return response if isinstance(response, Response) else await response

    def _decide(self, request: WebRequest, password_user: str | None) -> bool:
        """Give a request its user and its grants, and return whether it may pass."""
        if (policy := self._access.policy) is None:
            request.user = password_user or request.client.certified_name
            request.granted = None
            return password_user is not None or not self._has_passwords
        request.granted = policy.grants_of(request, password_user)
        request.user = request.granted.user
        return self._permission_of(request) in request.granted.permissions

    def _admit(self, request: WebRequest, password_user: str | None) -> Response | Awaitable[Response]:
        """Decide on a request. If possible, later requests with the same head go to its handler directly."""
        if not self._decide(request, password_user):
            return self._refuse(request)
        self._access.note_admitted(request)
        has_body = bool(request.body)
        response, answer = self._pass_on(request)
        if answer is not None and self._bucket.is_unlimited:
            request.answers[has_body] = self._while_unchanged(answer, password_user)
        return response

    def _pass_on(self, request: WebRequest) -> tuple[Response | Awaitable[Response], Handler | None]:
        """Return the response, and take the handler out of the cache, where it would answer without any check."""
        has_body = bool(request.body)
        request.answers.pop(has_body, None)
        try:
            return self._handler(request), request.answers.get(has_body)
        finally:
            request.answers.pop(has_body, None)

    def _while_unchanged(self, answer: Handler, password_user: str | None) -> Handler:
        settings = self._settings
        access = self._access
        policy = self._access.policy
        version = 0 if settings is None else settings.version
        admitted: dict[WebClient, tuple[str | None, Grants | None]] = {}

        def handle(request: WebRequest) -> Response | Awaitable[Response]:
            if access.policy is not policy or (settings is not None and settings.version != version):
                return self.handle(request)
            if (decision := admitted.get(request.client)) is not None:
                request.user, request.granted = decision
            elif not self._decide(request, password_user):
                return self._refuse(request)
            elif len(admitted) < _CLIENTS_MAX:
                admitted[request.client] = request.user, request.granted
                access.note_admitted(request)
            return answer(request)

        return handle

    def _refuse(self, request: WebRequest) -> Response:
        if self._access.policy is None:
            response = Response(401, b"Unauthorized\n", _REFUSED)
        else:
            response = self._access.refuse(
                request, self._permission_of(request), has_passwords=self._has_passwords
            )
        response.headers = (*response.headers, *self._origins.headers(request))
        return response


class TokenBucket:
    """A token bucket that allows one request in each interval, and saves up to ``burst`` of them."""

    def __init__(self, limit: RateLimit, clock: Clock) -> None:
        self.limit = limit
        self._clock = clock
        self._tokens = float(limit.burst)
        self._at_us = clock.monotonic_us()

    @property
    def is_unlimited(self) -> bool:
        """Whether there is no limit."""
        return self.limit.interval_ns <= 0

    def take(self) -> bool:
        """Take a token, and return whether there was one."""
        if not self.has_token():
            return False
        self._tokens -= 1
        return True

    def has_token(self) -> bool:
        if self.is_unlimited:
            return True
        now_us = self._clock.monotonic_us()
        earned = (now_us - self._at_us) * 1000 / self.limit.interval_ns
        self._tokens = min(self._tokens + earned, self.limit.burst)
        self._at_us = now_us
        return self._tokens >= 1


def credentials(header: str | None) -> tuple[bytes, bytes] | None:
    """User and password of an ``Authorization`` header (RFC 7617); None if it has none."""
    scheme, _, rest = (header or "").partition(" ")
    if scheme.lower() != "basic":
        return None
    try:
        user, colon, password = b64decode(rest, validate=True).partition(b":")
    except binascii.Error, ValueError:
        return None
    return (user, password) if colon else None
