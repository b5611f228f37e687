"""Fetches OAuth 2.0 tokens before the first request that needs one, and again when they expire.

Requests and the handling of answers follow ``golang.org/x/oauth2`` and ``prometheus/common``.
"""

import asyncio
import json
import random
import uuid
import weakref
from collections.abc import Container, Iterator, Mapping
from typing import Any, Final, Protocol
from urllib.parse import parse_qsl, quote_plus, urlencode

from msgspec import Struct, field

from amfast.client.answers import EXTRAS_END_S, Answer, with_late_body
from amfast.client.assertion import signed_assertion
from amfast.client.credentials import secret_text
from amfast.client.errors import HttpError
from amfast.client.redaction import without
from amfast.config.http import JWT_GRANT, BasicAuth, HttpConfig, OAuth2
from amfast.config.kinds import Secret
from amfast.config.url import Url
from amfast.model.notification import ANSWER_S
from amfast.runtime.clock import Clock

EARLY_S: Final = 10
"""A token is replaced this long before it expires."""

_EXPIRES_S_MAX: Final = (1 << 31) - 1
_FORMS: Final = ("application/x-www-form-urlencoded", "text/plain")
_TYPES: Final = {"bearer": "Bearer", "mac": "MAC", "basic": "Basic"}
_DETAIL_CHARS: Final = 200
_TRANSIENT_STATUSES: Final = (408, 429, *range(500, 600))
_TRANSIENT_ERRORS: Final = ("temporarily_unavailable", "server_error", "slow_down")


class CredentialsRefusedError(HttpError):
    """The token server works and refuses the client. Any other error of a fetch may pass by itself."""


class Post(Protocol):
    """A function that posts a request for a token. It raises HttpError."""

    async def __call__(
        self, url: str, headers: Mapping[str, str], body: bytes, config: HttpConfig
    ) -> Answer: ...


class _TokenSource(Struct):
    """The state for one token server."""

    lock: asyncio.Lock = field(default_factory=asyncio.Lock)
    secret: str | None = None
    header: str = ""
    """The whole value of ``Authorization``. It is empty while there is no token."""
    ends_us: int | None = None
    """The monotonic time at which the token must be replaced, or None if it does not expire."""
    uses: int = 0
    """How many requests have got the token."""
    in_body: bool | None = None
    """Whether the server wants the credentials in the body. It is None until the server has accepted either form."""
    overdue: asyncio.Task[HttpError | None] | None = None
    """A fetch that has outlasted its caller goes on, or a short ``timeout`` would never get a slow server's token."""


