"""Finds the region, the endpoint and the credentials of an AWS service through botocore."""

import asyncio
import logging
import os
import ssl
import weakref
from collections.abc import Callable, Mapping
from contextlib import closing
from copy import replace
from functools import cached_property, partial
from typing import TYPE_CHECKING, Any, Final

from amfast.client.errors import HttpError
from amfast.client.tls import make_context
from amfast.config.http import HttpConfig
from amfast.config.receivers.sns import Sigv4
from amfast.model.notification import NotifyError
from amfast.receivers.payload import shown
from amfast.receivers.requests import filled
from amfast.receivers.signature import Signer, signed
from amfast.runtime import extras
from amfast.runtime.disk_threads import IN_THREAD
from amfast.runtime.tasks import outcome_of

if TYPE_CHECKING:
    from botocore.awsrequest import AWSPreparedRequest
    from botocore.credentials import Credentials
    from botocore.session import Session

_log = logging.getLogger("amfast.dispatcher")

_WAIT_S: Final = 60
"""A server that issues credentials may take this long."""
_REJECTIONS: Final = ("AccessDenied", "ValidationError", "InvalidParameterValue", "PackedPolicyTooLarge")
"""The errors of STS that a session name or tags can cause."""


def check_can_sign() -> None:
    """Load botocore. Raises AmfastError if it is not installed."""
    extras.load("aws", "needs the package botocore", "botocore.session")


class Aws:
    """One AWS service and the credentials for it. What botocore has found is cached until it fails."""

    def __init__(self, service: str, sigv4: Sigv4, http: HttpConfig, now_ns: Callable[[], int]) -> None:
        self._new = partial(_Library, service, sigv4, http)
        self._now_ns = now_ns
        self._library: _Library | None = None
        self._turn = asyncio.Lock()
        self._in_thread: asyncio.Future[Any] | None = None
        """The latest call in a thread. It goes on when its attempt is cut off, and botocore takes one at a time."""

    async def address(self) -> str:
        """Return the endpoint of the service. Raises NotifyError."""
        return await self._ask(lambda library: library.address)

    async def sign(
        self, method: str, url: str, headers: Mapping[str, str], body: bytes | None
    ) -> Mapping[str, str]:
        """Return the headers of a request with its signature added. Raises NotifyError."""
        return await self._ask(
            lambda library: signed(library.signer(), self._now_ns(), method, url, headers, body)
        )

    def forget(self) -> None:
        """Drop the cached settings and credentials, because they may have been replaced."""
        self._library = None

    async def _ask[T](self, question: Callable[[_Library], T]) -> T:
        """Call botocore, in a thread if it may have to read files or contact servers."""
        if self._library is not None and self._library.has_credentials:
            return self._answer(question)
        async with self._turn:
            if self._in_thread is not None and not self._in_thread.done():
                await asyncio.wait([self._in_thread])
            # The process can end without this thread, so a server that hangs holds up no stop.
            call = asyncio.ensure_future(IN_THREAD(lambda: self._answer(question)))
            self._in_thread = call
            call.add_done_callback(asyncio.Future.exception)  # A retry reports what nobody has waited for.
            return await outcome_of(call)

    def _answer[T](self, question: Callable[[_Library], T]) -> T:
        from botocore.exceptions import BotoCoreError, ClientError  # noqa: PLC0415 - 13 MB for the few with AWS

        try:
            library = self._library = self._library or self._new()
            return question(library)
        except (BotoCoreError, ClientError, HttpError, OSError, ValueError) as error:
            self.forget()
            raise NotifyError(f"AWS: {shown(str(error))}", retry=True, suspect="aws_login") from None


def _send(http: HttpConfig, request: AWSPreparedRequest, **_event: object) -> object:
    """Make a request for credentials with our TLS context, for which botocore has no setting."""
    from botocore.httpsession import URLLib3Session  # noqa: PLC0415
    from botocore.utils import get_environ_proxies  # noqa: PLC0415

    context = make_context(http.tls_config)

    class Sender(URLLib3Session):  # type: ignore[misc]
        def _get_ssl_context(self) -> ssl.SSLContext:
            return context

        def _setup_proxy_ssl_context(self, _url: str) -> ssl.SSLContext:
            return context

        def _setup_ssl_cert(self, *_arguments: object) -> None:
            """Add none of the library's own authorities."""

    proxies = dict.fromkeys(("http", "https"), http.proxy_url.reveal()) if http.proxy_url else {}
    if http.proxy_from_environment:
        proxies = get_environ_proxies(request.url)
    with closing(Sender(proxies=proxies, timeout=_WAIT_S)) as sender:
        return sender.send(request)


