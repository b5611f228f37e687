"""What the HTTP layer counts in compiled code."""

import asyncio

from amfast._ext.containers.histogram import Histogram
from amfast._ext.http.request_timer import TimedFunction
from amfast.web.http_metrics import HttpMetrics
from amfast.web.message import RequestTarget, Response, WebRequest

DURATIONS, SIZES = "alertmanager_http_request_duration_seconds", "alertmanager_http_response_size_bytes"


def test_each_answer_is_counted_once_by_its_status_and_size() -> None:
    now_ns = 0

    def stopwatch_ns() -> int:
        nonlocal now_ns
        now_ns += 20_000_000
        return now_ns

    async def later(_request: WebRequest) -> Response:
        return Response(200, b"later")

    metrics = HttpMetrics(stopwatch_ns)
    request = WebRequest("GET", RequestTarget("/x", "/x", ""), [])
    for answer in (Response(200, b"12345"), Response(200), Response(400, b"no")):
        metrics.wrap(lambda _, answer=answer: answer, "GET", "/x", sized=True)(request)
    result = metrics.wrap(later, "GET", "/x", sized=True)(request)
    assert asyncio.run(result).body == b"later"  # type: ignore[arg-type]
    metrics.wrap(lambda _: Response(200, b"unmeasured"), "BREW", "/y", sized=False)(request)
    metrics.wrap(later, "GET", "/never", sized=True)
    found = {
        family.name: {key: (sum(value.counts), round(value.total, 3)) for key, value in family.samples}
        for family in metrics.metrics()
    }
    assert found == {
        DURATIONS: {
            ("/x", "get", "200"): (3, 0.06),
            ("/x", "get", "400"): (1, 0.02),
            ("/y", "unknown", "200"): (1, 0.02),
        },
        SIZES: {("/x", "get"): (4, 12.0)},
    }


def test_of_a_function_that_is_timed_all_calls_are_counted_and_one_in_so_many_takes_the_time() -> None:
    ticks = iter(range(0, 10**12, 250_000_000))
    always, rarely = Histogram(), Histogram()
    add = TimedFunction(int.__add__, lambda: next(ticks), always)
    assert [add(number, 1) for number in range(3)] == [1, 2, 3]
    assert (add.calls, sum(always.counts), always.total) == (3, 3, 0.75)
    add = TimedFunction(int.__add__, lambda: next(ticks), rarely, 4)
    assert [add(number, 1) for number in range(6)] == [1, 2, 3, 4, 5, 6]
    assert (add.calls, sum(rarely.counts)) == (6, 2)
