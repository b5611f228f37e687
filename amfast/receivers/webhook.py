"""The generic webhook (docs/development/alertmanager/notify.md, Webhook)."""

import re
from collections.abc import Mapping
from contextlib import nullcontext
from copy import replace
from typing import Any, Final

from amfast.client.answers import Answer
from amfast.client.body import Body
from amfast.client.dial_metrics import CALLER
from amfast.client.errors import HttpError
from amfast.client.http import HttpClient
from amfast.config.http import HttpConfig
from amfast.config.receivers.webhook import WebhookConfig
from amfast.config.template_marks import TEMPLATE_MARK
from amfast.config.url import url_problem
from amfast.memory.messages import MessageTurn
from amfast.model.news import MessageListing, uncut
from amfast.model.notification import Notification, NotifyError
from amfast.receivers.built import built_of
from amfast.receivers.fallback_texts import SUBJECT, FallbackTexts
from amfast.receivers.listing import Listings
from amfast.receivers.message import message
from amfast.receivers.notifier import hidden, secrets_of, text_in_file, with_parts
from amfast.receivers.payload import JSON_HEADERS, Pause, body_text, check_status, json_object, shown
from amfast.receivers.rendered import render_deeply
from amfast.receivers.texts import Texts, firing_labels
from amfast.runtime.pausing import steps_of
from amfast.runtime.slices import in_steps
from amfast.template import gojson, values
from amfast.template.alert_lists import TemplateAlerts
from amfast.template.data import data_of
from amfast.template.errors import TemplateError
from amfast.template.meter import OUTPUT_MAX
from amfast.template.rendering import Renderer, brief, discreet

_NS_PER_S: Final = 1e9
_VERSION: Final = "4"
"""The version of the message's format."""
_MAY_REFUSE: Final = re.compile(rb'[cC]ode"(?!: ?0[,}])|false')
"""A body without these bytes need not be parsed."""


