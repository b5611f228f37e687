"""Signs the JWT assertion that a token server exchanges for a token (RFC 7523, RFC 7515)."""

from __future__ import annotations

import base64
import json
from typing import TYPE_CHECKING, Final

from amfast.client.errors import HttpError
from amfast.config.http import OAuth2
from amfast.runtime import extras

if TYPE_CHECKING:
    from cryptography.hazmat.primitives.hashes import HashAlgorithm

VALID_S: Final = 600


def check_can_sign() -> None:
    """Load the library that signs. Raises AmfastError when it is not there."""
    modules = (f"cryptography.hazmat.primitives.{part}" for part in ("serialization", "asymmetric.rsa"))
    extras.load("jwt", "oauth2 with signed assertions needs the package cryptography", *modules)


def signed_assertion(config: OAuth2, key: str, *, now_s: int, number: str) -> str:
    """Return a JWT that is valid from ``now_s``. ``key`` is an RSA key in PEM, and ``number`` is a unique id.

    Raises HttpError if the key cannot be used.
    """
    from cryptography.exceptions import UnsupportedAlgorithm  # noqa: PLC0415 - 20 MB for the few that sign
    from cryptography.hazmat.primitives import hashes, serialization  # noqa: PLC0415
    from cryptography.hazmat.primitives.asymmetric import padding, rsa  # noqa: PLC0415

    algorithms: dict[str, HashAlgorithm] = {
        "RS256": hashes.SHA256(),
        "RS384": hashes.SHA384(),
        "RS512": hashes.SHA512(),
    }
    algorithm = config.signature_algorithm or "RS256"
    try:
        private = serialization.load_pem_private_key(key.encode(), None)
    except ValueError, TypeError, UnsupportedAlgorithm:
        private = None
    if not isinstance(private, rsa.RSAPrivateKey):
        raise HttpError(
            "client_certificate_key is not an RSA key in PEM without a passphrase",
            retry=False,
            suspect="oauth2",
        )
    head = {"alg": algorithm, "typ": "JWT"}
    if config.client_certificate_key_id:
        head["kid"] = config.client_certificate_key_id
    text = f"{_part(_json(head))}.{_part(_json(_claims(config, now_s, number)))}"
    return f"{text}.{_part(private.sign(text.encode(), padding.PKCS1v15(), algorithms[algorithm]))}"


def _claims(config: OAuth2, now_s: int, number: str) -> dict[str, object]:
    claims: dict[str, object] = {
        "iss": config.iss or config.client_id,
        "sub": config.client_id,
        "jti": number,
        "aud": config.audience or config.token_url,
        "iat": now_s,
        "exp": now_s + VALID_S,
    }
    if config.scopes:
        claims["scope"] = " ".join(config.scopes)
    return {**claims, **(config.claims or {})}


def _json(value: object) -> bytes:
    try:
        return json.dumps(
            value, sort_keys=True, separators=(",", ":"), allow_nan=False, default=dict
        ).encode()
    except TypeError, ValueError:
        raise HttpError("the claims cannot be written as JSON", retry=False, suspect="oauth2") from None


def _part(content: bytes) -> str:
    return base64.urlsafe_b64encode(content).rstrip(b"=").decode()