class Tokens:
    """Keeps one token for each ``oauth2`` section, for as long as that configuration exists."""

    def __init__(self, post: Post, clock: Clock, rng: random.Random) -> None:
        self._post = post
        self._clock = clock
        self._random = rng
        self._sources: dict[int, _TokenSource] = {}

    async def authorization(self, config: OAuth2, user_agent: str | None) -> str:
        """Return the value of the header ``Authorization``. Raises HttpError.

        Callers wait while a token is being fetched. If the fetch fails, the next caller tries again.
        """
        source = self._sources.get(id(config))
        if source is None:
            source = self._sources[id(config)] = _TokenSource()
            weakref.finalize(config, self._sources.pop, id(config), None)
        async with source.lock:
            secret = _secret(config)
            if secret != source.secret:
                source.secret = secret
                source.header = ""
                source.in_body = None
                if source.overdue is not None:
                    source.overdue.cancel()
            now_us = self._clock.monotonic_us()
            if not source.header or (source.ends_us is not None and now_us >= source.ends_us):
                source.header = ""
                source.uses = 0
                headers = {"Content-Type": _FORMS[0]}
                if user_agent is not None:
                    headers["User-Agent"] = user_agent
                await self._await_token(config, source, headers)
            source.uses += 1
            return source.header

    def forget(self, config: OAuth2) -> None:
        """Begin anew at a reload, as the client may have gained rights, or have to log in another way."""
        if id(config) in self._sources:
            self._sources[id(config)] = _TokenSource()

    def forget_all(self) -> None:
        """Do :meth:`forget` for every section."""
        self._sources.update({key: _TokenSource() for key in list(self._sources)})

    def refused(self, config: OAuth2, sent: Container[str]) -> bool:
        """Drop the token if it is among the credentials that a server has refused, because it may have been revoked.

        Return whether another token is worth a try. It is not if this one was fetched for the refused request.
        """
        source = self._sources.get(id(config))
        if source is None or not source.header or source.header not in sent:
            return True
        source.header = ""
        return source.uses > 1

    async def _await_token(self, config: OAuth2, source: _TokenSource, headers: Mapping[str, str]) -> None:
        """Begin a fetch, and wait until it or the overdue one has brought a token. Raises HttpError."""
        fetch = asyncio.create_task(self._renew(config, source, headers))
        try:
            while not (fetch.done() or source.header):
                running = [task for task in (fetch, source.overdue) if task is not None and not task.done()]
                await asyncio.wait(running, return_when=asyncio.FIRST_COMPLETED)
        finally:
            if source.header or (source.overdue is not None and not source.overdue.done()):
                fetch.cancel()
            elif not fetch.done():
                source.overdue = fetch
        if not source.header and (error := fetch.result()) is not None:
            # The error itself is not raised, as it would form a cycle with its task.
            raise type(error)(str(error), retry=error.retry, suspect=error.suspect)

    async def _renew(
        self, config: OAuth2, source: _TokenSource, headers: Mapping[str, str]
    ) -> HttpError | None:
        """Fetch a token within the time of an attempt, and keep it. The result is the error, if there is one."""
        began_us, limit_s = self._clock.monotonic_us(), ANSWER_S.get()
        EXTRAS_END_S.set(asyncio.get_running_loop().time() + limit_s)
        try:
            async with asyncio.timeout(limit_s):
                source.header, seconds = await self._fetch(config, source, headers)
        except TimeoutError:
            return HttpError(f"no token: no answer within {limit_s:g} s", suspect="oauth2")
        except HttpError as error:
            return error.with_traceback(None)
        source.ends_us = None if seconds == 0 else began_us + (seconds - EARLY_S) * 1_000_000
        return None

    async def _fetch(
        self, config: OAuth2, source: _TokenSource, headers: Mapping[str, str]
    ) -> tuple[str, int]:
        secret = source.secret or ""
        if config.signs:
            number = str(uuid.UUID(int=self._random.getrandbits(128), version=4))
            now_s = self._clock.now_ns() // 1_000_000_000
            assertion = signed_assertion(config, secret, now_s=now_s, number=number)
            form = _form(config, {"grant_type": JWT_GRANT, "assertion": assertion})
            return await self._request_token(config, headers, form, _http_config(config), (secret, assertion))
        form = _form(config, {"grant_type": "client_credentials"})
        password = quote_plus(secret)
        in_head = _http_config(
            config, BasicAuth(username=quote_plus(config.client_id), password=Secret(password))
        )
        fault = ""
        if not source.in_body:
            try:
                token = await self._request_token(config, headers, form, in_head, (secret, password))
            except HttpError as error:
                if source.in_body is False:
                    raise
                fault = "" if isinstance(error, CredentialsRefusedError) else str(error)
            else:
                source.in_body = False
                return token
        form["client_id"] = config.client_id
        if secret:
            form["client_secret"] = secret
        try:
            token = await self._request_token(config, headers, form, _http_config(config), (secret, password))
        except CredentialsRefusedError as error:
            if fault:
                # A server that is back from a fault may refuse this form although it takes the first.
                raise HttpError(f"{fault}, and then {error}", suspect="oauth2") from None
            raise
        source.in_body = True
        return token

    async def _request_token(
        self,
        config: OAuth2,
        headers: Mapping[str, str],
        form: Mapping[str, str],
        http: HttpConfig,
        secrets: tuple[str, ...],
    ) -> tuple[str, int]:
        body = urlencode(sorted(form.items())).encode()
        try:
            answer = await with_late_body(await self._post(str(config.token_url), headers, body, http))
        except HttpError as error:
            raise HttpError(f"no token: {error}", retry=error.retry, suspect="oauth2") from None
        return token_of(answer, (*secrets, *_secret_parameters(config), *answer.secrets))


