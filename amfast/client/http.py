"""The HTTP client of integrations: it adds credentials, follows redirects and limits the time of a request."""

import asyncio
import random
import weakref
from collections.abc import Awaitable, Callable, Mapping
from functools import partial
from typing import Final, NamedTuple, Protocol

from amfast.client import redirects
from amfast.client.answers import EXTRAS_END_S, NO_SECRETS, Answer
from amfast.client.assertion import check_can_sign
from amfast.client.body import Body
from amfast.client.credentials import (
    host_of,
    is_static,
    left_domain,
    own_headers,
    secret_text,
    without_credentials,
)
from amfast.client.dial_metrics import DialMetrics
from amfast.client.errors import HttpError
from amfast.client.exchange import WHILE_DIALLING, Exchange, PreparedRequest
from amfast.client.tokens import Tokens
from amfast.config.http import HttpConfig
from amfast.model.errors import AmfastError
from amfast.model.notification import ANSWER_S, STEP_SHARE
from amfast.runtime.clock import Clock
from amfast.runtime.timeouts import Timeout, Timeouts
from amfast.runtime.tracing import Attribute, CurrentTracer

REQUESTS_MAX: Final = 10
"""One call makes at most this many requests, redirects included, as in Go's ``net/http``."""
_CACHED_MAX: Final = 1000

_ERROR_STATUS: Final = 400
_UNAUTHORIZED: Final = 401
_HEADERS_OF_BODY: Final = ("content-encoding", "content-language", "content-location", "content-type")

Sign = Callable[[str, str, Mapping[str, str], bytes | None], Awaitable[Mapping[str, str]]]
"""A signer takes method, URL, headers and body, and returns the headers with a signature. It raises NotifyError."""


class HttpClient(Protocol):
    """The interface through which integrations use HTTP."""

    def check(self, config: HttpConfig) -> None:
        """Raise AmfastError if a library or a file of ``tls_config`` is missing."""
        ...

    async def request(
        self,
        method: str,
        url: str,
        *,
        headers: Mapping[str, str],
        body: Body | None,
        timeout_s: float | None,
        config: HttpConfig,
        sign: Sign | None = None,
        once: bool = False,
    ) -> Answer:
        """Make a request and return the final answer, whatever its status. Raises HttpError.

        Redirects are followed as ``redirects.py`` decides.
        ``timeout_s`` limits the whole call and defaults to ``ANSWER_S``. ``sign`` signs the first request.

        A request is repeated if a kept connection turns out to be dead. ``once`` forbids that where the request may
        have arrived.
        """
        ...


class _Cached(NamedTuple):
    """A prepared request, and what it was prepared from."""

    request: PreparedRequest
    headers: Mapping[str, str]
    config: weakref.ref[HttpConfig]
    """This removes the entry when a reload has dropped the configuration, before its ``id`` can be reused."""


class _Trail(NamedTuple):
    """The state of a request that is being redirected."""

    first_url: str
    is_foreign: bool
    """Whether a redirect has left the domain of ``first_url``."""
    secrets: frozenset[str]


