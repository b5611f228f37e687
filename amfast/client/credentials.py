"""Builds the headers that ``http_config`` adds to requests: credentials and custom headers.

See docs/development/alertmanager/configuration.md, HTTP clients.
"""

import base64
import re
from collections.abc import Iterator, Mapping
from typing import Final
from urllib.parse import urlsplit

from amfast.client.errors import HttpError
from amfast.config.files import NOT_UTF8, read_secret
from amfast.config.headers import canonical
from amfast.config.http import HttpConfig
from amfast.config.kinds import Secret

_SENSITIVE: Final = frozenset(
    ("Authorization", "Www-Authenticate", "Cookie", "Cookie2", "Proxy-Authorization", "Proxy-Authenticate")
)
"""These headers must not follow a redirect to another domain."""
_CREDENTIAL: Final = re.compile("auth|token|key|cookie", re.IGNORECASE)
"""Integrations send their credentials in headers with such names."""


def own_headers(config: HttpConfig, *, is_foreign: bool) -> Iterator[tuple[str, str]]:
    """Yield the names and values of the headers, in order. Files are read for each request. Raises HttpError.

    ``is_foreign`` means that a redirect has left the original domain, so that secrets are withheld.
    """
    if not is_foreign and (authorization := _authorization(config)) is not None:
        yield "Authorization", authorization
    for name, header in config.http_headers or ():
        if is_foreign and canonical(name) in _SENSITIVE:
            continue
        for value in header.values:
            yield name, value
        if is_foreign:
            continue
        for secret in header.secrets:
            yield name, _reveal(secret)
        for file in header.files:
            yield name, _content(file)


def without_credentials(headers: Mapping[str, str]) -> dict[str, str]:
    """Return those of an integration's headers that may follow a redirect to another domain."""
    return {name: value for name, value in headers.items() if not _CREDENTIAL.search(name)}


def is_static(config: HttpConfig) -> bool:
    """Return whether the headers never change, because none of them comes from a file or a token server."""
    basic = config.basic_auth
    authorization = config.authorization
    return not (
        config.oauth2
        or (basic and (basic.username_file or basic.password_file))
        or (authorization and authorization.credentials_file)
        or any(header.files for _, header in config.http_headers or ())
    )


def _authorization(config: HttpConfig) -> str | None:
    if config.basic_auth is not None:
        basic = config.basic_auth
        name = basic.username
        if basic.username_file:
            name = _content(basic.username_file)
        password = secret_text(basic.password, basic.password_file)
        return f"Basic {base64.b64encode(f'{name}:{password}'.encode()).decode()}"
    if config.authorization is not None:
        authorization = config.authorization
        return (
            f"{authorization.type} {secret_text(authorization.credentials, authorization.credentials_file)}"
        )
    return None


def secret_text(secret: Secret | None, file: str) -> str:
    """Return a secret from its file, or else from the configuration. Raises HttpError."""
    return _content(file) if file else _reveal(secret)


def _reveal(secret: Secret | None) -> str:
    return "" if secret is None else secret.reveal()


def _content(path: str) -> str:
    try:
        return read_secret(path)
    except OSError as error:
        raise HttpError(
            f"cannot read {path}: {error.strerror or type(error).__name__}", suspect="file"
        ) from None
    except UnicodeDecodeError:
        raise HttpError(f"{path} {NOT_UTF8}", suspect="file") from None


def host_of(url: str) -> str:
    """Return the host of a URL in lower case, or an empty string if it has none."""
    try:
        return (urlsplit(url).hostname or "").lower()
    except ValueError:
        return ""


def left_domain(first: str, target: str) -> bool:
    """Return whether a redirect leads to a host that is neither the first one nor one of its subdomains."""
    parent, host = host_of(first), host_of(target)
    return host != parent and (":" in host or not host.endswith(f".{parent}"))