def _secret_parameters(config: OAuth2) -> Iterator[str]:
    yield from Url(config.token_url).secrets()
    for _, value in config.endpoint_params:
        if isinstance(value, Secret):
            yield from (value.reveal(), quote_plus(value.reveal()), *value.parts)


def _secret(config: OAuth2) -> str:
    if config.signs:
        return secret_text(config.client_certificate_key, config.client_certificate_key_file)
    return secret_text(config.client_secret, config.client_secret_file)


def _form(config: OAuth2, form: dict[str, str]) -> dict[str, str]:
    if config.scopes:
        form["scope"] = " ".join(config.scopes)
    configured = {
        name: value.reveal() if isinstance(value, Secret) else value for name, value in config.endpoint_params
    }
    clashing = sorted((form.keys() & configured.keys()) - {"grant_type"})
    if clashing:
        raise HttpError(
            f"endpoint_params of oauth2 must not set {clashing[0]}", retry=False, suspect="oauth2"
        )
    return {**form, **configured}


def _http_config(config: OAuth2, basic_auth: BasicAuth | None = None) -> HttpConfig:
    return HttpConfig(
        basic_auth=basic_auth,
        tls_config=config.tls_config,
        proxy_url=config.proxy_url,
        no_proxy=config.no_proxy,
        proxy_from_environment=config.proxy_from_environment,
        proxy_connect_header=config.proxy_connect_header,
    )


def token_of(answer: Answer, secrets: tuple[str, ...]) -> tuple[str, int]:
    """Return the header value from a token server's answer, and its lifetime in seconds (0 if unlimited).

    Raises HttpError, whose text quotes the server's error with the ``secrets`` masked.
    """
    refused = answer.status // 100 != 2  # noqa: PLR2004 - the 2xx answers
    try:
        reply = _read(answer)
    except ValueError, RecursionError:
        if not refused:
            raise HttpError(
                "no token: the answer of the token server cannot be read", suspect="oauth2"
            ) from None
        reply = {}
    error = reply.get("error") or ""
    if refused or error:
        detail = ": ".join(
            filter(None, (_shown(reply.get(name), secrets) for name in ("error", "error_description")))
        )
        is_transient = answer.status in _TRANSIENT_STATUSES or error in _TRANSIENT_ERRORS
        error_class = HttpError if is_transient else CredentialsRefusedError
        text = f"no token: the token server refuses with {answer.status}"
        raise error_class(f"{text} ({detail})" if detail else text, suspect="oauth2")
    token = reply.get("access_token")
    kind = reply.get("token_type") or "Bearer"
    if not token or not isinstance(token, str) or not isinstance(kind, str):
        raise HttpError("no token: the answer of the token server has no access_token", suspect="oauth2")
    header = f"{_TYPES.get(kind.lower(), kind)} {token}"
    if not (header.isascii() and header.isprintable()):
        raise HttpError("no token: the token has characters that no header can have", suspect="oauth2")
    return header, reply["expires_in"]


def _read(answer: Answer) -> dict[str, Any]:
    """Parse an answer in JSON or as a form, with ``expires_in`` as an integer. Raises ValueError."""
    text = answer.body.decode()
    if answer.headers.get("content-type", "").partition(";")[0].strip().lower() in _FORMS:
        reply: dict[str, Any] = dict(parse_qsl(text, keep_blank_values=True))
        try:
            reply["expires_in"] = _seconds(reply.get("expires_in"))
        except ValueError:
            reply["expires_in"] = 0
        return reply
    reply = json.loads(text)
    if not isinstance(reply, dict):
        raise ValueError  # noqa: TRY004 - as for everything else that cannot be read
    return {**reply, "expires_in": _seconds(reply.get("expires_in"))}


def _seconds(value: object) -> int:
    if value is None:
        return 0
    if isinstance(value, bool) or not isinstance(value, int | str) or len(str(value)) > len(str(1 << 63)):
        raise ValueError
    return min(int(value), _EXPIRES_S_MAX)


def _shown(text: object, secrets: tuple[str, ...]) -> str:
    if not isinstance(text, str):
        return ""
    text = without(text, secrets)
    return " ".join("".join(char if char.isprintable() else " " for char in text[:_DETAIL_CHARS]).split())
