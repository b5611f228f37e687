"""A request to each route of the web server, and the CPU time that it costs a node."""

import json
import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import KW_ONLY, dataclass, field
from urllib.parse import quote

from alert_feed import RefusedError
from wide_site import BATCH, PUT_OFF_S, Site

_READING_S = 0.15
_SLOW_READING_S = 1.0
"""For so long, a request is repeated until there have been a few."""
_FEW = 3
_GZIP = {"Accept-Encoding": "gzip"}
_ONE_ALERT = "filter=instance%3Dhost-1"


@dataclass(frozen=True, slots=True)
class Request:
    """One row of the table."""

    route: str
    """The method and the path, as the table of routes has them."""
    detail: str = ""
    _: KW_ONLY
    target: Callable[[Site], str] | str = ""
    """The path with its query, or only the query. A function may prepare the node, which is not timed."""
    body: Callable[[Site], bytes] | None = None
    headers: Mapping[str, str] = field(default_factory=dict)
    status: int = 200
    changes: int = 0
    """How often it is sent if it changes the node, so that both programs go on holding the same."""
    after_new_alert: bool = False
    """Each follows a new alert, which counts too, so that no answer can be that of the request before."""
    is_own: bool = False
    """Whether Alertmanager lacks it."""

    @property
    def title(self) -> str:
        return f"`{self.route}`" + (f", {self.detail}" if self.detail else "")

    def made_for(self, site: Site) -> tuple[str, str, bytes | None, Mapping[str, str]]:
        method, path = self.route.split()
        target = self.target if isinstance(self.target, str) else self.target(site)
        if not target.startswith("/"):
            target = f"{path}?{target}".removesuffix("?")
        return method, target, self.body(site) if self.body else None, self.headers


def _filters(site: Site) -> str:
    return site.filters


def _new_alerts(count: int) -> Callable[[Site], bytes]:
    return lambda site: site.alerts(site.unused() for _ in range(count))


def _alert_of_a_script(site: Site) -> bytes:
    return json.dumps([site.shape.alert(site.unused(), site.teams)]).encode()


def _new_silence(site: Site) -> bytes:
    return json.dumps(site.shape.silence(site.unused())).encode()


def _edited_silence(site: Site) -> bytes:
    silence = json.loads(site.ask("GET", f"/api/v2/silence/{site.add_silence()}")[1])
    return json.dumps(silence | {"comment": "It takes longer."}).encode()


def _recurring_silence(site: Site) -> bytes:
    return json.dumps({"id": site.add_recurring_silence()}).encode()


def _skipped_window(site: Site) -> bytes:
    return json.dumps(site.add_skipped_window()).encode()


