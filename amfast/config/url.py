"""Checks and prints URLs as Go's ``net/url`` does.

See docs/development/alertmanager/configuration.md, URLs.
"""

import ipaddress
import re
from dataclasses import dataclass
from typing import Final
from urllib.parse import quote, unquote_to_bytes

_BAD_ESCAPE: Final = r"%(?![0-9a-fA-F]{2})"
_USER: Final = r"(?:[A-Za-z0-9\-._:~!$&'()*+,;=@]|%[0-9a-fA-F]{2})*"
_HOST_CHAR = r"[A-Za-z0-9\-._~!$&'()*+,;=<>\"]|[^\x00-\x7f]|%[89a-fA-F][0-9a-fA-F]"
_HOST: Final = rf"(?:(?:{_HOST_CHAR}|:)*:[0-9]*|(?:{_HOST_CHAR})*)"
_BRACKETED: Final = r"\[[^\]%]*(?:%25[^\]]*)?\](?::[0-9]*)?"
_USUAL = re.compile(r"https?://[A-Za-z0-9.-]+(?::[0-9]+)?(?:/[A-Za-z0-9._~/-]*)?", re.ASCII)
"""URLs that need no closer look."""
_SCHEME = re.compile(r"[A-Za-z][A-Za-z0-9+\-.]*:")

URL_CHARS_MAX: Final = 16 << 10
_PLAIN: Final = "-_.~"
_PATH: Final = _PLAIN + "$&+,/:;=@"
_PATH_AS_GIVEN: Final = r"(?:[A-Za-z0-9\-_.~!$&'()*+,;=:@\[\]/]|%[0-9a-fA-F]{2})*"
_FRAGMENT_AS_GIVEN: Final = r"(?:[A-Za-z0-9\-_.~!$&'()*+,;=:@\[\]/?]|%[0-9a-fA-F]{2})*"
_HOST_SAFE: Final = _PLAIN + "!$&'()*+,;=:[]<>\"%"
_MASK: Final = "xxxxx"
_QUERY_VALUE: Final = re.compile(r"(?:^|(?<=&))([^&=]*=|(?=[^&=]+(?:&|$)))([^&]+)")
"""A name with its ``=``, and its value. A parameter without ``=`` is all value, as it may be a token."""


@dataclass(frozen=True, slots=True, repr=False)
class Url:
    """A URL as it is printed. Only :meth:`reveal` shows its password and the values of its query."""

    _text: str

    def reveal(self) -> str:
        """The URL with its secrets."""
        return self._text

    def password(self) -> str:
        """The password as it stands in the URL, or an empty text."""
        return self._login().partition(":")[2]

    def secrets(self) -> list[str]:
        """What :meth:`shown` masks, as it stands in the URL."""
        values = [value for _, value in _QUERY_VALUE.findall(self._around_query()[1])]
        return list(filter(None, [self.password(), *values]))

    def _around_query(self) -> tuple[str, str, str]:
        """The text up to the query, the query without its ``?``, and the rest."""
        address, hash_sign, fragment = self._text.partition("#")
        base, question, query = address.partition("?")
        return base + question, query, hash_sign + fragment

    def _login(self) -> str:
        return re.split(r"[/?#]", self._without_scheme(), maxsplit=1)[0].rpartition("@")[0]

    def _without_scheme(self) -> str:
        """The address of a proxy loads even if somebody has forgotten the scheme."""
        return self._text.split("://", 1)[-1]

    def shown(self) -> str:
        """The URL with its password and the values of its query masked."""
        base, query, fragment = self._around_query()
        login = self._login()
        name, colon, _ = login.partition(":")
        if colon:
            base = base.replace(f"{login}@", f"{name}:{_MASK}@", 1)
        return base + _QUERY_VALUE.sub(rf"\g<1>{_MASK}", query) + fragment

    def __repr__(self) -> str:
        return f"Url({self.shown()!r})"

    def with_slash(self) -> Url:
        """The URL with a slash at the end of its path."""
        end = re.search(r"[?#]|$", self._text)
        path_end = end.start() if end else len(self._text)
        if self._text[:path_end].endswith("/"):
            return self
        return Url(f"{self._text[:path_end]}/{self._text[path_end:]}")


