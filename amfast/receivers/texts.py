"""Renders the templates of a configuration for one notification."""

import hashlib
from collections.abc import Callable, Iterable
from copy import copy, replace
from functools import cached_property
from typing import Final

from amfast._ext.template.escape import query_escaped
from amfast.memory import LEAST_CHARS
from amfast.memory.messages import MessageTurn
from amfast.model.flush_alerts import Alerts
from amfast.model.labels import Labels
from amfast.model.news import Ranking, news_counted
from amfast.model.notification import Notification, NotifyError
from amfast.receivers.built import Built
from amfast.receivers.foreign_text import Defuse
from amfast.runtime.slices import STEP_ITEMS
from amfast.template import data as template_data
from amfast.template import gotime
from amfast.template.alert_lists import FlushedAlerts, TemplateAlerts
from amfast.template.errors import TemplateError
from amfast.template.labels import KeyValues
from amfast.template.meter import OUTPUT_MAX, OUTPUT_PER_BYTE, UNSTOPPED
from amfast.template.quoting import bytes_of
from amfast.template.rendering import Renderer, brief, discreet

_KEPT_CHARS_MAX: Final = 1 << 20
"""A longer text is not kept for a retry, because it would be in memory beside the body that is made of it."""
_FRAME_BYTES: Final = 200
"""The JSON of an alert has about this much beside its labels, annotations and URL."""
SHORT_OF_MEMORY: Final = "memory is short, so the message lists fewer alerts"


def alerts_url(external_url: str, receiver: str) -> str:
    """Return the address at which the web UI lists a receiver's alerts. The name is quoted as templates see it."""
    return f"{external_url}/#/alerts?receiver={query_escaped(bytes_of(receiver))}"


def omitted(news: str, count: int, total: int) -> str:
    """Return the words that say how many alerts are left out, after those of ``news_counted``."""
    words = f"{count} of {total} alerts not shown"
    return f"{news}; {words}" if news else words


def firing_labels(alerts: Alerts) -> dict[str, str]:
    """Return the route labels that say how many alerts fire and since when, for a message that lists only some."""
    firing = alerts.still_firing()
    labels = {"amfast_firing": str(len(firing))}
    if firing:
        earliest = (min(firing.starts_ns(start, STEP_ITEMS)) for start in range(0, len(firing), STEP_ITEMS))
        since = gotime.GoTime.of(min(earliest))
        labels["amfast_firing_since"] = since.format(gotime.RFC3339_NANO)
    return labels