class Webhook:
    """One webhook of one receiver."""

    kind = WebhookConfig.kind

    def __init__(
        self, config: WebhookConfig, index: int, http: HttpClient, templates: Renderer, pause: Pause
    ) -> None:
        self._timeout_s = config.timeout_ns / _NS_PER_S if config.timeout_ns > 0 else None
        self.index = index
        self.send_resolved = config.send_resolved
        self._config = config
        self._http = http
        self._templates = templates
        self._pause = pause
        self._url = None if config.url is None else config.url.reveal()
        self._http_config = config.http_config or HttpConfig()

    def shown_text(self, notification: Notification) -> str:  # noqa: ARG002 - no message of it is known to be shown
        """Return "", because a program reads a webhook's messages."""
        return ""

    async def notify(self, notification: Notification) -> None:
        """Make one attempt. Raises NotifyError."""
        template = self._url_in_file() if self._url is None else self._url
        built = built_of(notification)
        if built is None or (body := built.body) is None:
            body = await self._body(notification)
            if built is not None:
                built.body = body
        url = template
        if TEMPLATE_MARK in template:
            url = await in_steps(steps_of(lambda: self._rendered(template, notification)), self._pause)
        url = self._checked(url, template)
        CALLER.set(self.kind)
        try:
            answer = await self._http.request(
                "POST",
                url,
                headers=JSON_HEADERS,
                body=body,
                timeout_s=self._timeout_s,
                config=self._http_config,
            )
        except HttpError as error:
            text = f"posting to the webhook failed: {error}"
            raise NotifyError(
                text, retry=error.retry, is_unanswered=error.lost, suspect=error.suspect
            ) from None
        if answer.status // 100 != 2:  # noqa: PLR2004 - the 2xx answers
            check_status(self._with_secrets(answer, url))
        doubt = answer.doubt
        if _MAY_REFUSE.search(answer.body) and _is_refusal(json_object(answer)):
            excerpt = shown(body_text(self._with_secrets(answer, url)))
            doubt = f"the answer has status {answer.status}, but reads like a refusal: {excerpt}"
        if doubt:
            notification.trouble = f"{doubt}; {notification.trouble}".removesuffix("; ")

    def _with_secrets(self, answer: Answer, url: str) -> Answer:
        return answer._replace(secrets=answer.secrets | with_parts({url, *secrets_of(self._config)}))

    async def _body(self, notification: Notification) -> Body:
        config = self._config
        turns = self._templates.turns
        if config.payload is not None:
            turn = None if turns is None else turns.turn_for(self, notification.alerts, is_fitted=False)
            async with turn or nullcontext():
                return await in_steps(
                    steps_of(lambda: self._fitting_payload(notification, turn)), self._pause
                )
        listing = uncut(notification)
        if 0 < config.max_alerts < len(notification.alerts):
            ranking = steps_of(lambda: Listings(notification).of_at_most(config.max_alerts))
            listing = await in_steps(ranking, self._pause)
        return await message(notification, listing, _VERSION, self._pause, turns)

    def _fitting_payload(self, notification: Notification, turn: MessageTurn | None) -> bytes:
        """Render the payload, with half the alerts for as long as they are too many for the limits of templates."""
        listings = Listings(notification)
        listing = listings.of_at_most(self._config.max_alerts)
        configured: TemplateAlerts | None = None
        troubles: list[str] = []
        while True:
            count = len(listing.alerts)
            data = data_of(_counted(notification, listing), listing=listing)
            if configured is None:
                configured = data.alerts
            else:
                data.alerts.unabridged = configured
            texts = Texts(self._templates, data, notification)
            if turn is not None:
                texts.keep_within(turn)
            texts.make_room_for_all()
            fallback = FallbackTexts(texts, is_for_people=False, raises_over_limit=count > 1)
            try:
                body = self._payload(fallback)
                break
            except (TemplateError, values.FunctionError) as error:
                reason = brief(error) if isinstance(error, TemplateError) else str(error)
                if count == 1 or not _is_over_limit(error):
                    raise NotifyError(f"payload: {reason}", retry=False) from None
            listing = listings.of_at_most(count // 2)
            troubles = [f"payload: lists only {count // 2} of {len(notification.alerts)} alerts: {reason}"]
        if troubles := troubles + fallback.errors:
            notification.trouble = hidden("; ".join(troubles), secrets_of(self._config))
        return body

    def _payload(self, fallback: FallbackTexts) -> bytes:
        """Render the payload. A text that fails gets a remark, unless it is the whole payload and so its structure."""
        payload = self._config.payload
        render = (
            fallback.texts.rendered if isinstance(payload, str) else lambda text: fallback.text(text, SUBJECT)
        )
        value = render_deeply(payload, render, texts=fallback.texts)
        is_blank = value is None or (isinstance(value, str) and not value.strip())
        if is_blank and isinstance(payload, str) and TEMPLATE_MARK in payload:
            raise NotifyError("payload: the template renders nothing", retry=False)
        # Several long texts, or aliases to one, could otherwise fill the memory.
        return gojson.body(value, OUTPUT_MAX + fallback.texts.data.output_max)

    @property
    def _url_key(self) -> str:
        if self._url is not None:
            return "url"
        return f"url_file {self._config.url_file}"

    def _rendered(self, template: str, notification: Notification) -> str:
        listing = Listings(notification).of_at_most(self._config.max_alerts)
        data = data_of(_counted(notification, listing), listing=listing)
        try:
            return self._templates.text(template, data).strip()
        except TemplateError as error:
            raise NotifyError(f"{self._url_key}: {discreet(error)}", retry=False) from None

    def _checked(self, url: str, template: str) -> str:
        if not url:
            raise NotifyError(f"{self._url_key} is empty", retry=False)
        if (self._url is None or TEMPLATE_MARK in template) and (problem := url_problem(url)):
            raise NotifyError(f"{self._url_key}: {problem}", retry=False)
        return url

    def _url_in_file(self) -> str:
        return text_in_file(self._config.url_file, "url_file")


def _counted(notification: Notification, listing: MessageListing) -> Notification:
    """Add the route labels that count what ``max_alerts`` leaves out, which a template cannot see otherwise."""
    if not (omitted := len(notification.alerts) - len(listing.alerts)):
        return notification
    counts = firing_labels(notification.group_alerts) | {"amfast_omitted": str(omitted)}
    return replace(notification, route_labels=dict(sorted({**notification.route_labels, **counts}.items())))


def _is_over_limit(error: Exception) -> bool:
    return error.is_over_limit if isinstance(error, TemplateError) else isinstance(error, values.LimitError)


def _is_refusal(reply: Mapping[str, Any]) -> bool:
    """Return whether a body has the error of a chat robot, which answers 200 whatever happens.

    DingTalk and WeCom set ``errcode``, Feishu ``code`` beside ``msg``, Slack ``ok`` and Rocket.Chat ``success``. Other
    servers may mean something else by these names, so this is only a reason for a warning.
    """
    feishu_code = reply.get("code") if "msg" in reply else None
    code = reply.get("errcode", feishu_code)
    is_good_code = not code or re.fullmatch(r"0+|2\d\d|ok|success", str(code), re.IGNORECASE)
    return not is_good_code or reply.get("ok") is False or reply.get("success") is False
