"""Sends events to PagerDuty: to its events API 1 with a service key, and to API 2 with a routing key."""

from collections.abc import Iterator, Mapping
from functools import lru_cache, partial
from typing import Any, Final

from amfast.client.answers import Answer
from amfast.config.receivers.common import default
from amfast.config.receivers.pagerduty import PagerdutyConfig
from amfast.model.notification import NotifyError
from amfast.receivers.built import once
from amfast.receivers.fallback_texts import FAILED, FallbackTexts
from amfast.receivers.limits import Limit, most_alerts
from amfast.receivers.pager import Pager
from amfast.receivers.rendered import render_deeply
from amfast.receivers.requests import Request, address, filled, in_order, json_body
from amfast.receivers.simplified import Simplified, differences
from amfast.receivers.texts import Texts

_URL_1: Final = "https://events.pagerduty.com/generic/2010-04-15/create_event.json"
_TOO_MANY_1: Final = 403
_TOO_MANY: Final = 429
_BYTES_MAX: Final = 512_000
_TOO_LONG: Final = f"With its details, the event has more than {_BYTES_MAX:,} bytes."
_DETAIL_CHARS_MAX: Final = 2 * _BYTES_MAX
"""The rendering of a detail stops here. A shorter one may still fit once its white space is read as YAML."""
_SHORT_BYTES: Final = 1000
"""A detail of this size, such as the number of alerts, is kept as it is when others list fewer alerts."""
_KEPT_BYTES: Final = _BYTES_MAX // 4
"""So are those that are not the alerts' JSON, such as a line for each, up to this size together."""
_SUMMARY_LIMIT: Final = Limit(1024)
_SUMMARY: Final = default("pagerduty.default.description")
_SOURCE: Final = "Alertmanager"
_SEVERITY: Final = "error"
SEVERITIES: Final = ("critical", "error", "warning", "info")
_NEAREST_SEVERITY: Final = {name: name for name in SEVERITIES} | {"none": "info"}

Event = Mapping[str, Any]
Details = Mapping[str, Any]
_NONE: Final[Details] = {}


class Pagerduty(Pager[PagerdutyConfig]):
    """Triggers and resolves the incidents of one service."""

    async def page(self, fallback: FallbackTexts) -> None:
        config = self.config
        secret = fallback.texts.secret
        if config.service_key or config.service_key_file:
            key = self.secret(config.service_key, config.service_key_file, "service_key_file")
            url = _URL_1
            event = event_1(config, fallback, secret(key, "service_key"))
        else:
            key = self.secret(config.routing_key, config.routing_key_file, "routing_key_file")
            url = address(config.url)
            event = event_2(config, fallback, secret(key, "routing_key"))

        def simplified() -> Simplified:
            better = acceptable(event, _summary(_SUMMARY, fallback))
            how = differences(_fields(event), _fields(better))
            return Simplified(Request(url, body(better, config, fallback)), how)

        await self.insist(fallback, Request(url, body(event, config, fallback)), simplified)

    async def ask(self, request: Request) -> Answer:
        """Make a request. API 1 reports too many events with 403, which is then taken for a 429."""
        answer = await super().ask(request)
        is_throttled = request.url is _URL_1 and answer.status == _TOO_MANY_1
        return answer._replace(status=_TOO_MANY) if is_throttled else answer


def _fields(event: Event) -> Event:
    """Return the fields of an event and of its payload as one flat mapping."""
    return {**event, **(event["payload"] or {}), "payload": None}


def event_1(config: PagerdutyConfig, fallback: FallbackTexts, key: str) -> Event:
    """Build an event for API 1."""
    is_firing = fallback.texts.is_firing
    return {
        "service_key": key,
        "incident_key": fallback.texts.group_hash,
        "event_type": "trigger" if is_firing else "resolve",
        **filled(description=_summary(config.description, fallback)),
        "event_action": "",
        "payload": None,
        **(_client(config, fallback) if is_firing else {}),
        "details": _details(config, fallback),
    }


def event_2(config: PagerdutyConfig, fallback: FallbackTexts, key: str) -> Event:
    """Build an event for API 2."""
    word = fallback.word
    payload = {
        "summary": _summary(config.description, fallback),
        "source": fallback.text(config.source),
        "severity": word(config.severity or _SEVERITY),
        **filled(
            **{"class": word(config.class_)}, component=word(config.component), group=word(config.group)
        ),
        "custom_details": _details(config, fallback),
    }
    images = [
        {"src": word(image.src), "alt": fallback.text(image.alt), "href": word(image.href)}
        for image in config.images
    ]
    links = [{"href": word(link.href), "text": fallback.text(link.text)} for link in config.links]
    return {
        "routing_key": key,
        "dedup_key": fallback.texts.group_hash,
        "event_action": "trigger" if fallback.texts.is_firing else "resolve",
        "payload": payload,
        **_client(config, fallback),
        **filled(
            images=[image for image in images if image["src"]], links=[link for link in links if link["href"]]
        ),
    }


