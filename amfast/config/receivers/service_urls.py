"""The form of a service's webhooks, by which the service is recognised and its rate is counted."""

import re
from typing import Final, NamedTuple

_URL: Final = re.compile(r"(?is)(https?)://([^/?#]*@)?([^/?#]*)([^?#]*)(\?[^#]+)?")
_USUAL_PORTS: Final = {"http": ":80", "https": ":443"}


class PlainUrl(NamedTuple):
    """A URL without what a server does not tell apart: the case of its host, a usual port, a last slash."""

    scheme: str
    login: str
    """The user and the password with their ``@``, or empty."""
    host: str
    target: str
    """The path and the query."""

    def __str__(self) -> str:
        return f"{self.scheme}://{self.login}{self.host}{self.target}"


def plain_url(text: str) -> PlainUrl | None:
    """The parts of a URL; None if the text is no URL."""
    if (url := _URL.match(text)) is None:
        return None
    scheme = url[1].lower()
    host = url[3].lower().removesuffix(_USUAL_PORTS[scheme]).removesuffix(".")
    return PlainUrl(scheme, url[2] or "", host, url[4].rstrip("/") + (url[5] or ""))


class ServiceUrl(NamedTuple):
    """How the webhooks of a service look. ``hosts``, ``target`` and ``telltale`` are regular expressions."""

    hosts: str
    target: str = ""
    """Finds the webhook in the path and the query."""
    counted: str = r"\g<0>"
    """What the service counts by, of the match of ``target``. Whatever follows the match does not count."""
    usual_host: str = ""
    """Stands for all ``hosts``, if they are names of one server."""
    telltale: str = ""
    """A path that shows the service on any host, such as a proxy's."""
    uncounted: tuple[str, ...] = ()
    """The service's own parameters of the query, by which it is known not to count."""

    def fits(self, url: PlainUrl) -> bool:
        """Whether a URL leads to this service."""
        if self.telltale and re.search(self.telltale, url.target):
            return True
        return bool(self.hosts and re.fullmatch(self.hosts, url.host) and re.match(self.target, url.target))

    def counted_in(self, url: PlainUrl) -> PlainUrl:
        """The same URL for all that count against one rate. A proxy stays apart, because it may fail by itself.

        An address that only resembles the service's may be a gateway, which tells teams apart by anything in the URL.
        """
        if not (self.target and (webhook := re.search(self.target, url.target))):
            return url
        if not self.fits(url):
            path, _, query = url.target.partition("?")
            kept = "&".join(part for part in query.split("&") if part.partition("=")[0] not in self.uncounted)
            return url._replace(target=re.sub(self.target, self.counted, path) + (kept and f"?{kept}"))
        target = url.target[: webhook.start()] + webhook.expand(self.counted)
        if not re.fullmatch(self.hosts, url.host):
            return url._replace(target=target)
        return PlainUrl("https", "", self.usual_host or url.host, target)
