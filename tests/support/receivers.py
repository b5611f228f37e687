"""The same configuration and the same alerts through Alertmanager and through amfast, and what arrives outside.

What each kind of receiver is compared on stands in ``tests/receivers/KIND.py``::

    CASES = {
        "every option": Case(\"\"\"
            api_url: http://127.0.0.1:{port}/send
            title: '{{ .CommonLabels.alertname }}'
        \"\"\", "one, resolved"),
        "another name": Case(…),
    }

A case is the YAML of one entry below ``KIND_configs``, the name of its alerts in ``tests/receivers/alerts.py`` and what
is answered to its requests. In the YAML ``{port}`` is a server of the case's own, ``{tls_port}`` the same with TLS,
``{folder}`` a folder with ``authority.pem`` and the module's ``FILES``. Kinds that send to a fixed address go there
through a proxy, which the same server plays: put ``THROUGH_PROXY`` into the YAML.

Beside ``CASES`` a module may have

- ``FILES``: texts by file name, for keys such as ``api_key_file``;
- ``GLOBAL``: lines for the ``global`` section, where ``{port}`` is that of the case named ``global``;
- ``PLACE``: a subclass of ``Place`` that serves the cases, for what is not HTTP;
- ``INTENDED``: for a case's name, the places in its requests where amfast differs on purpose, such as ``body.text``;
- ``in_common``: a function that reduces the requests of a step to what both programs are meant to send;
- ``QUERY``: what amfast appends to the address of every request;
- ``VARYING``: regular expressions for what differs in each run, such as random numbers. They are looked for in request
  lines, in ``name: value`` of each header, and in bodies, and what they match (or their first group) becomes ``…``.

Record what Alertmanager 0.35.1 does, for some kinds or for all, in ``tests/vectors/receivers/KIND.json``::

    python -m tests.support.receivers PROGRAM [KIND …]

and compare amfast with it::

    python -m pytest tests/integration/test_receivers_against_alertmanager.py -k KIND
"""

import importlib
import ipaddress
import json
import re
import ssl
import sys
import tempfile
import textwrap
from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from fnmatch import fnmatchcase
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from amfast.config.load import loads
from tests.receivers.alerts import ALERTS
from tests.support.aws import environment
from tests.support.certificates import Authority
from tests.support.recording_server import DONE, Neighbourhood, RecordingServer, Reply
from tests.support.reference import ReferenceAlertmanager
from tests.support.waiting import stays_quiet, wait_until

FOLDER = Path(__file__).parents[1]
Seen = dict[str, list[list[dict[str, Any]]]]
"""By case, and for each step of its alerts, the requests in order."""

FIXED = ("api.pushover.net", "events.pagerduty.com", "slack.com", "api.telegram.org", "origin.example")
THROUGH_PROXY = """
http_config:
  proxy_url: http://127.0.0.1:{port}
  tls_config: {ca_file: '{folder}/authority.pem'}
"""
"""The ``http_config`` for kinds that send to one of ``FIXED``, whatever is configured."""

_ADDRESS_KEYS = ("webhook_url", "url", "api_url")
_NO_MATTER = (
    *("accept-encoding", "connection", "accept", "referer", "content-length"),
    *("amz-sdk-invocation-id", "amz-sdk-request"),
)
_VERSION = r"Alertmanager/(\S*)"
_WITHIN_S, _EXTRA_S, _QUIET_S = 60.0, 0.5, 2.0


@dataclass(frozen=True)
class Case:
    """One receiver, its alerts, and what its requests are answered with."""

    config: str
    alerts: str = "one"
    replies: Sequence[Reply] | Mapping[str, Sequence[Reply]] = (DONE,)
    """The replies in order; the last one repeats.

    They may also be such lists by pattern, such as ``"GET /gettoken*"``; the first pattern that fits counts.
    """
    first: int | None = None
    """How many requests are looked at, where what is refused is tried again and again."""


