"""``/metrics``: the metrics of all parts."""

import asyncio
import zlib
from collections.abc import Awaitable, Callable, Iterable, Iterator
from operator import attrgetter
from typing import Final

from amfast.matching.search_thread import wait_until
from amfast.model.metric import Family, Measured
from amfast.runtime.clock import Clock
from amfast.runtime.gate import Gate
from amfast.runtime.pacer import Pacer
from amfast.runtime.slices import STEP_BYTES
from amfast.runtime.tasks import Tasks
from amfast.web.compression import GZIP, takes_gzip
from amfast.web.exposition import ProtobufFormat, TextFormat
from amfast.web.message import Response, WebRequest
from amfast.web.negotiation import accepted
from amfast.web.params import params_of
from amfast.web.ports import BuildInfo
from amfast.web.process import ProcessMetrics

_MESSAGE: Final = "io.prometheus.client.MetricFamily"
TEXT: Final = "text/plain; version=0.0.4; charset=utf-8; escaping=underscores"
PROTOBUF: Final = (
    f"application/vnd.google.protobuf; proto={_MESSAGE}; encoding=delimited; escaping=underscores"
)
_PATH_CODES: Final = ("200", "500", "503")
COUNT_WAIT_US: Final = 300_000
"""Scrapes wait for a count of the alerts until it has taken this long. Then they show the count before."""


class _Counting:
    """Has the alerts counted when a scrape comes. A count goes on without its scrape, and serves the later ones."""

    def __init__(self, count: Callable[[], Awaitable[None]], clock: Clock) -> None:
        self._count = count
        self._clock = clock
        self.tasks = Tasks(clock)
        self._ended = Gate()
        self._ended.set()
        self._began_us = 0
        self._shown_began_us: int | None = None
        """When the last count began that was completed."""

    async def refresh(self) -> None:
        """Begin a count unless one is under way, and wait a moment for it."""
        if self._ended.is_set():
            self._ended.clear()
            self._began_us = self._clock.monotonic_us()
            self.tasks.begin(self._run())
        await wait_until(self._began_us + COUNT_WAIT_US, self._ended, self._clock)

    async def _run(self) -> None:
        try:
            await self._count()
            self._shown_began_us = self._began_us
        finally:
            self._ended.set()

    def metrics(self) -> Iterator[Family]:
        began_us = self._shown_began_us
        yield Family(
            "amfast_alerts_count_age_seconds",
            "gauge",
            "Age of the numbers in alertmanager_alerts. A busy node shows its last count, and none before the first.",
            [] if began_us is None else [((), (self._clock.monotonic_us() - began_us) / 1e6)],
        )


class MetricsPage:
    """Collects the metrics of its parts at each scrape. Parts can be added and removed.

    A scrape matters most when the node is overloaded. So it waits only a moment for ``count``, which counts the
    alerts, and pauses in a queue of its own.
    """

    def __init__(
        self,
        parts: Iterable[Measured],
        build: BuildInfo,
        count: Callable[[], Awaitable[None]],
        clock: Clock,
    ) -> None:
        self.parts = list(parts)
        self._counting = _Counting(count, clock)
        self._clock = clock
        self._build = build
        self._scrapes = dict.fromkeys(_PATH_CODES, 0)
        self._process = ProcessMetrics(clock.now_ns())
        self._text, self._protobuf = TextFormat(), ProtobufFormat(self._process.started_ns)

    async def get(self, request: WebRequest) -> Response:
        """Expose everything, or the families named by ``name[]``."""
        try:
            response = await self._written(request)
        except Exception:
            self._scrapes["500"] += 1
            raise
        self._scrapes["200"] += 1
        return response

    async def stop(self) -> None:
        """End the count that may be under way."""
        await self._counting.tasks.cancel()

    async def _written(self, request: WebRequest) -> Response:
        names = frozenset(params_of(request.target.query).many("name[]"))
        await self._counting.refresh()
        families = sorted(
            [family for family in self.metrics() if not names or family.name in names],
            key=attrgetter("name"),
        )
        is_protobuf = takes_protobuf(",".join(request.header_values(b"accept")))
        headers = [("Content-Type", PROTOBUF if is_protobuf else TEXT)]
        packer = None
        if takes_gzip(request.header(b"accept-encoding") or ""):
            packer = zlib.compressobj(1, wbits=GZIP)
            headers.append(("Content-Encoding", "gzip"))
        pieces = (self._protobuf if is_protobuf else self._text).pieces(families)
        body: list[bytes] = []
        unpacked = bytearray()
        pacer = Pacer(asyncio.get_running_loop(), self._clock.monotonic_us)
        for piece in pieces:
            unpacked += piece
            # Each call of zlib lets a busy thread hold up the scrape, so there are few.
            if packer is not None and len(unpacked) >= STEP_BYTES:
                body.append(packer.compress(unpacked))
                unpacked.clear()
            await pacer.pause()
        rest = [unpacked] if packer is None else [packer.compress(unpacked), packer.flush()]
        return Response(200, b"".join([*body, *rest]), headers)

    def metrics(self) -> Iterator[Family]:
        """The families of every part and those about scrapes and the process."""
        build = self._build
        yield Family(
            "alertmanager_build_info",
            "gauge",
            "The build of this program; the value is always 1.",
            [
                (
                    (
                        build.branch,
                        build.arch,
                        build.os,
                        build.runtime,
                        build.revision,
                        build.tags,
                        build.version,
                    ),
                    1.0,
                )
            ],
            ("branch", "goarch", "goos", "goversion", "revision", "tags", "version"),
        )
        yield Family(
            "promhttp_metric_handler_requests_total",
            "counter",
            "Scrapes of this page, by status code. 503 is always 0: only the limit on GET requests holds here.",
            [((code,), float(count)) for code, count in self._scrapes.items()],
            ("code",),
        )
        yield Family(
            "promhttp_metric_handler_requests_in_flight",
            "gauge",
            "Scrapes of this page that are under way.",
            [((), 1.0)],
        )
        yield from self._counting.metrics()
        yield from self._process.metrics()
        for part in self.parts:
            yield from part.metrics()


def takes_protobuf(accept: str) -> bool:
    """Return whether an ``Accept`` header prefers protobuf to text, as that of Prometheus does."""
    for media_type, parameters in accepted(accept):
        if media_type == "application/vnd.google.protobuf":
            if (parameters.get("proto"), parameters.get("encoding")) == (_MESSAGE, "delimited"):
                return True
        elif media_type == "text/plain" and parameters.get("version", "0.0.4") == "0.0.4":
            return False
    return False
