"""The webhook receiver of all tests. It writes down what it gets and can misbehave on request."""

import json
import threading
from collections import deque
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from functools import cached_property
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

from tests.support.waiting import PATIENCE_S, eventually, wait_until


@dataclass(frozen=True)
class Answer:
    """How to treat one request: wait this long, then answer with a status, or with None close unanswered."""

    status: int | None = 200
    after_s: float = 0
    body: bytes = b""
    raw: bytes | None = None
    """All that is sent back, for an answer that no proper server would give."""


@dataclass(frozen=True)
class Notification:
    path: str
    raw: bytes
    status: int | None  # what was answered

    @cached_property
    def body(self) -> dict[str, Any]:
        return json.loads(self.raw)

    @property
    def case(self) -> str:
        return str(self.body["groupLabels"]["case"])

    @property
    def port_of_sender(self) -> int:
        """The HTTP port of the node that sent it, by its external URL."""
        return int(self.body["externalURL"].rsplit(":", 1)[1].strip("/"))


class Sink:
    """Answers as `plan` has said, or else as `answer` says for a path and a body, which by default is 200 at once."""

    def __init__(
        self,
        ip: str = "127.0.0.1",
        answer: Callable[[str, bytes], Answer] = lambda *_: Answer(),
        port: int = 0,
    ) -> None:
        self._ip, self._answer = ip, answer
        self._lock = threading.Lock()
        self._all: list[Notification] = []
        self._plan: deque[Answer] = deque()
        self._closing = threading.Event()
        self._server = _Server((ip, port), _handler_of(self))
        self.port = self._server.server_port
        self._thread = threading.Thread(target=self._server.serve_forever, kwargs={"poll_interval": 0.05})
        self._thread.start()

    def url(self, path: str = "/") -> str:
        return f"http://{self._ip}:{self.port}{path}"

    def plan(self, *answers: Answer) -> None:
        """How to answer the next requests, one each."""
        with self._lock:
            self._plan.extend(answers)

    def forget_plan(self) -> None:
        """Answer 200 again."""
        with self._lock:
            self._plan.clear()

    def posts(self, at_least: int = 0) -> list[tuple[str, bytes]]:
        """The path and the body of each request, once so many have come."""
        wait_until(lambda: len(self._all) >= at_least, f"fewer than {at_least} requests came")
        with self._lock:
            return [(one.path, one.raw) for one in self._all]

    def all(self) -> list[Notification]:
        """What came so far, in the order of arrival."""
        with self._lock:
            return list(self._all)

    def of(self, case: str) -> list[Notification]:
        return [one for one in self.all() if one.case == case]

    def statuses(self, case: str) -> list[str]:
        return [one.body["status"] for one in self.of(case)]

    def wait_for(self, case: str, count: int = 1, within_s: float = PATIENCE_S) -> Notification:
        """The `count`-th notification of a case."""
        seen = eventually(
            lambda: self.of(case)[count - 1 :], f"notification {count} of case {case}", within_s=within_s
        )
        return seen[0]

    def take(self, path: str, body: bytes) -> Answer:
        with self._lock:
            answer = self._plan.popleft() if self._plan else self._answer(path, body)
            self._all.append(Notification(path, body, answer.status))
        self._closing.wait(answer.after_s)
        return answer

    def close(self) -> None:
        self._closing.set()
        self._server.shutdown()
        self._server.server_close()
        self._thread.join()


class _Server(ThreadingHTTPServer):
    request_queue_size = 1024


def _handler_of(sink: Sink) -> type[BaseHTTPRequestHandler]:
    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            body = self.rfile.read(int(self.headers["Content-Length"]))
            answer = sink.take(self.path, body)
            with suppress(OSError):  # The sender may have been killed while it waited.
                if answer.raw is not None:
                    self.wfile.write(answer.raw)
                elif answer.status is not None:
                    self.send_response(answer.status)
                    self.send_header("Content-Length", str(len(answer.body)))
                    self.end_headers()
                    self.wfile.write(answer.body)

        def log_message(self, *_: object) -> None:
            """Log nothing: the test reads what was received."""

    return Handler
