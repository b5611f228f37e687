"""Signs the JWT assertion that a token server exchanges for a token (RFC 7523, RFC 7515)."""

import json
from typing import Final

from amfast.client.errors import HttpError
from amfast.config.http import OAuth2
from amfast.runtime import extras

VALID_S: Final = 600


def check_can_sign() -> None:
    """Load the library that signs. Raises AmfastError when it is not there."""
    extras.load("jwt", "oauth2 with signed assertions needs PyJWT and cryptography", "cryptography", "jwt")


def signed_assertion(config: OAuth2, key: str, *, now_s: int, number: str) -> str:
    """Return a JWT that is valid from ``now_s``. ``key`` is an RSA key in PEM, and ``number`` is a unique id.

    Raises HttpError if the key cannot be used.
    """
    import jwt  # noqa: PLC0415 - 20 MB for the few that sign

    claims = _json(_claims(config, now_s, number))
    head = {"kid": config.client_certificate_key_id} if config.client_certificate_key_id else {}
    try:
        return jwt.PyJWS().encode(
            claims, jwt.Key.load(key, config.signature_algorithm or "RS256"), headers=head
        )
    except jwt.InvalidKeyError, AttributeError:  # A public key loads, but has no method to sign.
        text = "client_certificate_key is not an RSA key in PEM without a passphrase"
        raise HttpError(text, retry=False, suspect="oauth2") from None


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
