"""Opens, updates and closes alerts at Opsgenie."""

from collections.abc import Iterator, Mapping
from copy import replace
from typing import Any, Final

from amfast.config.headers import Header
from amfast.config.http import HttpConfig
from amfast.config.kinds import Secret
from amfast.config.receivers.common import default
from amfast.config.receivers.opsgenie import OpsgenieConfig, OpsgenieResponder
from amfast.model.notification import NotifyError
from amfast.receivers.fallback_texts import FallbackTexts
from amfast.receivers.foreign_text import without_tags
from amfast.receivers.limits import Limit, stop_at, utf16_units
from amfast.receivers.pager import Pager, check, check_accepted
from amfast.receivers.requests import Request, below, cut_to_chars, filled, in_order, json_body
from amfast.receivers.simplified import Simplified, differences

_MESSAGE_LIMIT: Final = Limit(130, utf16_units)
_DESCRIPTION_LIMIT: Final = Limit(15_000, utf16_units)
_NOTE_LIMIT: Final = Limit(25_000, utf16_units)
_DETAILS_UNITS: Final = 8000
"""This is the limit of all names and values in ``details`` together."""
_SOURCE_CHARS: Final = 100
_ENTITY_CHARS: Final = 512
_ITEM_CHARS: Final = 50
_TAGS: Final = 20
_ACTIONS: Final = 10
_DESCRIPTION: Final = default("opsgenie.default.description")
_MESSAGE: Final = default("opsgenie.default.message")
_ALWAYS: Final = ("alias", "message", "details", "source")
"""These fields are sent even if they are empty."""
PRIORITIES: Final = ("P1", "P2", "P3", "P4", "P5")
_RESPONDERS: Final = ("team", "user", "escalation", "schedule")

Alert = Mapping[str, Any]


class Opsgenie(Pager[OpsgenieConfig]):
    """Notifies one integration of an Opsgenie account."""

    defuse = without_tags
    _authorized: tuple[str, HttpConfig] = "", HttpConfig()
    """The last key, and the HTTP settings that were built with it."""

    async def page(self, fallback: FallbackTexts) -> None:
        config = self.config
        key = fallback.texts.secret(
            self.secret(config.api_key, config.api_key_file, "api_key_file"), "api_key"
        )
        if not fallback.texts.is_firing:
            close = self._request(
                "POST", self._url(fallback, "close"), {"source": fallback.text(config.source)}, key
            )
            check_accepted(await self.ask(close))
            return
        url = below(config.api_url, "v2/alerts")
        open_alert = alert(config, fallback)

        def simplified() -> Simplified:
            better = acceptable(open_alert, fallback)
            return Simplified(self._request("POST", url, better, key), differences(open_alert, better))

        await self.insist(fallback, self._request("POST", url, open_alert, key), simplified)
        if not config.update_alerts:
            return
        for name in ("message", "description"):
            change = filled(**{name: open_alert.get(name)})
            answer = await self.ask(self._request("PUT", self._url(fallback, name), change, key))
            try:
                check(answer)
            except NotifyError as error:
                if error.retry:
                    raise
                fallback.note(f"the {name} of the alert cannot be changed: {error}")

    def _url(self, fallback: FallbackTexts, action: str) -> str:
        return below(
            self.config.api_url, f"v2/alerts/{fallback.texts.group_hash}/{action}", identifierType="alias"
        )

    def _request(self, method: str, url: str, body: Alert, key: str) -> Request:
        if self._authorized[0] != key:
            self._authorized = key, with_key(self._http_config, key)
        return Request(url, json_body(body), method, config=self._authorized[1])


def with_key(http: HttpConfig, key: str) -> HttpConfig:
    """Return the HTTP settings with the key as a secret header, which does not follow a redirect to another domain."""
    authorization = ("Authorization", Header(secrets=(Secret(f"GenieKey {key}"),)))
    return replace(
        http, authorization=None, basic_auth=None, http_headers=(*(http.http_headers or ()), authorization)
    )


def alert(config: OpsgenieConfig, fallback: FallbackTexts) -> Alert:
    """Build the alert that is opened."""
    text, word = fallback.text, fallback.word
    return {
        "alias": fallback.texts.group_hash,
        "message": _message(config.message, fallback),
        **filled(description=fallback.fitted(config.description, _DESCRIPTION_LIMIT, _DESCRIPTION)),
        "details": in_order(_details(config, fallback)),
        "source": text(config.source),
        **filled(
            responders=[
                responder for block in config.responders for responder in _responders(block, fallback)
            ],
            tags=_items(word(config.tags)),
            note=fallback.fitted(config.note, _NOTE_LIMIT),
            priority=word(config.priority),
            entity=text(config.entity),
            actions=_items(word(config.actions)),
        ),
    }


def _message(template: str, fallback: FallbackTexts) -> str:
    return _MESSAGE_LIMIT.truncate(fallback.to_be_cut(template, _MESSAGE_LIMIT.most, _MESSAGE))


def _details(config: OpsgenieConfig, fallback: FallbackTexts) -> dict[str, str]:
    """Build the details. If they are too large, the short ones stay whole and the long ones share what is left."""
    templates = dict(config.details)
    details = fallback.texts.data.common_labels | {
        name: fallback.text(template, chars_max=stop_at(_DETAILS_UNITS)) for name, template in config.details
    }
    room = _DETAILS_UNITS - utf16_units("".join(details))
    if utf16_units("".join(details.values())) <= room:
        return details
    for number, name in enumerate(sorted(details, key=lambda name: len(details[name]))):
        limit = Limit(max(0, room) // (len(details) - number), utf16_units)
        is_templated = name in templates
        if is_templated:
            details[name] = fallback.fitted(templates[name], limit)
        else:
            details[name] = limit.truncate(details[name])
        room -= utf16_units(details[name])
    return details


def _responders(responder: OpsgenieResponder, fallback: FallbackTexts) -> Iterator[dict[str, str]]:
    """Yield the responders of one entry: none if its templates are empty, and several for the type ``teams``."""
    word = fallback.word
    identity = filled(id=word(responder.id), name=word(responder.name), username=word(responder.username))
    kind = word(responder.type)
    if kind == "teams":
        yield from ({"name": name, "type": "team"} for name in _items(identity.get("name", "")))
    elif identity or kind:
        yield identity | {"type": kind}


def _items(text: str) -> list[str]:
    """Split a text at its commas."""
    return [part for part in text.strip().split(",") if part]


def acceptable(alert: Alert, fallback: FallbackTexts) -> Alert:
    """Return the alert without what Opsgenie refuses: a blank message, an unknown priority, nameless responders.

    The short fields are cut only here, because Alertmanager's default ``source`` may already be too long.
    """
    priority = alert.get("priority", "").strip().upper()
    responders = [
        responder | {"type": responder["type"].lower()}
        for responder in alert.get("responders", ())
        if len(responder) > 1
    ]
    has_message = bool(alert["message"].strip())
    better = {
        **alert,
        "message": alert["message"] if has_message else _message(_MESSAGE, fallback),
        "responders": [responder for responder in responders if responder["type"] in _RESPONDERS],
        "priority": priority if priority in PRIORITIES else "",
        "source": cut_to_chars(alert["source"], _SOURCE_CHARS),
        "entity": cut_to_chars(alert.get("entity", ""), _ENTITY_CHARS),
        "tags": [tag[:_ITEM_CHARS] for tag in alert.get("tags", ())[:_TAGS]],
        "actions": [action[:_ITEM_CHARS] for action in alert.get("actions", ())[:_ACTIONS]],
    }
    return {name: value for name, value in better.items() if value or name in _ALWAYS}