def _assume_role(session: Session, credentials: Credentials, sigv4: Sigv4) -> object:
    """Fetch the credentials of the role from STS.

    Alertmanager 0.35 sends neither the session name nor the tags, so it pages although the role does not allow them.
    """
    from botocore.credentials import AssumeRoleCredentialFetcher  # noqa: PLC0415
    from botocore.exceptions import ClientError  # noqa: PLC0415

    def fetch(**optional: object) -> object:
        arguments = filled(ExternalId=sigv4.external_id, **optional)
        role = AssumeRoleCredentialFetcher(session.create_client, credentials, sigv4.role_arn, arguments)
        return role.fetch_credentials()

    tags = [{"Key": name, "Value": value} for name, value in sigv4.tags]
    try:
        return fetch(RoleSessionName=sigv4.session_name, Tags=tags)
    except ClientError as error:
        if not (sigv4.session_name or tags) or error.response["Error"].get("Code") not in _REJECTIONS:
            raise
        fetched = fetch()
        attrs = {"role_arn": sigv4.role_arn, "err": shown(str(error))}
        _log.warning("STS rejects sigv4.session_name or tags, so both were left out", extra={"attrs": attrs})
        return fetched


class _Library:
    """A botocore session with the configured settings. It finds the others itself, and renews expiring credentials."""

    def __init__(self, service: str, sigv4: Sigv4, http: HttpConfig) -> None:
        from botocore.config import Config  # noqa: PLC0415
        from botocore.session import Session  # noqa: PLC0415

        self._service = service
        self._sigv4 = sigv4
        self._session = session = Session(profile=sigv4.profile or None)
        # The parts of a session refer back to it, so it would stay after each reload and each failure.
        weakref.finalize(self, vars(session).clear)
        self._region = sigv4.region or os.environ.get("AWS_REGION") or session.get_config_variable("region")
        if not self._region:
            raise ValueError("the region is not known, set sigv4.region")
        session.set_default_client_config(Config(retries={"total_max_attempts": 1}))
        session.set_config_variable("region", self._region)
        tls = http.tls_config
        if not (tls.ca or tls.ca_file or tls.insecure_skip_verify):
            tls = replace(tls, ca_file=session.get_config_variable("ca_bundle") or "")
        session.register("before-send", partial(_send, replace(http, tls_config=tls)))

    @property
    def has_credentials(self) -> bool:
        """Whether credentials are at hand that need no renewal yet."""
        credentials = vars(self).get("_credentials")
        if credentials is None:
            return False
        return not (hasattr(credentials, "refresh_needed") and credentials.refresh_needed())

    @cached_property
    def _credentials(self) -> Credentials:
        from botocore.credentials import DeferredRefreshableCredentials  # noqa: PLC0415

        sigv4 = self._sigv4
        session = self._session
        if sigv4.access_key and sigv4.secret_key:
            session.set_credentials(sigv4.access_key, sigv4.secret_key.reveal())
        credentials = session.get_credentials()
        if credentials is None:
            raise ValueError("there are no credentials, here or where its library looks for them")
        if not sigv4.role_arn:
            return credentials
        return DeferredRefreshableCredentials(
            partial(_assume_role, session, credentials, sigv4), "assume-role"
        )

    @cached_property
    def address(self) -> str:
        """The endpoint of the service."""
        from botocore.configprovider import ConfiguredEndpointProvider  # noqa: PLC0415
        from botocore.loaders import create_loader  # noqa: PLC0415
        from botocore.regions import EndpointResolver  # noqa: PLC0415

        session = self._session
        configured = ConfiguredEndpointProvider(
            session.full_config, session.get_scoped_config(), self._service
        )
        if url := configured.provide():
            return str(url)
        endpoint = EndpointResolver(create_loader().load_data("endpoints")).construct_endpoint(
            self._service,
            self._region,
            use_dualstack_endpoint=session.get_config_variable("use_dualstack_endpoint"),
            use_fips_endpoint=session.get_config_variable("use_fips_endpoint"),
        )
        if endpoint is None:
            raise ValueError(f"{self._service} has no address in {self._region}")
        return f"https://{endpoint['hostname']}"

    def signer(self) -> Signer:
        """Return the current credentials."""
        frozen = self._credentials.get_frozen_credentials()
        return Signer(frozen.access_key, frozen.secret_key, frozen.token, self._region, self._service)