@dataclass
class Place(RecordingServer):
    """The server of one case."""

    case: Case = field(default_factory=lambda: Case(""))
    _answered: Counter[str] = field(default_factory=Counter)

    def reply(self, event: dict[str, Any], body: str) -> Reply:
        event["body"] = _read(self.named(body))
        replies = self.case.replies
        table = replies if isinstance(replies, Mapping) else {"*": replies}
        for pattern, rows in table.items():
            if fnmatchcase(event["request"], pattern):
                self._answered[pattern] += 1
                return rows[min(self._answered[pattern], len(rows)) - 1]
        return 404, {}, f"nothing is said about {event['request']}"

    def named(self, text: str) -> str:
        return text.replace(f":{self.port}", ":PORT").replace(f":{self.tls_port}", ":TLS_PORT")

    def requests(self) -> list[dict[str, Any]]:
        """All requests except those to the proxy, whose number depends on how connections are kept."""
        found = [event for event in self.seen if not event["request"].startswith("CONNECT ")]
        return found[: self.case.first]


def _read(body: str) -> Any:
    """What JSON says, keys in their order, or else the text."""
    try:
        return json.loads(body)
    except ValueError:
        return body


def kinds() -> list[str]:
    """All kinds that have cases."""
    files = (FOLDER / "receivers").glob("*.py")
    return sorted(path.stem for path in files if path.stem not in ("__init__", "alerts"))


def cases(kind: str) -> Mapping[str, Case]:
    """The cases of one kind, by name."""
    found: Mapping[str, Case] = module_of(kind).CASES
    return found


def module_of(kind: str) -> Any:
    return importlib.import_module(f"tests.receivers.{kind}")


def known(kind: str) -> Seen:
    """What Alertmanager 0.35.1 was seen to do."""
    return dict(json.loads((FOLDER / "vectors" / "receivers" / f"{kind}.json").read_text()))


def run(
    program: type[ReferenceAlertmanager],
    folder: Path,
    chosen: Collection[str],
    expected: Mapping[str, Seen] | None = None,
) -> dict[str, Seen]:
    """Send everything there is for the chosen kinds, and return by kind what came.

    ``expected`` says how much to wait for; without it, we wait until nothing comes any more.
    """
    places = _places(folder, chosen)
    outside = Neighbourhood(list(places.values()))
    try:
        config = _file(places, folder, chosen)
        refuse_outside(config)
        alertmanager = program(folder, config, environment(folder))
        try:
            steps = _go_through(alertmanager, outside, places, expected)
        finally:
            alertmanager.close()
    finally:
        outside.close()
    return {
        kind: {
            name: [comparable(step, getattr(module_of(kind), "VARYING", ())) for step in steps[kind, name]]
            for name in cases(kind)
        }
        for kind in chosen
    }


Places = Mapping[tuple[str, str], Place]


def _places(folder: Path, chosen: Collection[str]) -> Places:
    authority = Authority(folder)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*authority.sign("outside", dns=FIXED))
    for kind in chosen:
        (folder / kind).mkdir()
        files = {"authority.pem": authority.file.read_text(), **getattr(module_of(kind), "FILES", {})}
        for name, text in files.items():
            (folder / kind / name).write_text(text)
    return {
        (kind, name): getattr(module_of(kind), "PLACE", Place)(tls=context, case=case)
        for kind in chosen
        for name, case in cases(kind).items()
    }


def _file(places: Places, folder: Path, chosen: Collection[str]) -> str:
    lines = ["global:", "  resolve_timeout: 5m"]
    for kind in chosen:
        settings = getattr(module_of(kind), "GLOBAL", "")
        if settings:
            lines += [textwrap.indent(filled(settings, places[kind, "global"], folder / kind), "  ")]
    lines += [
        "route:",
        "  receiver: rest",
        "  group_by: [alertname, case]",
        "  group_wait: 0s",
        "  group_interval: 1s",
        "  repeat_interval: 1h",
        "  routes:",
        *(
            f"  - {{receiver: '{kind} {name}', matchers: ['case=\"{kind} {name}\"']}}"
            for kind, name in places
        ),
        "receivers:",
        "- name: rest",
    ]
    return "\n".join(
        [*lines, *(entry_of(kind, name, place, folder) for (kind, name), place in places.items()), ""]
    )


def entry_of(kind: str, name: str, place: Place, folder: Path) -> str:
    entry = textwrap.indent(filled(place.case.config, place, folder / kind), "    ")
    return f"- name: '{kind} {name}'\n  {kind}_configs:\n  -\n{entry}"


def filled(text: str, place: Place, folder: Path) -> str:
    return place.address(textwrap.dedent(text).strip("\n")).replace("{folder}", str(folder))


