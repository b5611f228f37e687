"""Connects to a node that needs TLS, a proxy or credentials (``--http.config.file``, or the environment)."""

import os
from collections.abc import Iterator
from http.client import HTTPConnection, HTTPSConnection
from pathlib import Path
from typing import Final
from urllib.parse import SplitResult, urlsplit

from amfast.client.credentials import own_headers
from amfast.client.errors import HttpError
from amfast.client.tls import make_context
from amfast.config.files import read_file_or_pipe
from amfast.config.http import HttpConfig, OAuth2
from amfast.config.lines import document, lines_of
from amfast.config.schema import ConfigWalk, YamlCursor, read_block
from amfast.matching.matcher import MatcherMode
from amfast.model.errors import AmfastError, ConfigError
from amfast.programs.tool.api import Direct, basic, host_of
from amfast.runtime.host_names import ascii_if_international

_DEFAULT: Final = HttpConfig(proxy_from_environment=True)


def load(path: str) -> HttpConfig:
    """Read an ``http_config`` from a file, in which file names are relative to its folder. Raises ConfigError.

    Without a file the defaults apply, and a proxy is taken from the environment.
    """
    if not path:
        return _DEFAULT
    walk = ConfigWalk(MatcherMode.FALLBACK, str(Path(path).parent))
    root = document(read_file_or_pipe(path, "the file of --http.config.file"), path)
    config = read_block(HttpConfig, YamlCursor(walk, root).based())
    if walk.problems:
        raise ConfigError("\n".join(lines_of(path, walk.problems)))
    if needed := next(config.references(), None):
        raise ConfigError(f"{path}: {needed} names something in a secret manager, and there is none")
    return config


class Configured:
    """A :class:`amfast.programs.tool.api.Transport` that follows an ``http_config``."""

    def __init__(self, config: HttpConfig, url: str, timeout_s: float) -> None:
        if config is not _DEFAULT and "@" in urlsplit(url).netloc:
            raise AmfastError("basic authentication and http.config.file are mutually exclusive")
        self._config = config
        self._timeout_s = timeout_s
        self._token = ""
        self.follows = config.follow_redirects

    def headers(self, url: SplitResult, *, is_foreign: bool) -> Iterator[tuple[str, str]]:
        """See :class:`amfast.programs.tool.api.Transport`."""
        yield from Direct().headers(url, is_foreign=is_foreign)
        proxy = self._proxy(url)
        if proxy is not None and proxy.username is not None and url.scheme == "http":
            yield "Proxy-Authorization", basic(proxy)
        try:
            yield from own_headers(self._config, is_foreign=is_foreign)
        except HttpError as error:
            raise AmfastError(str(error)) from None
        if self._config.oauth2 is not None and not is_foreign:
            yield "Authorization", self._authorize(self._config.oauth2)

    def connect(self, url: SplitResult, timeout_s: float) -> tuple[HTTPConnection, str]:
        """See :class:`amfast.programs.tool.api.Transport`."""
        proxy = self._proxy(url)
        address = host_of(url) if proxy is None else host_of(proxy)
        if url.scheme == "http":
            path_prefix = "" if proxy is None else f"http://{host_of(url)}"
            return HTTPConnection(address, timeout=timeout_s), path_prefix
        try:
            context = make_context(self._config.tls_config)
        except HttpError as error:
            raise AmfastError(str(error)) from None
        connection = HTTPSConnection(address, timeout=timeout_s, context=context)
        if proxy is not None:
            headers = self._config.proxy_connect_header
            tunnel_headers = {
                name: secret.reveal() for name, values in headers for secret in values if secret
            }
            if proxy.username is not None:
                tunnel_headers["Proxy-Authorization"] = basic(proxy)
            connection.set_tunnel(ascii_if_international(url.hostname or ""), url.port or 443, tunnel_headers)
        return connection, ""

    def _proxy(self, url: SplitResult) -> SplitResult | None:
        if self._config.proxy_url is None and not self._config.proxy_from_environment:
            return None
        from amfast.client.proxies import proxy_for  # noqa: PLC0415 - slow to load

        try:
            proxy_url = proxy_for(self._config, url.geturl(), os.environ)
        except HttpError as error:
            raise AmfastError(str(error)) from None
        if proxy_url is None:
            return None
        proxy = urlsplit(proxy_url)
        if proxy.scheme != "http":
            raise AmfastError(f"this tool can use proxies of http:// only, not of {proxy.scheme}://")
        return proxy if proxy.port else proxy._replace(netloc=f"{proxy.netloc}:80")

    def _authorize(self, oauth2: OAuth2) -> str:
        """The header with the token, which is fetched once."""
        if not self._token:
            from amfast.programs.tool.token import fetch  # noqa: PLC0415 - slow to load

            self._token = fetch(oauth2, self._timeout_s)
        return self._token
