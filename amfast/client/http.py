"""HTTP out: one method behind which the client library can be replaced."""

from __future__ import annotations

import asyncio
import random
from collections.abc import Awaitable, Callable, Mapping
from functools import partial
from typing import Final, NamedTuple, Protocol
from urllib.parse import urljoin

from amfast.client.answers import Answer
from amfast.client.assertion import check_can_sign
from amfast.client.credentials import host_of, is_steady, left_domain, own_headers
from amfast.client.dial_metrics import DialMetrics
from amfast.client.errors import HttpError
from amfast.client.exchange import Call, Exchange
from amfast.client.timeouts import Timeout, Timeouts
from amfast.client.tokens import Tokens
from amfast.config.http import HttpConfig
from amfast.model.errors import AmfastError
from amfast.model.notification import ANSWER_S
from amfast.runtime.clock import Clock
from amfast.runtime.tracing import Attribute, Tracing

REQUESTS_MAX: Final = 10
"""Requests of one call, redirects included (Go's ``net/http``)."""
_KNOWN_MAX: Final = 1000

_ERROR_STATUS: Final = 400
_GET_AFTER: Final = (301, 302, 303)
_REDIRECTS: Final = (*_GET_AFTER, 307, 308)
_HEADERS_OF_BODY: Final = ("content-encoding", "content-language", "content-location", "content-type")

Sign = Callable[[str, str, Mapping[str, str], bytes | None], Awaitable[Mapping[str, str]]]
"""Gives the headers of a request (method, URL, headers, body) with those that sign it. Raises NotifyError."""


class HttpClient(Protocol):
    """What integrations need of HTTP."""

    def check(self, config: HttpConfig) -> None:
        """Raise AmfastError when no request can be made so: a library is missing, or a file of ``tls_config``."""
        ...

    async def request(
        self,
        method: str,
        url: str,
        *,
        headers: Mapping[str, str],
        body: bytes | None,
        timeout_s: float | None,
        config: HttpConfig,
        sign: Sign | None = None,
        once: bool = False,
    ) -> Answer:
        """Make a request and return the final answer, whatever its status. Raises HttpError.

        After 301 to 303 a redirect is followed by a GET without body, after 307 and 308 by the same request.
        ``timeout_s`` bounds all of it, or ``ANSWER_S``; ``config`` says how it is sent, and ``sign`` signs the first.
        ``once``: it must not be made again when it may have arrived. Others are, where a kept connection proves dead.
        """
        ...


class _Prepared(NamedTuple):
    """A request that was worked out."""

    call: Call
    config: HttpConfig
    """Held, so that no other is known by its identity."""
    headers: Mapping[str, str]


