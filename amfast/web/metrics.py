"""``/metrics``: the metrics of all parts."""

from __future__ import annotations

import zlib
from collections.abc import Awaitable, Callable, Iterable, Iterator
from typing import Final

from amfast.model.metric import Family, Measured
from amfast.web.compression import GZIP, takes_gzip
from amfast.web.exposition import as_protobuf, as_text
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


class MetricsPage:
    """Collects the metrics of its parts at each scrape. Parts can be added and removed.

    A scrape first awaits ``prepare``, which computes the expensive values, and awaits ``pause`` while it writes.
    """

    def __init__(
        self,
        parts: Iterable[Measured],
        build: BuildInfo,
        prepare: Callable[[], Awaitable[None]],
        pause: Callable[[], Awaitable[None]],
    ) -> None:
        self.parts = list(parts)
        self._prepare = prepare
        self._pause = pause
        self._build = build
        self._scrapes = dict.fromkeys(_PATH_CODES, 0)
        self._process = ProcessMetrics()

    async def get(self, request: WebRequest) -> Response:
        """Expose everything, or the families named by ``name[]``."""
        try:
            response = await self._written(request)
        except Exception:
            self._scrapes["500"] += 1
            raise
        self._scrapes["200"] += 1
        return response

    async def _written(self, request: WebRequest) -> Response:
        names = frozenset(params_of(request.target.query).many("name[]"))
        await self._prepare()
        families = sorted(
            (family for family in self.metrics() if not names or family.name in names),
            key=lambda family: family.name,
        )
        is_protobuf = takes_protobuf(",".join(request.header_values(b"accept")))
        headers = [("Content-Type", PROTOBUF if is_protobuf else TEXT)]
        packer = None
        if takes_gzip(request.header(b"accept-encoding") or ""):
            packer = zlib.compressobj(1, wbits=GZIP)
            headers.append(("Content-Encoding", "gzip"))
        body = bytearray()
        pieces = as_protobuf(families, self._process.started_ns) if is_protobuf else as_text(families)
        for piece in pieces:
            body += piece if packer is None else packer.compress(piece)
            await self._pause()
        if packer is not None:
            body += packer.flush()
        return Response(200, bytes(body), headers)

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
            "Scrapes of this page, by status code. 503 is always 0: only the limit on all GET requests holds here.",
            [((code,), float(count)) for code, count in self._scrapes.items()],
            ("code",),
        )
        yield Family(
            "promhttp_metric_handler_requests_in_flight",
            "gauge",
            "Scrapes of this page that are under way.",
            [((), 1.0)],
        )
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