def _summary(template: str, fallback: FallbackTexts) -> str:
    return fallback.fitted(template, _SUMMARY_LIMIT, _SUMMARY)


def _client(config: PagerdutyConfig, fallback: FallbackTexts) -> dict[str, str]:
    return filled(client=fallback.text(config.client), client_url=fallback.word(config.client_url))


def _details(config: PagerdutyConfig, fallback: FallbackTexts, kept: Details = _NONE) -> Details:
    """Render the details, except those that are ``kept`` from a rendering with more alerts."""
    render = partial(fallback.text, chars_max=_DETAIL_CHARS_MAX, or_fewer=False)
    details = {
        name: render_deeply(value, render, _DETAIL_CHARS_MAX, fallback.texts)
        for key, value in (config.details or {}).items()
        if isinstance(key, str) and (name := render(key)) not in kept
    }
    ordered: Details = in_order(details | dict(kept))
    return ordered


def body(event: Event, config: PagerdutyConfig, fallback: FallbackTexts) -> bytes:
    """Encode an event as JSON, with as many alerts as fit. Details that cannot be sent are replaced by the reason."""
    try:
        text = json_body(event)
        # Details that take too many steps may succeed with fewer alerts.
        if len(text) > _BYTES_MAX or (fallback.errors and len(fallback.texts.data.alerts) > 1):
            shorten = partial(_with_fewer_alerts, event, len(text), config, fallback)
            built = fallback.texts.built
            text = once(built.events if built else None, hash(text), shorten) or text
        if len(text) <= _BYTES_MAX:
            return text
        reason = _TOO_LONG
    except NotifyError as error:
        reason = str(error)
    return _with_details(event, {"error": reason})


def _with_details(event: Event, details: Details) -> bytes:
    if event["payload"] is None:
        return json_body({**event, "details": details})
    return json_body({**event, "payload": {**event["payload"], "custom_details": details}})


def _with_fewer_alerts(event: Event, size: int, config: PagerdutyConfig, fallback: FallbackTexts) -> bytes:
    """Encode the event with details that list fewer alerts. Return nothing if that does not help."""
    failed = FAILED.encode()
    details = event["details"] if event["payload"] is None else event["payload"]["custom_details"]
    encoded = {name: json_body(detail)[:-1] for name, detail in details.items()}
    sound = {name: len(detail) for name, detail in encoded.items() if failed not in detail}
    if size <= _BYTES_MAX and len(sound) == len(details):
        return b""
    # The second choice is for an alert so large that it has no room beside the first.
    for names in dict.fromkeys(tuple(_staying_whole(details, sound, room)) for room in (_KEPT_BYTES, 0)):
        if text := _with_most_alerts(
            event, size, config, fallback.texts, {name: encoded[name] for name in names}
        ):
            return text
    return b""


def _with_most_alerts(event: Event, size: int, config: PagerdutyConfig, texts: Texts, kept: Details) -> bytes:
    total = len(texts.data.alerts)

    @lru_cache(2)  # The search ends with the count that fits and the next one.
    def part(count: int) -> bytes:
        fewer = FallbackTexts(texts.of_first(count))
        note = {"truncated": f"{texts.left_out(count)}: {texts.alerts_url}"}
        text = _with_details(event, {**_details(config, fewer, kept), **note})
        if fewer.errors and size <= _BYTES_MAX:
            return b""  # The event was not too large, and fewer alerts have not mended its templates.
        return text

    too_large = size if size > _BYTES_MAX else 2 * _BYTES_MAX
    count = most_alerts(total, too_large, _BYTES_MAX, lambda count: len(part(count)) or too_large)
    return part(count) if 0 < count < total else b""


def _staying_whole(details: Details, sizes: Mapping[str, int], room: int) -> Iterator[str]:
    """Yield the names of the details that need not list fewer alerts, among those with ``sizes``."""
    for name in sorted(sizes, key=sizes.__getitem__):
        is_list_of_alerts = isinstance(details[name], bytes)
        if sizes[name] <= _SHORT_BYTES or (sizes[name] <= room and not is_list_of_alerts):
            room -= sizes[name]
            yield name


def acceptable(event: Event, summary: str) -> Event:
    """Return the event without what PagerDuty may refuse: blank texts, an unknown severity, images and links."""
    payload = event["payload"]
    if payload is None:
        if event.get("description", "").strip():
            return event
        return {**event, "description": summary}
    changed = {
        "summary": payload["summary"] if payload["summary"].strip() else summary,
        "source": payload["source"] if payload["source"].strip() else _SOURCE,
        "severity": _NEAREST_SEVERITY.get(payload["severity"].strip().lower(), _SEVERITY),
    }
    plain = {name: value for name, value in event.items() if name not in ("images", "links")}
    return {**plain, "payload": {**payload, **changed}}
