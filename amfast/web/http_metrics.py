"""Measures the duration of requests and the size of responses."""

from collections.abc import Awaitable, Callable, Iterator, Mapping
from typing import Final

from amfast._ext.http.request_timer import RequestMeter
from amfast.model.metric import Family, Histogram
from amfast.web.message import Handler, Response

_SIZE_BUCKETS: Final = (100.0, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8)
_METHODS: Final = frozenset(
    ("get", "put", "head", "post", "delete", "connect", "options", "notify", "trace", "patch")
)
_UNKNOWN_PATHS_MAX: Final = 100
_OTHER_PATH: Final = "/api/v2/{other}"


class HttpMetrics:
    """Measures handlers; a path that nobody registered has a series of its own only while those are few."""

    def __init__(self, stopwatch_ns: Callable[[], int], labels: Mapping[str, str] | None = None) -> None:
        """``labels`` has the label of each path of the API."""
        self._labels = labels or {}
        self._now_ns = stopwatch_ns
        self._durations: dict[tuple[str, ...], Histogram] = {}
        self._sizes: dict[tuple[str, ...], Histogram] = {}
        self._unknown_paths: set[str] = set()

    def wrap(self, handler: Handler, method: str, label: str, *, sized: bool) -> Handler:
        """Wrap a handler in the measurement of its duration and, if ``sized``, of its response sizes.

        A streamed response is measured when its last part is sent.
        """
        name = method.lower() if method.lower() in _METHODS else "unknown"
        sizes = None
        if sized:
            sizes = self._sizes.setdefault((label, name), Histogram(_SIZE_BUCKETS, native=False))
        now_ns = self._now_ns

        def count(response: Response, start_ns: int) -> None:
            self._duration(label, name, response.status).observe((now_ns() - start_ns) / 1e9)
            if sizes is not None:
                sizes.observe(len(response.body) + response.sent_bytes)

        def measured(response: Response, start_ns: int) -> Response:
            if response.parts is None:
                count(response, start_ns)
            else:
                response.when_sent(lambda: count(response, start_ns))
            return response

        async def awaited(awaitable: Awaitable[Response], start_ns: int) -> Response:
            return measured(await awaitable, start_ns)

        def otherwise(
            result: Response | Awaitable[Response], start_ns: int
        ) -> Response | Awaitable[Response]:
            if isinstance(result, Response):
                return measured(result, start_ns)
            return awaited(result, start_ns)

        return RequestMeter(handler, now_ns, self._duration(label, name, 200), sizes, otherwise)

    def _duration(self, label: str, method: str, status: int) -> Histogram:
        key = (label, method, str(status))
        times = self._durations.get(key)
        if times is None:
            times = self._durations[key] = Histogram()
        return times

    def path_label(self, path: str) -> str:
        """Return the label for a version 2 path without its prefix. All silence ids share one label."""
        for pattern, label in self._labels.items():
            start, has_parameter, _ = pattern.partition("{")
            if path == pattern or (has_parameter and path.startswith(start)):
                return label
        if path not in self._unknown_paths:
            if len(self._unknown_paths) >= _UNKNOWN_PATHS_MAX:
                return _OTHER_PATH
            self._unknown_paths.add(path)
        return path

    def metrics(self) -> Iterator[Family]:
        yield Family(
            "alertmanager_http_request_duration_seconds",
            "histogram",
            "How long requests took to answer.",
            _used(self._durations),
            ("handler", "method", "code"),
        )
        yield Family(
            "alertmanager_http_response_size_bytes",
            "histogram",
            "How big the bodies of responses were.",
            _used(self._sizes),
            ("handler", "method"),
        )


def _used(histograms: Mapping[tuple[str, ...], Histogram]) -> list[tuple[tuple[str, ...], Histogram]]:
    """Return the histograms that have observations."""
    return [(key, histogram) for key, histogram in histograms.items() if any(histogram.counts)]