def refuse_outside(config: str) -> None:
    """Raise ValueError when anything could be sent to somewhere that is not on loopback."""
    for receiver in loads(config, "alertmanager.yml").receivers:
        for integration in receiver.integrations:
            for address in _addresses(integration):
                if not _on_loopback(address):
                    raise ValueError(f"{receiver.name} would send to an address that is not on loopback")


def _addresses(integration: Any) -> Iterator[str]:
    """Where connections go to: the proxy, or else the address, empty where only the kind knows it."""
    if integration.kind == "email":
        yield f"smtp://{integration.smarthost}"
        return
    http = getattr(integration, "http_config", None)
    for way in (http, http and http.oauth2):
        if way is not None and (way.no_proxy or way.proxy_from_environment):
            yield ""
    if http is not None and http.oauth2 is not None:
        yield http.oauth2.proxy_url.reveal() if http.oauth2.proxy_url else http.oauth2.token_url
    if http is not None and http.proxy_url is not None:
        yield http.proxy_url.reveal()
        return
    if integration.kind == "pagerduty" and (integration.service_key or integration.service_key_file):
        yield ""
    if integration.kind == "sns" and (integration.sigv4.role_arn or not integration.sigv4.access_key):
        yield ""  # AWS is asked for credentials
    named = [
        (key, getattr(integration, key, None)) for key in _ADDRESS_KEYS if integration.kind != "pushover"
    ]
    given = [value if isinstance(value, str) else value.reveal() for _, value in named if value]
    files = [getattr(integration, f"{key}_file", "") for key in _ADDRESS_KEYS]
    yield from given or [Path(path).read_text() for path in files if path] or [""]


def _on_loopback(address: str) -> bool:
    try:
        return ipaddress.ip_address(urlsplit(address.strip()).hostname or "").is_loopback
    except ValueError:
        return False


def _go_through(
    alertmanager: ReferenceAlertmanager,
    outside: Neighbourhood,
    places: Places,
    expected: Mapping[str, Seen] | None,
) -> dict[tuple[str, str], list[list[dict[str, Any]]]]:
    """Post the alerts of all cases step by step; returns what came in each."""
    steps: dict[tuple[str, str], list[list[dict[str, Any]]]] = {key: [] for key in places}
    for number in range(max(len(ALERTS[place.case.alerts]) for place in places.values())):
        taking_part = {key: one for key, one in places.items() if number < len(ALERTS[one.case.alerts])}
        alerts = [
            {**alert, "labels": {**alert["labels"], "case": " ".join(key)}}
            for key, place in taking_part.items()
            for alert in ALERTS[place.case.alerts][number]
        ]
        if number == 0:
            _post_together(alertmanager, alerts)
        else:
            alertmanager.post_alerts(alerts)
        before = {key: sum(map(len, steps[key])) for key in places}
        if expected is None:
            _wait_until_quiet(outside, places)
        else:
            wanted = {
                (kind, name): before[kind, name] + len(expected[kind].get(name, [[]] * 9)[number])
                for kind, name in taking_part
            }
            outside.wait(
                lambda wanted=wanted: all(len(places[k].requests()) >= wanted[k] for k in wanted), _WITHIN_S
            )
            stays_quiet(_EXTRA_S)  # A request too many would come now.
        for key, place in taking_part.items():
            steps[key].append(place.requests()[before[key] :])
    return steps


def _post_together(alertmanager: ReferenceAlertmanager, alerts: list[dict[str, Any]]) -> None:
    """Post new alerts so that each group is complete when its first notification is made.

    An alert that began long ago makes its group flush at once, without those behind it in the same request. So all are
    silenced until they are all there.
    """
    now = datetime.now(UTC)
    silence = alertmanager.post_silence(
        {
            "matchers": [{"name": "case", "value": ".+", "isRegex": True, "isEqual": True}],
            "startsAt": now.isoformat(),
            "endsAt": (now + timedelta(hours=1)).isoformat(),
            "createdBy": "test",
            "comment": "until all are there",
        }
    )
    alertmanager.post_alerts(alerts)
    wait_until(
        lambda: sum(len(group["alerts"]) for group in alertmanager.groups()) >= len(alerts),
        "the alerts are not in their groups",
    )
    alertmanager.expire_silence(silence)


