"""Signs requests to AWS (Signature Version 4)."""

import hmac
import time
from collections.abc import Mapping
from functools import lru_cache
from hashlib import sha256
from typing import Final, NamedTuple
from urllib.parse import quote

from amfast.client.urls import in_parts, target_of

_NS: Final = 1_000_000_000
_ALGORITHM: Final = "AWS4-HMAC-SHA256"
_UNSIGNED: Final = "user-agent"
"""This header is not signed, because proxies change it."""


class Signer(NamedTuple):
    """The credentials of a signature, and the service that it is for."""

    key: str
    secret: str
    token: str | None
    region: str
    service: str


class _Unsigned(NamedTuple):
    """The parts of a signature that do not depend on the body. The three texts lack only a digest at their end."""

    headers: Mapping[str, str]
    request: str
    text: str
    authorization: str
    keyed: hmac.HMAC


def signed(
    signer: Signer, now_ns: int, method: str, url: str, headers: Mapping[str, str], body: bytes | None
) -> Mapping[str, str]:
    """Return the headers of a request with a signature made at ``now_ns``. Raises ValueError for an invalid URL."""
    unsigned = _unsigned(signer, now_ns // _NS, method, url, tuple(headers.items()))
    request = unsigned.request + sha256(body or b"").hexdigest()
    signature = unsigned.keyed.copy()
    signature.update((unsigned.text + sha256(request.encode()).hexdigest()).encode())
    return {**unsigned.headers, "Authorization": unsigned.authorization + signature.hexdigest()}


@lru_cache(10)
def _unsigned(
    signer: Signer, now_s: int, method: str, url: str, headers: tuple[tuple[str, str], ...]
) -> _Unsigned:
    """Prepare what the requests of one second share."""
    stamp = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(now_s))
    all_headers = dict(headers) | {"X-Amz-Date": stamp}
    if signer.token:
        all_headers["X-Amz-Security-Token"] = signer.token
    host, path, query = _canonical_url(url)
    values = {name.lower(): " ".join(value.split()) for name, value in all_headers.items()} | {"host": host}
    names = sorted(values.keys() - {_UNSIGNED})
    lines = [f"{name}:{values[name]}" for name in names]
    scope = f"{stamp[:8]}/{signer.region}/{signer.service}/aws4_request"
    return _Unsigned(
        all_headers,
        request="\n".join([method, path, query, *lines, "", ";".join(names), ""]),
        text=f"{_ALGORITHM}\n{stamp}\n{scope}\n",
        authorization=f"{_ALGORITHM} Credential={signer.key}/{scope}, SignedHeaders={';'.join(names)}, Signature=",
        keyed=hmac.new(_signing_key(signer.secret, scope), digestmod="sha256"),
    )


@lru_cache(10)
def _signing_key(secret: str, scope: str) -> bytes:
    """Derive the key for the signatures of one day."""
    key = f"AWS4{secret}".encode()
    for part in scope.split("/"):
        key = hmac.digest(key, part.encode(), "sha256")
    return key


@lru_cache(100)
def _canonical_url(url: str) -> tuple[str, str, str]:
    """Return the host, the path and the query in the form in which they are signed."""
    from botocore.utils import normalize_url_path  # noqa: PLC0415 - 13 MB for the few with AWS

    base_url, raw_query = in_parts(url)
    target = target_of(base_url)
    pairs = sorted(part.partition("=")[::2] for part in raw_query.removeprefix("?").split("&") if part)
    query = "&".join(f"{name}={value}" for name, value in pairs)
    return target.host_header, quote(normalize_url_path(target.path), safe="/~"), query
