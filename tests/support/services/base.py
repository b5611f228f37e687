"""The base of a mock of a service: it enforces documented limits and rates, and records what people would see.

A mock implements :meth:`Service.answer`, which calls ``keep_rate`` and ``arrive`` and raises :class:`Refusal`. Its
module names the source of each limit. It shares no code with the integration that it tests.

On virtual time, without sockets::

    slack = SlackService(lambda: clock.elapsed_s)
    integration = Slack(config, 0, ServiceHttp(slack), renderer(), clock.pause)

Behind a socket on the loopback, which also plays the proxy for kinds with a fixed address::

    server = ServiceServer(service=SlackService(time.monotonic))
    outside = Neighbourhood([server])  # The server listens on server.port until outside.close().
"""

import asyncio
import json
from abc import ABC, abstractmethod
from collections import Counter, defaultdict, deque
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, ClassVar, Literal, NamedTuple
from urllib.parse import parse_qsl, urlsplit

from amfast.client.answers import BODY_BYTES_MAX, Answer
from amfast.client.credentials import own_headers
from amfast.config.http import HttpConfig
from tests.support.recording_server import RecordingServer, Reply

Cause = Literal["size", "rate", "content", "auth", "down"]
_ROUNDING_S = 1e-6


class Call(NamedTuple):
    """A request as the service gets it. The names of headers are in lower case."""

    method: str
    path: str
    query: Mapping[str, str]
    headers: Mapping[str, str]
    body: bytes

    @classmethod
    def of(cls, method: str, url: str, headers: Mapping[str, str], body: bytes) -> Call:
        parts = urlsplit(url)
        query = dict(parse_qsl(parts.query, keep_blank_values=True))
        return cls(method, parts.path, query, {name.lower(): one for name, one in headers.items()}, body)

    def json(self) -> dict[str, Any]:
        """Return the JSON object in the body, or an empty one."""
        try:
            value = json.loads(self.body)
        except ValueError:
            return {}
        return value if isinstance(value, dict) else {}

    def form(self) -> dict[str, str]:
        """Return the fields of the form in the body."""
        return dict(parse_qsl(self.body.decode(), keep_blank_values=True))


class Arrival(NamedTuple):
    """A message that has reached people. ``text`` is all that they see of it, and ``message`` is what was sent."""

    at_s: float
    destination: str
    text: str
    message: Any


class Refused(NamedTuple):
    """A request that was refused, dropped or cut, whatever the status of its answer."""

    at_s: float
    cause: Cause
    reply: Reply | None


class Refusal(Exception):  # noqa: N818 - the service's decision, not a fault of the mock
    """Ends a request with this reply. The reply may look like a success."""

    def __init__(self, cause: Cause, reply: Reply) -> None:
        super().__init__(cause, reply)
        self.cause = cause
        self.reply = reply


class Rate(NamedTuple):
    """At most ``count`` messages in any ``per_s`` seconds.

    With ``burst`` it is a token bucket: that many may come at once, and the rate holds on average.
    """

    count: int
    per_s: float
    burst: int = 0


def as_json(status: int, value: Any, headers: Mapping[str, str] | None = None) -> Reply:
    """Return a reply with a JSON body."""
    text = json.dumps(value, separators=(",", ":"))
    return status, {"Content-Type": "application/json; charset=utf-8", **(headers or {})}, text


def as_text(status: int, text: str = "", headers: Mapping[str, str] | None = None) -> Reply:
    """Return a reply with a body of plain text."""
    return status, {"Content-Type": "text/plain", **(headers or {})}, text


def utf16_units(text: str) -> int:
    """Return the length of a text as Java, JavaScript and .NET count it."""
    return sum(2 if ord(char) > 0xFFFF else 1 for char in text)