_READS = (
    Request("GET /api/v2/alerts"),
    Request("GET /api/v2/alerts", "with gzip", headers=_GZIP),
    Request("GET /api/v2/alerts", "filtered", target=_filters),
    Request("GET /api/v2/alerts", "one instance", target=_ONE_ALERT),
    Request("GET /api/v2/alerts", "not muted", target="silenced=false&inhibited=false"),
    Request("GET /api/v2/alerts", "of some receivers", target="receiver=team-1.*"),
    Request("GET /api/v2/alerts/groups"),
    Request("GET /api/v2/alerts/groups", "filtered", target=_filters),
    Request("GET /api/v2/alerts/groups", "of some receivers", target="receiver=team-1.*"),
    Request("GET /api/v2/silences"),
    Request("GET /api/v2/silences", "filtered", target="filter=instance%3Dhost-2"),
    Request("GET /api/v2/silence/{silenceID}", target=lambda site: f"/api/v2/silence/{site.silence_ids[1]}"),
    Request("GET /api/v2/status"),
    Request("GET /api/v2/receivers"),
    Request("GET /metrics"),
    Request("GET /metrics", "with gzip", headers=_GZIP),
    *(Request(f"{method} /-/{probe}") for probe in ("healthy", "ready") for method in ("GET", "HEAD")),
    Request("GET /"),
)
_REFUSALS = (
    Request("GET /assets/*path", target="/assets/none", status=404),
    Request("GET /debug/*subpath", target="/debug/none", status=404),
    Request("POST /debug/*subpath", target="/debug/none", status=404),
    *(Request(f"GET /api/v1/{name}", status=410) for name in ("status", "receivers", "alerts", "silences")),
    *(Request(f"POST /api/v1/{name}", status=410) for name in ("alerts", "silences")),
    *(
        Request(f"{method} /api/v1/silence/:sid", target="/api/v1/silence/1", status=410)
        for method in ("GET", "DELETE")
    ),
)
_OWN_READS = (
    Request("GET /api/v2/alerts/groups/summary", is_own=True),
    Request("GET /api/v2/alerts/groups/fate", target="filter=team%3Dteam-1&receiver=team-1", is_own=True),
    Request("GET /api/v2/alerts/labels", target="name=instance", is_own=True),
    Request("GET /api/v2/alerts/silenced", is_own=True),
    Request("GET /api/v2/silences/unused", is_own=True),
    Request("GET /api/v2/explain", target=_ONE_ALERT, is_own=True),
    *(
        Request(f"GET /api/v2/{name}", is_own=True)
        for name in ("history", "history/counts", "routes", "cluster", "status/digests", "user", "events")
    ),
    Request("GET /api/v2/time", target="text=2h", is_own=True),
    Request("GET /api/v2/openapi.json", is_own=True),
    Request("GET /page/*path", target="/page/main.js", is_own=True),
    Request("GET /ui/*path", target="/ui/", status=302, is_own=True),
    Request("GET /favicon.ico", status=404, is_own=True),
)
_CHANGES = (
    Request("POST /api/v2/alerts", "one again", body=lambda site: site.alerts([1]), changes=200),
    Request("POST /api/v2/alerts", "30 again", body=lambda site: site.alerts(range(30)), changes=50),
    Request("GET /api/v2/alerts", "after a new alert", after_new_alert=True, changes=5),
    Request("GET /api/v2/alerts/groups", "after a new alert", after_new_alert=True, changes=5),
    Request(
        "GET /api/v2/alerts/groups/summary", "after a new alert", after_new_alert=True, changes=5, is_own=True
    ),
    Request("POST /api/v2/alerts", "a new one", body=_new_alerts(1), changes=50),
    Request("POST /api/v2/alerts", "a new one of a script, on disk", body=_alert_of_a_script, changes=50),
    Request("POST /api/v2/silences", "a new one", body=_new_silence, changes=50),
    Request("POST /api/v2/silences", "an edit", body=_edited_silence, changes=30),
    Request(
        "DELETE /api/v2/silence/{silenceID}",
        target=lambda site: f"/api/v2/silence/{site.add_silence()}",
        changes=50,
    ),
    Request("POST /-/reload", changes=3),
    Request("POST /api/v2/alerts", f"{BATCH} new ones", body=_new_alerts(BATCH), changes=5),
)
_OWN_CHANGES = (
    Request(
        "POST /api/v2/acknowledgements",
        target=lambda site: f"filter={quote(site.add_unmuted_alert())}",
        body=lambda _: b'{"createdBy": "bench"}',
        changes=10,
        is_own=True,
    ),
    Request(
        "DELETE /api/v2/acknowledgements",
        target=lambda site: f"filter={quote(site.add_unmuted_alert(is_acknowledged=True))}",
        changes=10,
        is_own=True,
    ),
    Request("POST /api/v2/series/finish", body=_recurring_silence, changes=10, is_own=True),
    Request("POST /api/v2/series/skip", body=_recurring_silence, changes=10, is_own=True),
    Request("POST /api/v2/series/unskip", body=_skipped_window, changes=10, is_own=True),
    Request("POST /api/v2/series/move", body=_skipped_window, changes=10, is_own=True),
    Request("GET /api/v2/series", is_own=True),
    Request("POST /api/v2/receivers/retest", target="receiver=team-1", is_own=True),
)
REQUESTS = (*_READS, *_REFUSALS, *_OWN_READS, *_CHANGES, *_OWN_CHANGES)
"""In this order, the lists are timed while the nodes hold what the table says."""


def costs_us(request: Request, sites: Sequence[Site]) -> dict[str, float]:
    """By kind of node. An Alertmanager that answers with another status is left out. Raises RefusedError."""
    asked = [site for site in sites if site.node.kind == "amfast" or not request.is_own]
    asked = [site for site in asked if _answers_as_expected(request, site)]
    made = {site: [request.made_for(site) for _ in range(request.changes or 1)] for site in asked}
    if request.changes:
        time.sleep(PUT_OFF_S)
    before_ns, counts = {}, dict.fromkeys(asked, 0)
    for site in asked:
        before_ns[site] = site.cpu_at_rest_ns()
        began_s = time.monotonic()
        while not counts[site] or not (request.changes or _has_read_enough(counts[site], began_s)):
            for parts in made[site]:
                if request.after_new_alert:
                    site.post("/api/v2/alerts", site.alerts([site.unused()]))
                if (status := site.ask(*parts)[0]) != request.status:
                    raise RefusedError(f"{site.node.kind}: {request.title}: {status}")
                counts[site] += 1
    if request.changes:
        time.sleep(PUT_OFF_S)
    return {site.node.kind: (site.cpu_at_rest_ns() - before_ns[site]) / counts[site] / 1e3 for site in asked}


def _has_read_enough(count: int, began_s: float) -> bool:
    return time.monotonic() - began_s > (_READING_S if count >= _FEW else _SLOW_READING_S)


def _answers_as_expected(request: Request, site: Site) -> bool:
    status, body = site.ask(*request.made_for(site))
    if status != request.status and site.node.kind == "amfast":
        raise RefusedError(f"amfast: {request.title}: {status} {body[:200]!r}")
    return status == request.status
