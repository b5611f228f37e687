"""Finds the fallbacks whose messages look like any other, for ``check-config``.

Their readers take such a message for a duplicate, and do not learn that the pager is down. The texts of a made-up alert
are rendered with and without the route labels of a fallback, so it does not matter how or where a template reads those.
"""

import re
from collections.abc import Iterator, Mapping
from copy import replace
from typing import Final

from amfast.config.receivers.common import block_of, default
from amfast.config.receivers.email import EmailConfig
from amfast.config.receivers.jira import JiraField
from amfast.config.receivers.webhook import WebhookConfig
from amfast.config.types import Config, IntegrationConfig, Receiver, named
from amfast.daemon import sample_alerts
from amfast.dispatch.route import Route
from amfast.model.notification import Notification, receiver_seen
from amfast.notify.decision.case import FIRST
from amfast.notify.fallback.receiver import FOR_LABEL, REASON_LABEL
from amfast.receivers.factory import shown_text
from amfast.receivers.fallback_texts import FAILED
from amfast.template.data import data_of
from amfast.template.errors import TemplateError
from amfast.template.rendering import Renderer

_LINE: Final = f"{{{{ with .RouteLabels.{REASON_LABEL} }}}}{{{{ . }}}} {{{{ end }}}}"
_JSON_VALUE: Final = f"{{{{ toJson .RouteLabels.{REASON_LABEL} }}}}"
_BODY_KEYS: Final = ("payload", "description", "state_message", "text", "message")
"""The first of these keys that a kind has is the text with room for the line."""
_READ_KEYS: Final = (
    *_BODY_KEYS,
    *("title", "subject", "summary", "entity_display_name"),
    *("details", "note", "tags", "labels", "fields", "custom_fields"),
)
"""The keys whose texts people read at a service that is no chat. The others choose an address or a priority."""
_LINK: Final = re.compile(r"""\w+://[^\s"'<>|)]*""")
"""The default links of a fallback lead to the receiver that has failed, but nobody reads a link's address."""
_NOW_NS: Final = 10**18


def fallback_notes(config: Config, root: Route, templates: Renderer) -> Iterator[str]:
    """Yield a line for each integration of a fallback whose texts do not show that another receiver has failed."""
    routes = {route.options.receiver: route for route in root.walk()}
    owners: dict[str, list[Receiver]] = {}
    for receiver in config.receivers:
        if receiver.extra.fallback and receiver.name in routes:
            owners.setdefault(receiver.extra.fallback, []).append(receiver)
    for fallback in config.receivers:
        for whom, _, integration in named(fallback):
            unnoticed = [
                repr(owner.name)
                for owner in owners.get(fallback.name, ())
                if _looks_usual(
                    integration, templates, fallback.name, owner, routes[owner.name], fallback.name in routes
                )
            ]
            if unnoticed:
                yield (
                    f"{whom} is the fallback of {', '.join(unnoticed)}, but its texts do not show that, so nobody "
                    f"learns of the failure. Unless Alertmanager before 0.34 reads this file, {_advice(integration)}"
                )


def _looks_usual(
    integration: IntegrationConfig,
    templates: Renderer,
    fallback: str,
    owner: Receiver,
    route: Route,
    is_routed: bool,
) -> bool:
    """Whether the message for a failure of ``owner`` is sure to read like one that a route has sent."""
    usual = _sample(fallback, route)
    marks = {FOR_LABEL: receiver_seen(owner.name), REASON_LABEL: f"Notifying {owner.name} has failed"}
    marked = replace(usual, route_labels={**usual.route_labels, **marks})
    text = _read_text(integration, templates, marked)
    # A template that fails for the made-up alert may well get to its mark with real ones.
    if not text or FAILED in text or text != _read_text(integration, templates, usual):
        return False
    # A receiver that no route names gets nothing else, so fixed words such as "PagerDuty is down" can mark it.
    services = {block_of(failing.kind).ringing_service for failing in owner.integrations} - {""}
    return is_routed or not any(word.lower() in text.lower() for word in ("fallback", *services))


def _sample(receiver: str, route: Route) -> Notification:
    """Make the notification of an alert with the labels that a route asks for."""
    labels = {"severity": "critical", **sample_alerts.labels_in_key(route.key)}
    return Notification(
        receiver=receiver,
        group_key=route.key,
        group_labels=dict(sorted(labels.items())),
        route_labels=route.options.labels,
        alerts=sample_alerts.alerts_of(sample_alerts.body_of(labels, {}), _NOW_NS),
        reason=FIRST,
        external_url="http://localhost:9093",
        now_ns=_NOW_NS,
        aggregation=route.aggregation,
    )


def _read_text(integration: IntegrationConfig, templates: Renderer, notification: Notification) -> str:
    """Return what people read of a message, or "" if that is unknown, as for a webhook without a payload."""
    if integration.is_chat:
        return _LINK.sub("", shown_text(integration, templates, notification))
    data = data_of(notification)
    try:
        if isinstance(integration, EmailConfig):
            subject = dict(integration.headers).get("Subject", default("email.default.subject"))
            # Mail programs show the text part only if there is no HTML.
            body = templates.html(integration.html, data).strip() or templates.text(integration.text, data)
            texts = [templates.text(subject, data), body]
        else:
            values = [getattr(integration, key, None) for key in _READ_KEYS]
            texts = [templates.text(template, data) for template in _templates_in(values)]
    except TemplateError:
        return ""
    return _LINK.sub("", "\n".join(texts))


def _templates_in(value: object) -> Iterator[str]:
    if isinstance(value, str):
        yield value
    elif isinstance(value, JiraField):
        yield value.template
    elif isinstance(value, Mapping | list | tuple):
        for child in value.values() if isinstance(value, Mapping) else value:
            yield from _templates_in(child)


def _advice(integration: IntegrationConfig) -> str:
    """Say what to add where. The line comes first in a text, because a long text is cut at its end."""
    key = next((key for key in _BODY_KEYS if hasattr(integration, key)), "text")
    if isinstance(integration, EmailConfig) and integration.html:
        key = "html"
    if isinstance(integration, WebhookConfig) and not isinstance(integration.payload, str):
        return f"put this at the start of a text in its {key}: {_LINE}"
    if isinstance(integration, WebhookConfig) or (integration.is_chat and not integration.takes_notices()):
        return f"give this value to a field of its {key}: {_JSON_VALUE}"
    return f"put this at the start of its {key}: {_LINE}"