class Service(ABC):
    """A service. ``now_s`` is its clock; without one, time stands still and no rate is enforced."""

    rates: ClassVar[Sequence[Rate]] = ()
    """The rates of each destination."""

    def __init__(self, now_s: Callable[[], float] | None = None) -> None:
        self.now_s = now_s or (lambda: 0.0)
        self.calls: list[Call] = []
        self.arrived: list[Arrival] = []
        self.refused: list[Refused] = []
        self.outage: Reply | None = None
        """While a test sets this, it is the reply to every request."""
        self._has_clock = now_s is not None
        self._accepted_s: dict[tuple[str, Rate], deque[float]] = defaultdict(deque)
        self._full_at_s: dict[tuple[str, Rate], float] = {}

    @abstractmethod
    def answer(self, call: Call) -> Reply:
        """Return the reply to a request that is accepted. Raises Refusal."""

    def too_often(self, wait_s: float) -> Reply:
        """Return the reply to a request that comes ``wait_s`` seconds too early."""
        return as_text(429, "Too Many Requests", {"Retry-After": str(whole_seconds(wait_s))})

    def handle(self, call: Call) -> Reply:
        """Record a request and return its reply."""
        self.calls.append(call)
        try:
            if self.outage is not None:
                raise Refusal("down", self.outage)  # noqa: TRY301 - recorded like any other refusal
            return self.answer(call)
        except Refusal as refusal:
            self.refused.append(Refused(self.now_s(), refusal.cause, refusal.reply))
            return refusal.reply

    def keep_rate(self, destination: str, rates: Sequence[Rate] | None = None) -> None:
        """Count a message against a destination's rates. Raises Refusal if it comes too early."""
        if not self._has_clock:
            return
        now_s = self.now_s()
        keys = [(destination, rate) for rate in (self.rates if rates is None else rates)]
        wait_s = max((self._free_at_s(key, now_s) - now_s for key in keys), default=0.0)
        if wait_s > _ROUNDING_S:
            raise Refusal("rate", self.too_often(wait_s))
        for key in keys:
            rate, times = key[1], self._accepted_s[key]
            times.append(now_s)
            if len(times) > rate.count:
                times.popleft()
            self._full_at_s[key] = max(self._full_at_s.get(key, now_s), now_s) + rate.per_s / rate.count

    def _free_at_s(self, key: tuple[str, Rate], now_s: float) -> float:
        rate, times = key[1], self._accepted_s[key]
        if rate.burst:
            return self._full_at_s.get(key, now_s) - (rate.burst - 1) * rate.per_s / rate.count
        return times[0] + rate.per_s if len(times) == rate.count else now_s

    def arrive(self, destination: str, texts: Sequence[str | None], message: Any) -> None:
        """Record that people see these texts."""
        self.arrived.append(Arrival(self.now_s(), destination, "\n".join(filter(None, texts)), message))

    def truncated(self, text: str, most: int, *, in_bytes: bool = False) -> str:
        """Cut a text as a service does that accepts it without a word. This counts as a refusal for size."""
        kept = text.encode()[:most].decode(errors="ignore") if in_bytes else text[:most]
        if kept != text:
            self.refused.append(Refused(self.now_s(), "size", None))
        return kept

    @property
    def causes(self) -> Counter[Cause]:
        """The number of refusals by their cause."""
        return Counter(one.cause for one in self.refused)


def whole_seconds(wait_s: float) -> int:
    """Round a wait up, as ``Retry-After`` needs it."""
    return max(1, -int(-(wait_s - _ROUNDING_S) // 1))


@dataclass
class ServiceHttp:
    """An ``HttpClient`` that hands every request to a service, whatever its host. It follows no redirect."""

    service: Service
    latency_s: float = 0.0
    """The service handles a request this long after it was made."""

    def check(self, _config: HttpConfig) -> None:
        """Accept all settings."""

    async def request(
        self, method: str, url: str, *, headers: Mapping[str, str], body: bytes | None, **more: Any
    ) -> Answer:
        if sign := more.get("sign"):
            headers = await sign(method, url, headers, body)
        headers = {**headers, **dict(own_headers(more["config"], is_foreign=False))}
        if self.latency_s:
            await asyncio.sleep(self.latency_s)
        status, fields, text = self.service.handle(Call.of(method, url, headers, bytes(body or b"")))
        lower = {name.lower(): value for name, value in fields.items()}
        return Answer(status, text.encode()[:BODY_BYTES_MAX], lower)


@dataclass
class ServiceServer(RecordingServer):
    """Puts a service behind a socket."""

    service: Service = field(kw_only=True)

    def reply(self, event: dict[str, Any], body: str) -> Reply:
        method, target = event["request"].split(" ")
        return self.service.handle(Call.of(method, target, dict(event["headers"]), body.encode()))

    def named(self, text: str) -> str:
        return text
