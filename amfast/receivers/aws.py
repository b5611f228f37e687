"""What AWS's own library does for us: it finds region, address and credentials."""

from __future__ import annotations

import asyncio
import os
import ssl
from collections.abc import Callable, Mapping
from concurrent.futures import ThreadPoolExecutor
from functools import cached_property, partial
from typing import TYPE_CHECKING, Final, TypeVar

from amfast.config.http import HttpConfig
from amfast.config.receivers.sns import Sigv4
from amfast.model.notification import NotifyError
from amfast.receivers.payload import shown
from amfast.receivers.signature import Signer, signed
from amfast.runtime import extras

if TYPE_CHECKING:
    from botocore.credentials import Credentials

_WAIT_S: Final = 5
"""For a server that gives credentials."""

T = TypeVar("T")


def check_can_sign() -> None:
    """Load the library. Raises AmfastError when it is not there."""
    extras.load("aws", "needs the package botocore", "botocore.session")


class Aws:
    """One service of AWS, and who we are to it. What the library has found is kept until it fails."""

    def __init__(self, service: str, who: Sigv4, http: HttpConfig, now_ns: Callable[[], int]) -> None:
        self._new = partial(_Library, service, who, http)
        self._now_ns = now_ns
        self._library: _Library | None = None
        self._thread = ThreadPoolExecutor(1, "aws")

    async def address(self) -> str:
        """Where the service is. Raises NotifyError."""
        return await self._ask(lambda library: library.address)

    async def sign(
        self, method: str, url: str, headers: Mapping[str, str], body: bytes | None
    ) -> Mapping[str, str]:
        """The headers of a request, with those that sign it. Raises NotifyError."""
        return await self._ask(
            lambda library: signed(library.signer(), self._now_ns(), method, url, headers, body)
        )

    def forget(self) -> None:
        """Look for everything anew the next time: it may have been replaced."""
        self._library = None

    async def _ask(self, question: Callable[[_Library], T]) -> T:
        """Have a question answered, in a thread if it may take files and servers."""
        if self._library is not None and self._library.has_credentials:
            return self._answer(question)
        return await asyncio.get_running_loop().run_in_executor(self._thread, self._answer, question)

    def _answer(self, question: Callable[[_Library], T]) -> T:
        from botocore.exceptions import BotoCoreError, ClientError  # noqa: PLC0415 - 13 MB for the few with AWS

        try:
            library = self._library = self._library or self._new()
            return question(library)
        except (BotoCoreError, ClientError, OSError, ValueError) as error:
            self.forget()
            raise NotifyError(f"AWS: {shown(str(error))}", retry=True) from None


class _Library:
    """The library, told what the configuration says. All else it finds itself, and renews credentials that end."""

    def __init__(self, service: str, who: Sigv4, http: HttpConfig) -> None:
        from botocore.config import Config  # noqa: PLC0415
        from botocore.session import Session  # noqa: PLC0415

        self._service = service
        self._who = who
        self._session = session = Session(profile=who.profile or None)
        self._region = who.region or os.environ.get("AWS_REGION") or session.get_config_variable("region")
        if not self._region:
            raise ValueError("the region is not known, set sigv4.region")
        proxy = http.proxy_url.reveal() if http.proxy_url else ""
        how = Config(
            connect_timeout=_WAIT_S,
            read_timeout=_WAIT_S,
            retries={"total_max_attempts": 1},
            proxies=None if http.proxy_from_environment else {"http": proxy, "https": proxy} if proxy else {},
        )
        session.set_default_client_config(how)
        session.set_config_variable("region", self._region)
        tls = http.tls_config
        trusted = tls.ca_file or session.get_config_variable("ca_bundle")
        trusted = trusted or ssl.get_default_verify_paths().cafile  # the library has a list of its own
        session.set_config_variable("ca_bundle", False if tls.insecure_skip_verify else trusted)

    @property
    def has_credentials(self) -> bool:
        """Whether there are some that need not be renewed yet."""
        found = vars(self).get("_credentials")
        return found is not None and not (hasattr(found, "refresh_needed") and found.refresh_needed())

    @cached_property
    def _credentials(self) -> Credentials:
        from botocore.credentials import (  # noqa: PLC0415
            AssumeRoleCredentialFetcher,
            DeferredRefreshableCredentials,
        )

        who, session = self._who, self._session
        if who.access_key and who.secret_key:
            session.set_credentials(who.access_key, who.secret_key.reveal())
        found = session.get_credentials()
        if found is None:
            raise ValueError("there are no credentials, here or where its library looks for them")
        if not who.role_arn:
            return found
        more = {"ExternalId": who.external_id} if who.external_id else None
        role = AssumeRoleCredentialFetcher(session.create_client, found, who.role_arn, more)
        return DeferredRefreshableCredentials(role.fetch_credentials, "assume-role")

    @cached_property
    def address(self) -> str:
        """Where the service is."""
        from botocore.configprovider import ConfiguredEndpointProvider  # noqa: PLC0415
        from botocore.loaders import create_loader  # noqa: PLC0415
        from botocore.regions import EndpointResolver  # noqa: PLC0415

        session = self._session
        named = ConfiguredEndpointProvider(session.full_config, session.get_scoped_config(), self._service)
        if url := named.provide():
            return str(url)
        known = EndpointResolver(create_loader().load_data("endpoints")).construct_endpoint(
            self._service,
            self._region,
            use_dualstack_endpoint=session.get_config_variable("use_dualstack_endpoint"),
            use_fips_endpoint=session.get_config_variable("use_fips_endpoint"),
        )
        if known is None:
            raise ValueError(f"{self._service} has no address in {self._region}")
        return f"https://{known['hostname']}"

    def signer(self) -> Signer:
        """Who we are at this moment."""
        found = self._credentials.get_frozen_credentials()
        return Signer(found.access_key, found.secret_key, found.token, self._region, self._service)