class Texts:
    """The texts of one notification. A template that fails ends the attempt without a retry."""

    def __init__(
        self,
        templates: Renderer,
        data: template_data.Data,
        notification: Notification,
        defuse: Defuse | None = None,
        built: Built | None = None,
    ) -> None:
        self.built = built
        """What earlier attempts have built of this data; None if that is not kept."""
        self.data = data
        self.defuse = defuse
        """None if the service reads no markup."""
        self.notification = notification
        self.templates = templates
        self.fixed = templates.fixed
        self._group_hash = ""
        self.turn: MessageTurn | None = None
        self._is_about_all = len(data.alerts.unabridged or data.alerts) >= len(notification.group_alerts)

    @property
    def is_firing(self) -> bool:
        """Whether any alert fires."""
        return self.data.status == "firing"

    @property
    def group_hash(self) -> str:
        """The hash of the group key, by which services identify the group."""
        if not self._group_hash:
            group_key = self.notification.group_key.encode("utf-8", "surrogateescape")
            self._group_hash = hashlib.sha256(group_key).hexdigest()
        return self._group_hash

    @property
    def now(self) -> gotime.GoTime:
        """The current time, in the node's time zone."""
        return self.templates.now()

    @property
    def alerts_url(self) -> str:
        """The address at which the web UI lists the receiver's alerts."""
        return alerts_url(self.data.external_url, self.data.receiver)

    def keep_within(self, turn: MessageTurn) -> None:
        """Have a text that the memory cannot hold fail as too long, so that its caller lists fewer alerts.

        One alert is always affordable.
        """
        self.turn = turn
        if len(self.data.alerts) > 1:
            self.data.output_max = min(OUTPUT_MAX, turn.affordable_chars)
        if isinstance(source := self.data.alerts.source, FlushedAlerts):
            source.keep_at_most(turn.affordable_chars)
            turn.on_end = source.forget

    def affordable_alerts(self, most: int, errors_with: Callable[[int], Iterable[str]]) -> int:
        """Return how many alerts to list, up to ``most``. ``errors_with`` renders so many, and gives the errors."""
        while most > 1 and self.data.output_max < OUTPUT_MAX and SHORT_OF_MEMORY in errors_with(most):
            most = max(most // 3, 1)
        return most

    def make_room_for_all(self) -> None:
        """Let the limits of templates grow with the text of the alerts, for a message that has no limit of its own."""
        alerts = self.notification.alerts
        json_bytes = alerts.text_bytes() + _FRAME_BYTES * len(alerts)
        affordable_chars = (
            self.turn.affordable_chars if self.turn and len(self.data.alerts) > 1 else UNSTOPPED
        )
        self.data.output_max = min(OUTPUT_MAX + OUTPUT_PER_BYTE * json_bytes, affordable_chars)
        self.data.steps_max = template_data.steps_for(len(self.data.alerts)) + json_bytes

    def of_first(self, count: int, more_route_labels: Labels | None = None) -> Texts:
        """Return the texts for at most ``count`` of the alerts, those that matter most first."""
        listed = self.data.alerts.abridged(self._ranking, count)
        data = replace(self.data, alerts=listed, steps_max=template_data.steps_for(len(listed)))
        if count == 1:
            data.output_max = max(data.output_max, OUTPUT_MAX)
        if more_route_labels:
            data.route_labels = KeyValues({**data.route_labels, **more_route_labels})
        return Texts(self.templates, data, self.notification, self.defuse)

    @cached_property
    def _ranking(self) -> Ranking:
        return self.data.alerts.ranking()

    @cached_property
    def news(self) -> str:
        """The words that count the news, for a note."""
        return news_counted(self.notification)

    def as_listed(self) -> Texts:
        """Return the texts for priorities, sounds and mentions, to which a message of only recoveries is resolved."""
        if not self.notification.lists_only_recoveries:
            return self
        alerts = self.data.alerts.unabridged or self.data.alerts
        listed = TemplateAlerts.at(alerts.source, alerts.positions)
        data = replace(self.data, status="resolved", alerts=listed)
        return Texts(self.templates, data, self.notification, self.defuse)

    def left_out(self, shown: int) -> str:
        """Return the words of the note in a text that lists only so many alerts, and mark the message as cut."""
        total = len(self.data.alerts)
        self.notification.is_cut |= shown < total
        return omitted(self.news, total - shown, total)

    def rendered(self, template: str, *, html: bool = False, stop_at: int = UNSTOPPED) -> str:
        """Render a template. Raises TemplateError. Of a text beyond ``stop_at`` characters, one more is returned."""
        if self.built is None:
            return self._render(template, html, stop_at)
        key = template, html, stop_at
        known = self.built.texts.get(key)
        if isinstance(known, TemplateError):
            raise copy(known)
        if known is not None and len(known) <= self.data.output_max:
            return known
        try:
            text = self._render(template, html, stop_at)
        except TemplateError as error:
            self.built.texts[key] = copy(error)
            raise
        if len(text) <= _KEPT_CHARS_MAX:
            self.built.texts[key] = text
        return text

    def _render(self, template: str, html: bool, stop_at: int) -> str:
        templates = self.templates
        clock_reads = templates.clock_reads
        try:
            text = (templates.html if html else templates.text)(template, self.data, stop_at)
        except TemplateError as error:
            if error.overflow is not None and self.data.output_max < OUTPUT_MAX:
                error.args, error.written, error.overflow = (
                    (SHORT_OF_MEMORY,),
                    error.written[:LEAST_CHARS],
                    "",
                )
            raise
        finally:
            if templates.clock_reads != clock_reads:
                self.notification.built = None  # A retry has to tell its own time.
        return text if self._is_about_all else self._with_headline_of_group(text)

    def _with_headline_of_group(self, text: str) -> str:
        """A headline such as ``[FIRING:3]`` counts the group, also with ``max_alerts`` or ``only_changes``."""
        counted = self.data.alerts.firing().count()
        return text.replace(f"FIRING:{counted!s}]", f"FIRING:{len(self.notification.group_alerts.firing)}]")

    def text(self, template: str) -> str:
        """Render a text template. Raises NotifyError."""
        try:
            return self.rendered(template)
        except TemplateError as error:
            raise NotifyError(brief(error), retry=False, suspect="template", cause="templateError") from None

    def needed(self, template: str, key: str) -> str:
        """Render the value of ``key``, which no default can replace. Raises NotifyError."""
        try:
            return self.templates.text(template, self.data)
        except TemplateError as error:
            raise NotifyError(f"{key}: {brief(error)}", retry=False, cause="templateError") from None

    def as_far_as_it_goes(
        self, template: str, *, html: bool = False, stop_at: int = UNSTOPPED
    ) -> tuple[str, str]:
        """Render a template. Return its output, which is partial if it failed, and the error or an empty string."""
        try:
            return self.rendered(template, html=html, stop_at=stop_at), ""
        except TemplateError as error:
            return error.written, brief(error)

    def html(self, template: str, stop_at: int = UNSTOPPED) -> str:
        """Render an HTML template, which escapes what comes from alerts. Raises NotifyError."""
        try:
            return self.rendered(template, html=True, stop_at=stop_at)
        except TemplateError as error:
            raise NotifyError(brief(error), retry=False, suspect="template", cause="templateError") from None

    def secret(self, template: str, key: str) -> str:
        """Render the secret that ``key`` configures, and have errors mask it.

        Raises NotifyError, also if the secret is empty.
        """
        try:
            text = self.templates.text(template, self.data).strip()
        except TemplateError as error:
            raise NotifyError(f"{key}: {discreet(error)}", retry=False, cause="templateError") from None
        if not text:
            raise NotifyError(f"{key} is empty", retry=False, cause="configError")
        self.notification.secrets.add(text)
        return text
