"""The form of a service's webhooks, by which the service is recognised and its rate is counted."""

from __future__ import annotations

import re
from typing import Final

from amfast.model.lazy_regex import lazy_regex
from amfast.model.named_tuple import NamedTuple

_URL: Final = lazy_regex(r"(?is)(https?)://(?:[^/?#]*@)?([^/?#]*)([^?#]*)(\?[^#]+)?")
_USUAL_PORTS: Final = {"http": ":80", "https": ":443"}


class PlainUrl(NamedTuple):
    """A URL without what a server does not tell apart: the case of its host, a usual port, a last slash, a login."""

    scheme: str
    host: str
    target: str
    """The path and the query."""

    def __str__(self) -> str:
        return f"{self.scheme}://{self.host}{self.target}"


def plain_url(text: str) -> PlainUrl | None:
    """The parts of a URL; None if the text is no URL."""
    if (url := _URL.match(text)) is None:
        return None
    scheme = url[1].lower()
    host = url[2].lower().removesuffix(_USUAL_PORTS[scheme]).removesuffix(".")
    return PlainUrl(scheme, host, url[3].rstrip("/") + (url[4] or ""))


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

    def fits(self, url: PlainUrl) -> bool:
        """Whether a URL leads to this service."""
        if self.telltale and re.search(self.telltale, url.target):
            return True
        return bool(self.hosts and re.fullmatch(self.hosts, url.host) and re.match(self.target, url.target))

    def counted_in(self, url: PlainUrl) -> PlainUrl:
        """The same URL for all that count against one rate. A proxy stays apart, because it may fail by itself."""
        if self.target and (webhook := re.search(self.target, url.target)):
            url = url._replace(target=url.target[: webhook.start()] + webhook.expand(self.counted))
        if self.usual_host and re.fullmatch(self.hosts, url.host):
            return PlainUrl("https", self.usual_host, url.target)
        return url
