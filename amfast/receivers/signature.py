"""How AWS wants requests to be signed (Signature Version 4)."""

from __future__ import annotations

import hmac
import time
from collections.abc import Mapping
from functools import lru_cache
from hashlib import sha256
from typing import Final, NamedTuple
from urllib.parse import quote

from amfast.client.urls import in_parts, target_of

_NS: Final = 1_000_000_000
_HOW: Final = "AWS4-HMAC-SHA256"
_UNSIGNED: Final = "user-agent"
"""A header that proxies change."""


class Signer(NamedTuple):
    """Who signs, and for which service."""

    key: str
    secret: str
    token: str | None
    region: str
    service: str


def signed(
    signer: Signer, now_ns: int, method: str, url: str, headers: Mapping[str, str], body: bytes | None
) -> Mapping[str, str]:
    """The headers of a request with those that sign it at a time. Raises ValueError for a URL that is none."""
    stamp = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime(now_ns // _NS))
    all_headers = {**headers, "X-Amz-Date": stamp}
    if signer.token:
        all_headers["X-Amz-Security-Token"] = signer.token
    host, path, query = _place(url)
    said = {name.lower(): " ".join(value.split()) for name, value in all_headers.items()} | {"host": host}
    names = sorted(said.keys() - {_UNSIGNED})
    lines = [f"{name}:{said[name]}" for name in names]
    request = "\n".join([method, path, query, *lines, "", ";".join(names), sha256(body or b"").hexdigest()])
    scope = f"{stamp[:8]}/{signer.region}/{signer.service}/aws4_request"
    text = f"{_HOW}\n{stamp}\n{scope}\n{sha256(request.encode()).hexdigest()}"
    signature = hmac.digest(_seal(signer.secret, scope), text.encode(), "sha256").hex()
    who = f"Credential={signer.key}/{scope}, SignedHeaders={';'.join(names)}, Signature={signature}"
    return {**all_headers, "Authorization": f"{_HOW} {who}"}


@lru_cache(10)
def _seal(secret: str, scope: str) -> bytes:
    """The key that signatures of one day are made with."""
    seal = f"AWS4{secret}".encode()
    for part in scope.split("/"):
        seal = hmac.digest(seal, part.encode(), "sha256")
    return seal


@lru_cache(100)
def _place(url: str) -> tuple[str, str, str]:
    """Host, path and query as they are signed."""
    from botocore.utils import normalize_url_path  # noqa: PLC0415 - 13 MB for the few with AWS

    place, asked = in_parts(url)
    target = target_of(place)
    pairs = sorted(part.partition("=")[::2] for part in asked.removeprefix("?").split("&") if part)
    query = "&".join(f"{name}={value}" for name, value in pairs)
    return target.host_header, quote(normalize_url_path(target.path), safe="/~"), query