class NetworkClient:
    """The real :class:`HttpClient`. ``environment`` may name proxies, as in ``HTTP_PROXY``."""

    def __init__(
        self,
        clock: Clock,
        rng: random.Random,
        environment: Mapping[str, str],
        tracing: CurrentTracer | None = None,
        dials: DialMetrics | None = None,
    ) -> None:
        self._clock = clock
        self._tracing = tracing or CurrentTracer()
        self._dials = dials or DialMetrics()
        self._timeouts = Timeouts()
        self._exchange = Exchange(environment, self._dials)
        self._cache: dict[tuple[str, str, int], _Cached] = {}
        """Requests in which only the body changes, by method, URL and ``id`` of the configuration."""
        self._tokens = Tokens(partial(self._follow, "POST"), clock, rng)

    async def close(self) -> None:
        """Close all connections. A later request opens a new one."""
        self._exchange.close()
        self._timeouts.close()

    def check(self, config: HttpConfig) -> None:
        """Raise AmfastError if the configuration cannot work, and create the caller's metrics.

        This is called when a configuration is loaded, after which people expect new connections and tokens.
        """
        self._exchange.renew()
        self._dials.expect()
        if config.oauth2 is not None:
            self._tokens.forget(config.oauth2)
            if config.oauth2.signs:
                check_can_sign()
        try:
            self._exchange.check(config.tls_config)
        except HttpError as error:
            raise AmfastError(str(error)) from None

    async def request(
        self,
        method: str,
        url: str,
        *,
        headers: Mapping[str, str],
        body: Body | None,
        timeout_s: float | None,
        config: HttpConfig,
        sign: Sign | None = None,
        once: bool = False,
    ) -> Answer:
        """Make a request as :meth:`HttpClient.request` describes it."""
        if sign is not None:
            headers = await sign(method, url, headers, None if body is None else bytes(body))
        if timeout_s is None:
            timeout_s = ANSWER_S.get()
        follow = self._follow if self._tracing.tracer is None else self._follow_in_span
        limit = Timeout(self._timeouts, timeout_s)
        EXTRAS_END_S.set(limit.end_s - (1 - STEP_SHARE) * timeout_s)
        try:
            with limit:
                answer = await follow(method, url, headers, body, config, once=once)
        except TimeoutError as timeout:
            is_sent = WHILE_DIALLING not in getattr(timeout.__context__, "__notes__", ())
            raise HttpError(f"no answer within {timeout_s:g} s", lost=is_sent, suspect="timeout") from None
        if "retry-after" in answer.headers:
            return answer._replace(received_ns=self._clock.now_ns())
        return answer

    async def _follow_in_span(
        self,
        method: str,
        url: str,
        headers: Mapping[str, str],
        body: Body | None,
        config: HttpConfig,
        *,
        once: bool = False,
    ) -> Answer:
        """Make a request in a tracing span, which the server gets as a header. The span shows only the URL's host."""
        attributes: dict[str, Attribute] = {"http.request.method": method, "server.address": host_of(url)}
        with self._tracing.span(f"HTTP {method}", attributes, kind="client") as span:
            try:
                answer = await self._follow(
                    method, url, {**headers, **self._tracing.headers()}, body, config, once=once
                )
            except HttpError as error:
                span.fail(str(error))
                raise
            span.set("http.response.status_code", answer.status)
            if answer.status >= _ERROR_STATUS:
                span.fail("")
            return answer

    async def _follow(
        self,
        method: str,
        url: str,
        headers: Mapping[str, str],
        body: Body | None,
        config: HttpConfig,
        *,
        once: bool = False,
        trail: _Trail | None = None,
    ) -> Answer:
        """Make a request and follow its redirects. ``trail`` is given if redirects have already led to ``url``."""
        first_url, is_foreign, secrets = trail or (url, False, NO_SECRETS)
        may_renew = True
        for _ in range(REQUESTS_MAX):
            cached = None if is_foreign else self._cached(method, url, headers, config)
            request = cached or await self._prepare(method, url, headers, config, is_foreign=is_foreign)
            answer = await self._exchange.send(request, body, once=once)
            if secrets:
                answer = answer._replace(secrets=secrets | answer.secrets)
            secrets = answer.secrets
            if answer.status == _UNAUTHORIZED and config.oauth2 is not None and not is_foreign:
                if self._tokens.refused(config.oauth2, request.secrets) and may_renew:
                    may_renew = False
                    continue
                return answer
            is_redirect = answer.status in redirects.REDIRECTS
            location = answer.headers.get("location") if is_redirect else None
            if not location:
                return answer if url is first_url else redirects.unless_sign_in(first_url, url, answer)
            target = redirects.joined(url, location)
            if not config.follow_redirects:
                return redirects.unfollowed(first_url, target, answer)
            target = redirects.within_tls(url, target)
            is_foreign = is_foreign or left_domain(first_url, target)
            if not redirects.has_moved(answer.status, url, target):
                if redirects.is_sign_in(first_url, target):
                    raise redirects.sign_in_error(first_url, target, secrets)
                if body is not None:
                    return await self._fetch_target(
                        _Trail(first_url, is_foreign, secrets), target, answer, headers, config
                    )
            url = target
        raise HttpError(f"redirected {REQUESTS_MAX} times", suspect="redirect")

    def _cached(
        self, method: str, url: str, headers: Mapping[str, str], config: HttpConfig
    ) -> PreparedRequest | None:
        cached = self._cache.get((method, url, id(config)))
        if cached is None or cached.headers != headers:
            return None
        return cached.request

    async def _fetch_target(
        self, trail: _Trail, target: str, redirect: Answer, headers: Mapping[str, str], config: HttpConfig
    ) -> Answer:
        """Fetch the web page to which a server has pointed after a message, and judge by it. Raises HttpError."""
        headers = {name: value for name, value in headers.items() if name.lower() not in _HEADERS_OF_BODY}
        fetched = None
        try:
            with Timeout(self._timeouts, EXTRAS_END_S.get() - asyncio.get_running_loop().time()):
                fetched = await self._follow("GET", target, headers, None, config, trail=trail)
        except HttpError as error:
            if not error.retry:
                raise
        except TimeoutError:
            pass
        return redirects.verdict(trail.first_url, target, redirect, fetched)

    async def _prepare(
        self, method: str, url: str, headers: Mapping[str, str], config: HttpConfig, *, is_foreign: bool
    ) -> PreparedRequest:
        """Add the credentials to a request, and cache it if they cannot change. Raises HttpError."""
        configured = list(own_headers(config, is_foreign=is_foreign))
        if is_foreign:
            headers = without_credentials(headers)
        if config.oauth2 is not None and not is_foreign:
            token = await self._tokens.authorization(config.oauth2, headers.get("User-Agent"))
            configured.append(("Authorization", token))
        secrets = frozenset(text for _, value in configured for text in (value, value.partition(" ")[2]))
        if config.basic_auth is not None:  # A server may repeat the password as it has decoded it.
            secrets |= {secret_text(config.basic_auth.password, config.basic_auth.password_file)}
        request = self._exchange.prepare(method, url, [*headers.items(), *configured], config, secrets)
        if not is_foreign and is_static(config):
            if len(self._cache) >= _CACHED_MAX:
                self._cache.clear()
            key = method, url, id(config)
            self._cache[key] = _Cached(
                request, dict(headers), weakref.ref(config, partial(self._cache.pop, key))
            )
        return request
