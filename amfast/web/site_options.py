"""What the flags say about the site."""

from collections.abc import Callable

from msgspec import Struct, field

from amfast.matching.matcher import MatcherMode
from amfast.web.access.origins import AllowedOrigins
from amfast.web.message import Headers
from amfast.web.ports import BuildInfo


class SiteOptions(Struct, frozen=True):
    """The options of the site. ``route_prefix`` begins with a slash, and ends without one unless it is ``/``.

    Without ``timeout_ns``, requests have no time limit.
    """

    build: BuildInfo
    route_prefix: str = "/"
    gets_max: int = 8
    timeout_ns: int = 0
    mode: MatcherMode = MatcherMode.FALLBACK
    origins: AllowedOrigins = field(default_factory=AllowedOrigins)
    external_url: str = ""
    page_title: str = ""
    configured_headers: Callable[[], Headers] = tuple
    """This returns the headers of ``--web.config.file``, which may change while the node runs."""

    @property
    def prefix(self) -> str:
        """What stands before the path of each route; empty without a route prefix."""
        return self.route_prefix.rstrip("/")
