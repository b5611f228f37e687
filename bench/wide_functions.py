"""A call of each function of templates, and the CPU time that it costs a running node.

Each call has a receiver, whose text makes it in a loop over the annotations of one alert. What a notification without
the loop costs is subtracted.
"""

import base64
import itertools
import json
import os
import subprocess
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from urllib.parse import quote_plus

from alert_feed import RefusedError
from pinned import start
from processes import Machine, cpu_ns, wait_for
from wide_commands import AMTOOL
from wide_shapes import Shape, posted, time_in
from wide_site import Link, Service

NOT_CALLABLE = ("call",)
"""It needs a function as a value, and the data has none."""
_RUNS = 3
_BEFORE = (
    "{{ $alert := index .Alerts 0 }}{{ $time := $alert.StartsAt }}{{ $labels := $alert.Labels }}"
    '{{ $texts := $alert.Annotations.Values }}{{ $names := $labels.Names }}{{ $some := stringSlice "job" "pod" }}'
)
_LOOP = "{{ range stringSlice%s }}{{ range $texts }}{{ $_ := %s }}{{ end }}{{ end }}"
_LAYOUT = "2006-01-02T15:04:05.000Z07:00"
_OTHER_SCRIPTS = "größe überschritten: очередь растёт, 磁盘空间不足 "


@dataclass(frozen=True, slots=True)
class Size:
    """A rendering makes ``rounds`` calls for each of its texts, which just fits into amfast's limit of steps."""

    chars: int
    labels: int
    texts: int
    rounds: int


SIZES = (Size(chars=40, labels=5, texts=200, rounds=40), Size(chars=1000, labels=50, texts=20, rounds=40))


@dataclass(frozen=True, slots=True)
class Call:
    """One row of the table. The dot is a text."""

    action: str
    detail: str = ""
    argument: Callable[[str, int], str] = lambda text, _: text
    """Makes the dot from a text of the shape and its number."""

    @property
    def title(self) -> str:
        return f"`{self.action}`".replace("|", r"\|") + (f", {self.detail}" if self.detail else "")


def _beyond_ascii(text: str, number: int) -> str:
    return f"{number} {_OTHER_SCRIPTS * len(text)}"[: len(text)]


def _stamp(_text: str, number: int) -> str:
    return time_in(minutes=number)


CALLS = (
    *(Call(f"{name} .") for name in ("toUpper", "toLower", "title")),
    *(Call(f"{name} .", "beyond ASCII", _beyond_ascii) for name in ("toUpper", "toLower", "title")),
    *(Call(f"{name} .") for name in ("trimSpace", "safeHtml", "safeUrl", "html", "js", "urlquery")),
    Call("urlUnescape .", argument=lambda text, _: quote_plus(text)),
    Call("base64encode ."),
    Call("base64decode .", argument=lambda text, _: base64.urlsafe_b64encode(text.encode()).decode()),
    Call('match "rate|Größe" .'),
    Call('reReplaceAll ":[0-9]+$" "" .'),
    Call('reReplaceAll "^([0-9]+) (.*)" "$2 ($1)" .'),
    Call('reReplaceAll " +" "_" .'),
    Call('printf "%s: %s" $alert.Status .'),
    Call('printf "%.20s %q" . .'),
    Call('printf "%d of %5.1f%%" (len .) 99.5'),
    Call("print . 1"),
    Call("println ."),
    Call('join ", " $names'),
    Call("toJson ."),
    Call("toJson $labels"),
    Call('date "2006-01-02 15:04:05 MST" $time'),
    Call('tz "Europe/Berlin" $time'),
    Call('date "Mon 15:04 MST" (tz "Europe/Berlin" $time)'),
    Call("now"),
    Call("since $time"),
    Call('addDuration "-10m" $time'),
    Call("humanizeDuration .", argument=lambda _, number: f"{number * 97}.5"),
    Call("humanizeDuration (since $time)"),
    *(Call(f'{name} "{_LAYOUT}" .', argument=_stamp) for name in ("toDate", "mustToDate")),
    Call('stringSlice . "b"'),
    Call("list . 1"),
    Call("append (list 1) ."),
    Call('dict "text" . "number" 1'),
    Call('routeLabels "team"'),
    Call('index $labels "alertname"'),
    Call("slice . 0 2"),
    Call("len ."),
    Call("not ."),
    *(Call(f'{name} . "critical"') for name in ("and", "or", "eq", "ne", "lt", "le", "gt", "ge")),
    *(Call(f"$labels.{method}") for method in ("SortedPairs", "Names", "Values", "Remove $some")),
    Call('$time.Format "15:04"'),
    Call("$time.Unix"),
)


class Renderer(Link):
    """A node with a receiver for each call and size."""

    def __init__(self, machine: Machine, kind: str, calls: Sequence[Call], service: Service) -> None:
        self._bodies = service.bodies
        self._numbers = itertools.count()
        self.calls = [call for call in calls if kind == "amfast" or _is_known_to_go(call)]
        loops = {"none": ""} | {
            self._name(call, size): _LOOP % (' ""' * size.rounds, call.action)
            for call in self.calls
            for size in SIZES
        }
        common = {"api_url": service.url, "api_key": "key", "description": "none", "source": "none"}
        config = {
            "route": {
                "receiver": "none",
                "group_by": ["..."],
                "group_wait": "0s",
                "group_interval": "1h",
                "routes": [{"matchers": [f"alertname={name}"], "receiver": name} for name in loops],
            },
            "receivers": [
                {"name": name, "opsgenie_configs": [common | {"message": f"{_BEFORE}{loop}done"}]}
                for name, loop in loops.items()
            ],
        }
        super().__init__(start(machine, kind, json.dumps(config, ensure_ascii=False)))

    def _name(self, call: Call, size: Size) -> str:
        return f"call-{self.calls.index(call)}-{size.chars}"

    def cost_us(self, call: Call, shape: Shape, size: Size) -> float:
        """The cost of one turn of the loop."""
        texts = [call.argument(shape.text(number, size.chars), number) for number in range(size.texts)]
        with_loop_ns, without_ns = (
            min(self._notification_ns(name, texts, size) for _ in range(_RUNS))
            for name in (self._name(call, size), "none")
        )
        return max(with_loop_ns - without_ns, 0) / (size.texts * size.rounds) / 1e3

    def _notification_ns(self, name: str, texts: Sequence[str], size: Size) -> int:
        labels = {f"label_{index}": f"value {index}" for index in range(size.labels - 2)}
        alert = {
            "labels": {"alertname": name, "run": str(next(self._numbers)), **labels},
            "annotations": {f"text_{index}": text for index, text in enumerate(texts)},
        }
        body = posted([alert])
        self._bodies.clear()
        before_ns = cpu_ns(self.node.pid)
        self.post("/api/v2/alerts", body)
        wait_for(lambda: bool(self._bodies), 30, pause_s=0.002)
        spent_ns = cpu_ns(self.node.pid) - before_ns
        if '"done"' not in self._bodies[0]:
            raise RefusedError(f"{self.node.kind} has not rendered {name}")
        return spent_ns


def _is_known_to_go(call: Call) -> bool:
    if not AMTOOL:
        return False
    text = f"--template.text={{{{ if false }}}}{_BEFORE}{{{{ {call.action} }}}}{{{{ end }}}}"
    words = [AMTOOL, "template", "render", f"--template.glob={os.devnull}", text]
    return not subprocess.run(words, capture_output=True, check=False).returncode