def url_problem(text: str) -> str | None:
    """Why a text is no absolute http or https URL, without quoting it; None if it is one."""
    if len(text) > URL_CHARS_MAX:
        return f"the URL has more than {URL_CHARS_MAX} characters"
    if _USUAL.fullmatch(text):
        return None
    if any(char < " " or char == "\x7f" for char in text):
        return "the URL holds a control character"
    scheme, colon, rest = text.partition(":")
    if not colon or scheme.lower() not in ("http", "https"):
        return "the URL must start with http:// or https://"
    if not re.split(r"[?#]", rest, maxsplit=1)[0].startswith("//"):
        return "the URL has no host"
    return _authority_problem(rest) or _escape_problem(rest)


def proxy_problem(text: str) -> str | None:
    """Why a text cannot be the URL of a proxy. Every scheme is allowed."""
    if any(char < " " or char == "\x7f" for char in text):
        return "the URL holds a control character"
    scheme = _SCHEME.match(text)
    if scheme is None and ":" in text.partition("/")[0]:
        return "the URL needs a scheme, such as http:// or socks5://"
    rest = text[scheme.end() :] if scheme else text
    if rest.startswith("//") and re.split(r"[/?#]", rest[2:], maxsplit=1)[0]:
        return _authority_problem(rest) or _escape_problem(rest)
    return _escape_problem(rest)


def _authority_problem(rest: str) -> str | None:
    user, _, host = re.split(r"[/?#]", rest[2:], maxsplit=1)[0].rpartition("@")
    if not host:
        return "the URL has no host"
    if not re.fullmatch(_USER, user) or not (re.fullmatch(_HOST, host) or _is_bracketed(host)):
        return "the URL's host, port or user is malformed"
    return None


def _is_bracketed(host: str) -> bool:
    """Whether a host is an IPv6 address in brackets, perhaps with a zone and a port."""
    if not re.fullmatch(_BRACKETED, host):
        return False
    try:
        ipaddress.IPv6Address(host[1:].partition("]")[0].partition("%25")[0])
    except ValueError:
        return False
    return True


def _escape_problem(rest: str) -> str | None:
    path, _, fragment = rest.partition("#")
    path = path.partition("?")[0]
    if path.startswith("//"):
        path = path[2:].partition("/")[2]
    if re.search(_BAD_ESCAPE, path) or re.search(_BAD_ESCAPE, fragment):
        return "the URL holds a % that is no escape"
    return None


def normal_url(text: str) -> Url:
    """A valid URL in the form in which Go prints it."""
    scheme, colon, rest = text.partition(":") if _SCHEME.match(text) else ("", "", text)
    rest, hash_sign, fragment = rest.partition("#")
    rest, question, query = rest.partition("?")
    authority = ""
    if rest.startswith("//"):
        authority, slash, path = rest[2:].partition("/")
        rest = slash + path
        user, at_sign, host = authority.rpartition("@")
        authority = f"//{_user(user)}{at_sign}{quote(host, safe=_HOST_SAFE)}"
    is_well_escaped = re.fullmatch(_PATH_AS_GIVEN, rest)
    path = rest if is_well_escaped else quote(unquote_to_bytes(rest), safe=_PATH)
    if not re.fullmatch(_FRAGMENT_AS_GIVEN, fragment):
        fragment = quote(unquote_to_bytes(fragment), safe=_PATH + "?!()*")
    hash_sign = hash_sign if fragment else ""
    return Url(f"{scheme.lower()}{colon}{authority}{path}{question}{query}{hash_sign}{fragment}")


def _user(text: str) -> str:
    """Escape the name and, behind the first colon, the password."""
    return ":".join(quote(unquote_to_bytes(part), safe=_PLAIN + "$&+,;=") for part in text.split(":", 1))