class NetworkClient:
    """:class:`HttpClient` over the network. ``environment`` may name proxies (``HTTP_PROXY`` and the like)."""

    def __init__(
        self,
        clock: Clock,
        rng: random.Random,
        environment: Mapping[str, str],
        tracing: Tracing | None = None,
        dials: DialMetrics | None = None,
    ) -> None:
        self._tracing = tracing or Tracing()
        self._dials = dials or DialMetrics()
        self._limits = Timeouts()
        self._exchange = Exchange(environment, self._dials, self._limits)
        self._known: dict[tuple[str, str, int], _Prepared] = {}
        """Requests that are the same each time but for their body, by method, URL and identity of the configuration."""
        self._tokens = Tokens(partial(self._follow, "POST"), clock, rng)

    async def close(self) -> None:
        """Close all connections; the next request would open new ones."""
        self._exchange.close()
        self._limits.close()

    def check(self, config: HttpConfig) -> None:
        """See :meth:`HttpClient.check`."""
        self._dials.expect()
        if config.oauth2 is not None and config.oauth2.signs:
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
        body: bytes | None,
        timeout_s: float | None,
        config: HttpConfig,
        sign: Sign | None = None,
        once: bool = False,
    ) -> Answer:
        """See :meth:`HttpClient.request`."""
        if sign is not None:
            headers = await sign(method, url, headers, body)
        if timeout_s is None:
            timeout_s = ANSWER_S.get()
        time = asyncio.get_running_loop().time
        end_s = time() + timeout_s
        answer: Answer | None = None
        afresh = False
        try:
            call = self._steady_call(method, url, headers, config)
            if call is not None:
                # Nearly all requests end here.
                answer = await self._exchange.ask_kept(call, body, end_s, once=once)
                if answer is not None and answer.status not in _REDIRECTS:
                    return answer
                afresh = answer is None
            with Timeout(self._limits, end_s - time()):
                if self._tracing.tracer is not None:
                    return await self._traced(method, url, headers, body, config, once=once)
                return await self._follow(
                    method, url, headers, body, config, once=once, answer=answer, afresh=afresh
                )
        except TimeoutError:
            raise HttpError(f"no answer within {timeout_s:g} s", lost=True) from None

    def _steady_call(
        self, method: str, url: str, headers: Mapping[str, str], config: HttpConfig
    ) -> Call | None:
        """What was worked out of the same request before."""
        known = self._known.get((method, url, id(config)))
        if known is None or self._tracing.tracer is not None or known.headers != headers:
            return None
        return known.call

    async def _traced(
        self,
        method: str,
        url: str,
        headers: Mapping[str, str],
        body: bytes | None,
        config: HttpConfig,
        *,
        once: bool = False,
    ) -> Answer:
        """As :meth:`_follow`, and tells the server which span it belongs to. The span shows no more than the host."""
        said: dict[str, Attribute] = {"http.request.method": method, "server.address": host_of(url)}
        with self._tracing.span(f"HTTP {method}", said, kind="client") as span:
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
        body: bytes | None,
        config: HttpConfig,
        *,
        once: bool = False,
        answer: Answer | None = None,
        afresh: bool = False,
    ) -> Answer:
        """Ask, and go where answers lead; ``answer`` is the first one, if there is one already.

        ``afresh``: the first request needs a new connection.
        """
        first, strange = url, False
        secrets = frozenset[str]() if answer is None else answer.secrets
        for _ in range(REQUESTS_MAX):
            if answer is None:
                prepared = await self._prepared(method, url, headers, config, strange=strange)
                answer = await self._exchange.request(prepared.call, body, once=once, afresh=afresh)
                afresh = False
                secrets |= answer.secrets
            target = answer.headers.get("location") if answer.status in _REDIRECTS else None
            if not target or not config.follow_redirects:
                return answer._replace(secrets=secrets) if secrets else answer
            url = _joined(url, target)
            strange = strange or left_domain(first, url)
            if answer.status in _GET_AFTER:
                method, body = "GET", None
                headers = {name: v for name, v in headers.items() if name.lower() not in _HEADERS_OF_BODY}
            answer = None
        raise HttpError(f"redirected {REQUESTS_MAX} times")

    async def _prepared(
        self, method: str, url: str, headers: Mapping[str, str], config: HttpConfig, *, strange: bool
    ) -> _Prepared:
        """Work out a request, and keep it if it will be the same the next time. Raises HttpError."""
        own = list(own_headers(config, strange=strange))
        if config.oauth2 is not None and not strange:
            token = await self._tokens.authorization(config.oauth2, headers.get("User-Agent"))
            own.append(("Authorization", token))
        secrets = frozenset(text for _, value in own for text in (value, value.partition(" ")[2]))
        call = self._exchange.call(method, url, [*headers.items(), *own], config)._replace(secrets=secrets)
        prepared = _Prepared(call, config, dict(headers))
        if not strange and is_steady(config):
            if len(self._known) >= _KNOWN_MAX:
                self._known.clear()
            self._known[method, url, id(config)] = prepared
        return prepared


def _joined(url: str, target: str) -> str:
    try:
        return urljoin(url, target)
    except ValueError:
        raise HttpError("the answer redirects to a malformed URL", retry=False) from None
