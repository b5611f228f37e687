"""A node that holds an installation of one shape and size, for the requests and commands of ``wide.py``."""

import http.client
import itertools
import json
import time
from collections.abc import Iterable, Iterator, Mapping
from contextlib import closing, contextmanager
from pathlib import Path
from urllib.parse import urlencode

from alert_feed import RefusedError
from pinned import start
from processes import Machine, MeasuredNode, cpu_ns
from wide_shapes import ALERTS_PER_TEAM, Json, Shape, posted, time_in

from tests.support.recording_server import Neighbourhood, RecordingServer, Reply

BATCH = 64
"""Prometheus sends so many alerts in a request."""
PUT_OFF_S = 1.2
"""After a change, a node has begun to write its history by then."""
_HEADERS = {"Content-Type": "application/json", "User-Agent": "Prometheus/3.5.0"}
_REST_S = 0.02
_REST_NS = 200_000


class Link:
    """A connection to a node."""

    def __init__(self, node: MeasuredNode) -> None:
        self.node = node
        self._connection = http.client.HTTPConnection("127.0.0.1", node.http_port, timeout=120)

    def ask(
        self, method: str, target: str, body: bytes | None = None, headers: Mapping[str, str] | None = None
    ) -> tuple[int, bytes]:
        """The status and the body. Of a stream of events, the body is the first line."""
        self._connection.request(method, target, body, {**_HEADERS, **(headers or {})})
        answer = self._connection.getresponse()
        if "event-stream" not in answer.headers.get("Content-Type", ""):
            return answer.status, answer.read()
        line = answer.readline()
        answer.close()
        self._connection.close()
        return answer.status, line

    def post(self, target: str, body: bytes) -> bytes:
        """Raises RefusedError."""
        status, answer = self.ask("POST", target, body)
        if status != http.HTTPStatus.OK:
            raise RefusedError(f"{self.node.kind}: {target}: {status} {answer[:200]!r}")
        return answer

    def cpu_at_rest_ns(self) -> int:
        """The CPU time of the node, once it has finished what it was doing."""
        before_ns, now_ns = -_REST_NS, cpu_ns(self.node.pid)
        while now_ns - before_ns >= _REST_NS:
            time.sleep(_REST_S)
            before_ns, now_ns = now_ns, cpu_ns(self.node.pid)
        return now_ns


class Site(Link):
    """It has ``size`` alerts and as many silences, and a team for each ten of them."""

    def __init__(self, machine: Machine, kind: str, shape: Shape, size: int, url: str) -> None:
        self.shape = shape
        self.size = size
        self.teams = max(size // ALERTS_PER_TEAM, 1)
        super().__init__(start(machine, kind, json.dumps(shape.config(self.teams, url), ensure_ascii=False)))
        self.folder: Path = machine.folder / str(self.node.http_port)
        self.filters = urlencode([("filter", matcher) for matcher in shape.filters])
        self._numbers = itertools.count(size)
        self.silence_ids = [self.add_silence(shape.silence(number)) for number in range(size)]
        for numbers in itertools.batched(range(size), BATCH, strict=False):
            self.post(
                "/api/v2/alerts", posted([shape.alert(number, self.teams) for number in numbers], minutes=60)
            )

    def unused(self) -> int:
        """A number that no alert or silence has had."""
        return next(self._numbers)

    def alerts(self, numbers: Iterable[int]) -> bytes:
        return posted([self.shape.alert(number, self.teams) for number in numbers])

    def add_silence(self, silence: Json | None = None) -> str:
        """Returns its ID."""
        body = json.dumps(silence or self.shape.silence(self.unused())).encode()
        silence_id: str = json.loads(self.post("/api/v2/silences", body))["silenceID"]
        return silence_id

    def add_recurring_silence(self) -> str:
        """One of its windows runs now. Returns its ID."""
        silence = self.shape.silence(self.unused())
        del silence["startsAt"], silence["endsAt"]
        begins, ends = (
            time.strftime("%H:%M", time.gmtime(time.time() + ahead_s)) for ahead_s in (-600, 3600)
        )
        schedule = {"amfast_repeat": f"mon-sun {begins}-{ends} UTC", "amfast_until": time_in(days=30)[:10]}
        return self.add_silence(silence | {"annotations": schedule})

    def add_skipped_window(self) -> dict[str, str]:
        """Returns the ID of its recurring silence, and its day and times."""
        recurring_id = self.add_recurring_silence()
        answer = self.ask("POST", "/api/v2/series/skip", json.dumps({"id": recurring_id}).encode())[1]
        return {"id": recurring_id, **json.loads(answer)["window"]}

    def add_unmuted_alert(self, *, is_acknowledged: bool = False) -> str:
        """Returns a matcher that selects it alone."""
        alert = self.shape.alert(0, self.teams)
        instance = alert["labels"]["instance"] = f"new-{self.unused()}"
        self.post("/api/v2/alerts", posted([alert]))
        if is_acknowledged:
            self.post(f"/api/v2/acknowledgements?filter=instance%3D{instance}", b'{"createdBy": "bench"}')
        return f"instance={instance}"


class Service(RecordingServer):
    """A receiver that takes all notifications."""

    def __init__(self) -> None:
        super().__init__()
        self.bodies: list[str] = []

    @property
    def url(self) -> str:
        return f"http://127.0.0.1:{self.port}/"

    def reply(self, _event: Json, body: str) -> Reply:
        self.bodies.append(body)
        return 200, {}, "ok"  # Slack needs this body.


@contextmanager
def running_service() -> Iterator[Service]:
    service = Service()
    with closing(Neighbourhood([service])):
        yield service