def _wait_until_quiet(outside: Neighbourhood, places: Places) -> None:
    count = -1
    while count != (count := sum(len(place.requests()) for place in places.values())):
        outside.wait(lambda: False, _QUIET_S)


def comparable(step: list[dict[str, Any]], varying: Sequence[str]) -> list[dict[str, Any]]:
    """The requests without what differs from run to run or does not matter to the server."""
    patterns = [re.compile(one) for one in (*varying, _VERSION)]

    def hidden(found: re.Match[str]) -> str:
        start, end = found.span(1 if found.re.groups else 0)
        return f"{found.string[found.start() : start]}…{found.string[end : found.end()]}"

    def plain(text: str) -> str:
        for pattern in patterns:
            text = pattern.sub(hidden, text)
        return text

    return [
        {
            "request": plain(event["request"]),
            "headers": [
                plain(f"{name}: {value}") for name, value in event["headers"] if name not in _NO_MATTER
            ],
            "body": json.loads(plain(json.dumps(event["body"], ensure_ascii=False))),
        }
        for event in step
    ]


def differences(ours: Any, theirs: Any, place: str = "") -> Iterator[str]:
    """One line for each place where two bodies, or lists of requests, are not the same; the order of keys counts."""
    if type(ours) is not type(theirs):
        yield f"{place}: {ours!r:.200} instead of {theirs!r:.200}"
    elif isinstance(ours, dict):
        if list(ours) != list(theirs):
            yield f"{place}: the keys {list(ours)} instead of {list(theirs)}"
        for key in ours.keys() & theirs.keys():
            yield from differences(ours[key], theirs[key], f"{place}.{key}")
    elif isinstance(ours, list):
        if len(ours) != len(theirs):
            yield f"{place}: {len(ours)} instead of {len(theirs)}: {ours!r:.500}"
        for number, pair in enumerate(zip(ours, theirs, strict=False)):
            yield from differences(*pair, f"{place}[{number}]")
    elif ours != theirs:
        pairs = enumerate(zip(f"{ours}\0", f"{theirs}\0", strict=False))
        at = next(number for number, (one, other) in pairs if one != other)
        parts = [str(one)[max(0, at - 40) : at + 60] for one in (ours, theirs)]
        yield f"{place}, character {at}: {parts[0]!r} instead of {parts[1]!r}"


def _is_about(place: str, line: str) -> bool:
    """Whether a difference is at a place, which is a path or ``header NAME``."""
    if place.startswith("header "):
        return bool(re.match(rf"[][\d]+\.headers\[\d+\], character \d+: '{place.split()[1]}: ", line))
    return bool(re.match(rf"[][\d]+\.{re.escape(place)}[,:]", line))


def unintended(kind: str, name: str, ours: list[Any], theirs: list[Any]) -> list[str]:
    """Return the differences in a case that its module does not name, and those that it names in vain."""
    module = module_of(kind)
    query = getattr(module, "QUERY", "")
    theirs = [[event | {"request": event["request"] + query} for event in step] for step in theirs]
    if in_common := getattr(module, "in_common", None):
        ours, theirs = ([in_common(step) for step in steps] for steps in (ours, theirs))
    if accept := getattr(module, "accept", None):
        ours = [
            [accept(*pair) for pair in zip(*steps, strict=False)] + steps[0][len(steps[1]) :]
            for steps in zip(ours, theirs, strict=True)
        ]
    places = getattr(module, "INTENDED", {}).get(name, ())
    lines = list(differences(ours, theirs))
    named = {place: [one for one in lines if _is_about(place, one)] for place in places}
    others = [one for one in lines if not any(one in found for found in named.values())]
    return others + [f"{place} does not differ" for place, found in named.items() if not found]


def main(path: str, *chosen: str) -> None:
    """Record what a program does."""

    class Program(ReferenceAlertmanager):
        def command(self) -> list[str]:
            return [path]

    with tempfile.TemporaryDirectory() as folder:
        for kind, seen in run(Program, Path(folder), chosen or kinds()).items():
            file = FOLDER / "vectors" / "receivers" / f"{kind}.json"
            file.write_text(json.dumps(seen, indent=1, ensure_ascii=False) + "\n")


if __name__ == "__main__":
    main(*sys.argv[1:])
