"""Decides what a redirect means for a message: it must go elsewhere, it has arrived, or a sign-in stands in its way.

Go follows 301 to 303 with a GET that has no body, and takes any 200 after that for a delivery.
"""

import re
from typing import Final
from urllib.parse import SplitResult, urljoin, urlsplit

from amfast.client.answers import Answer
from amfast.client.errors import HttpError
from amfast.client.redaction import parts_of, without

REDIRECTS: Final = (301, 302, 303, 307, 308)
_FOUND: Final = 302
_SEE_OTHER: Final = 303
_ACCEPTED: Final = 202
_NO_ACCESS: Final = (401, 403)
_ADDRESS_CHARS: Final = 200
_SIGN_IN: Final = re.compile(
    r"(?:log|sign)[-_]?(?:in|on)(?![a-z])|(?<![a-z])(?:sso|saml|o?auth|authorize|authenticate|openid)(?![a-z])"
)
_WAY_BACK: Final = re.compile(r"(?:^|&)(?:rd|next|continue|redirect_?ur[il]|return_?(?:to|url)|samlrequest)=")
"""A sign-in page gets the address to which it shall return in one of these parameters."""
_PASSWORD_FIELD: Final = re.compile(rb"""type\s*=\s*["']?password""", re.IGNORECASE)
_APPS_SCRIPT: Final = re.compile(r"/macros/(?:.+/)?echo")
"""Google Apps Script runs a script, and then redirects with 302 to its output at this path."""


def joined(url: str, location: str) -> str:
    """Return the target of a redirect. On the same host it keeps the name and password of ``url``. Raises HttpError."""
    try:
        old, new = urlsplit(url), urlsplit(urljoin(url, location))
        if old.hostname and not new.hostname:  # A port alone would lead to this machine.
            raise ValueError  # noqa: TRY301 - it is as malformed as what the parser refuses
    except ValueError:
        raise HttpError("the answer redirects to a malformed URL", retry=False, suspect="redirect") from None
    login, at, _ = old.netloc.rpartition("@")
    is_as_safe = new.hostname == old.hostname and new.scheme in (old.scheme, "https")
    if at and is_as_safe and "@" not in new.netloc:
        new = new._replace(netloc=f"{login}@{new.netloc}")
    return new.geturl()


def within_tls(url: str, target: str) -> str:
    """Return the address to request after a redirect, which never leads from https to http. Raises HttpError.

    A server behind a TLS terminator names itself by http, and perhaps by a port that speaks no TLS. So on the same
    host only the path and the query of such a target count.
    """
    old, new = urlsplit(url), urlsplit(target)
    if (old.scheme, new.scheme) != ("https", "http"):
        return target
    if new.hostname == old.hostname and (new.path or "/", new.query) != (old.path or "/", old.query):
        return new._replace(scheme="https", netloc=old.netloc).geturl()
    server = "".join(filter(str.isprintable, new.netloc.rpartition("@")[2][:_ADDRESS_CHARS]))
    raise HttpError(
        f"redirected from https to http://{server}, which would send the request in clear text: "
        "configure the final URL, or have the server redirect to https",
        retry=False,
        suspect="redirect",
    )


def has_moved(status: int, url: str, target: str) -> bool:
    """Return whether a message must be sent again to the target. Otherwise the target is a page to look at.

    302 and 303 may mean either. They mean a move if the target is the same resource under another scheme or host, or
    with another slash at its end.
    """
    if status not in (_FOUND, _SEE_OTHER):
        return True
    old, new = urlsplit(url), urlsplit(target)
    is_same = (old.path.rstrip("/"), old.query) == (new.path.rstrip("/"), new.query)
    return is_same and _endpoint(old) != _endpoint(new) and not is_sign_in(url, target)


def _endpoint(url: SplitResult) -> tuple[str, str, str]:
    return url.scheme, url.netloc.rpartition("@")[2].lower(), url.path or "/"


def is_sign_in(first: str, target: str) -> bool:
    """Return whether an address has marks of a sign-in page that the configured one does not have."""
    return bool(_marks(target) - _marks(first))


def _marks(url: str) -> set[str]:
    parts = urlsplit(url.lower())
    return {*_SIGN_IN.findall(f"{parts.hostname}{parts.path}"), *_WAY_BACK.findall(parts.query)}


def unfollowed(first: str, target: str, redirect: Answer) -> Answer:
    """Return a redirect with its address as the body, which is what an error quotes."""
    text = f"redirected to {address(first, target, redirect.secrets)}, and follow_redirects is false"
    return redirect._replace(body=text.encode())


def unless_sign_in(first: str, url: str, answer: Answer) -> Answer:
    """Return the answer at which redirects have ended. Raises HttpError if it is a sign-in page."""
    if _is_web_page(answer) and (is_sign_in(first, url) or _PASSWORD_FIELD.search(answer.body)):
        raise sign_in_error(first, url, answer.secrets)
    return answer


def sign_in_error(first: str, url: str, secrets: frozenset[str]) -> HttpError:
    """Return the error for a request that was redirected to a sign-in page."""
    return HttpError(
        f"redirected to the sign-in page {address(first, url, secrets)}: "
        "give credentials in http_config, or let the URL through without a sign-in",
        retry=False,
        suspect="redirect",
    )


def verdict(first: str, target: str, redirect: Answer, fetched: Answer | None) -> Answer:
    """Return the answer to a message after which the server has pointed to a page. Raises HttpError.

    ``fetched`` is that page, or None if it could not be fetched. The message is not sent again in any case, because it
    may have arrived.
    """
    is_script = _APPS_SCRIPT.search(urlsplit(target).path) is not None
    is_taken = is_script or redirect.status == _SEE_OTHER
    is_good = fetched is not None and fetched.status // 100 == 2  # noqa: PLR2004 - the 2xx answers
    redirected = f"redirected with {redirect.status} to {address(first, target, redirect.secrets)}"
    doubt = (
        f"{redirected}, so it is not certain that the message has arrived: "
        "if the receiver has moved, change its URL"
    )
    if fetched is not None and is_good and not _is_web_page(fetched):
        return fetched if is_taken else fetched._replace(doubt=doubt)
    if is_taken and (fetched is None or fetched.status not in _NO_ACCESS):
        return Answer(_ACCEPTED, b"", {}, redirect.secrets, "" if is_script else doubt)
    if fetched is None:
        outcome = "does not answer"
    elif is_good:
        outcome = "is a web page"
    else:
        outcome = f"answers {fetched.status}"
    raise HttpError(
        f"{redirected}, which {outcome}: check the URL and the credentials in http_config",
        retry=False,
        suspect="redirect",
    )


def _is_web_page(answer: Answer) -> bool:
    start = answer.body[:100].lstrip().lower()
    is_markup = start.startswith((b"<!doctype html", b"<html", b"<head", b"<body", b"<form"))
    # Some frameworks call every short text HTML.
    return is_markup or ("html" in answer.headers.get("content-type", "").lower() and b"<" in start)


def address(first: str, url: str, secrets: frozenset[str]) -> str:
    """Return an address for people, without its login, its query and what it has of the path of ``first``."""
    parts = urlsplit(url)
    path = without(parts.path.partition(";")[0], secrets | parts_of(first))
    text = f"{parts.scheme}://{parts.netloc.rpartition('@')[2]}{path}"[:_ADDRESS_CHARS]
    return "".join(filter(str.isprintable, text))
