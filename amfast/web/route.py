"""What is declared of each route of the web server. ``route_table.py`` has the declarations."""

from dataclasses import KW_ONLY, dataclass
from enum import Enum, auto
from typing import Final

from amfast.model.permission import Permission
from amfast.web.message import Handler

API_PATH: Final = "/api/v2/"


class Slots(Enum):
    """How a GET counts against ``--web.get-concurrency`` and ``--web.timeout``."""

    USUAL = auto()
    CLUSTER = auto()
    """It may wait seconds for a frozen peer, so it takes one of a second set of slots and delays no list."""
    SCRAPE = auto()
    """It takes one of a third set of slots, so that slow lists cannot hide an overload from the monitoring."""
    SHARED = auto()
    """Concurrent requests mostly share one response, and need no slot while they wait for it."""
    PROBE = auto()
    """It is answered at once and takes none. Behind slow requests, a node that works would seem dead."""
    STREAM = auto()
    """It goes on until one side leaves, so it is neither limited nor timed."""


@dataclass(frozen=True, slots=True)
class WebRoute:
    """One method of one path. The path is without the route prefix.

    In the API, a last segment such as ``{silenceID}`` stands for any. Elsewhere the patterns are those of
    ``router.py``. Both are spelt as the labels of Alertmanager's metrics.
    """

    method: str
    path: str
    handler: Handler
    permission: Permission
    _: KW_ONLY
    slots: Slots = Slots.USUAL
    filters_alerts: bool = True
    """Whether the matchers of its query are tried on alerts, so that their product is limited."""
    is_lenient: bool = False
    """Whether it ignores a parameter that cannot be read, as Alertmanager does."""
    is_always_tagged: bool = False
    """Whether its answers have an ``ETag`` even if the client has sent none."""
    counted_as: str = ""
    """The label ``handler`` of its metrics, if that is not its path."""

    @property
    def label(self) -> str:
        return self.counted_as or self.path

    @property
    def is_of_api(self) -> bool:
        return self.path.startswith(API_PATH)
