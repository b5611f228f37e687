"""Renders the texts of a message so that one failing template does not lose the others."""

import re
from collections.abc import Callable
from functools import lru_cache
from typing import Final

from amfast.config.receivers.robots import MARKDOWN_MESSAGE
from amfast.model.notification import NotifyError
from amfast.receivers.built import once
from amfast.receivers.limits import Limit, enough_to_tell, fit, stop_at, text_note
from amfast.receivers.requests import cut_to_chars
from amfast.receivers.texts import Texts
from amfast.template.errors import TemplateError
from amfast.template.meter import UNSTOPPED
from amfast.template.rendering import brief

_UNFINISHED_CHARS: Final = 3000
"""The output of a failed template is cut to this length, because the template may have failed by being endless."""
_FEWER_ALERTS: Final = 500
"""A template that exceeds a limit gets one more try with at most so many alerts, as each failure may take seconds."""
_SAYS_RESOLVED: Final = re.compile(r"\W*(\w+\W+)?resolved", re.IGNORECASE)
FAILED: Final = "(the template failed, see the log)"
SUBJECT: Final = '{{ template "__subject" . }}'
_PARTLY_RESOLVED: Final = "PARTLY RESOLVED: "
"""This marks a message of a firing group that lists only recoveries. No service's markup reserves its characters."""


Note = Callable[[str, str], str]
"""This formats the note about omitted alerts, from its words and its URL."""


def _inline_note(words: str, _url: str) -> str:
    return f" ({words})"


class FallbackTexts:
    """Renders the texts of one message, and puts a remark into each text whose template fails."""

    def __init__(self, texts: Texts, *, is_for_people: bool = True, raises_over_limit: bool = False) -> None:
        """With ``raises_over_limit``, :meth:`text` leaves an error to its caller if fewer alerts may mend it."""
        self._raises_over_limit = raises_over_limit
        self.texts = texts
        self._mark = _PARTLY_RESOLVED if is_for_people and texts.notification.lists_only_recoveries else ""
        self._text = texts.rendered
        self._fixed = texts.fixed
        """The texts of templates that need no rendering."""
        self.errors: list[str] = []
        """The errors so far, without duplicates."""

    def text(
        self, template: str, instead: str = "", chars_max: int = UNSTOPPED, *, or_fewer: bool = True
    ) -> str:
        """Render a text for people. If it fails before it has any output, the template ``instead`` is rendered.

        A caller that cannot use more than ``chars_max`` characters gets only one more, which shows that there are more.
        One that tries fewer alerts itself turns ``or_fewer`` off.
        """
        try:
            if (text := self._fixed.get(template)) is None:
                if or_fewer and not self._raises_over_limit:
                    text = self.of_all_or_fewer(template, chars_max, _inline_note)
                else:
                    text = self._text(template, stop_at=chars_max)
        except TemplateError as error:
            if self._raises_over_limit and error.is_over_limit:
                raise
            self.note(brief(error))
            text = error.written if error.written.strip() else self._attempt(instead, _UNFINISHED_CHARS)
            return f"{cut_to_chars(text, _UNFINISHED_CHARS).rstrip()} {FAILED}".lstrip()
        return self._marked(text, instead) if self._mark else text

    def of_all_or_fewer(
        self, template: str, chars_max: int, note: Note, *, html: bool = False, enough: int = 0
    ) -> str:
        """Render a template, with fewer alerts and a note if all are too many for its limits. Raises TemplateError.

        ``enough`` takes the place of ``chars_max`` for the text of all.
        """
        texts = self.texts
        try:
            return self._text(template, html=html, stop_at=enough or chars_max)
        except TemplateError as error:
            count = min(len(texts.data.alerts) // 2, _FEWER_ALERTS)
            if not (error.is_over_limit and count):
                raise
            count = texts.affordable_alerts(
                count,
                lambda fewer: texts.of_first(fewer).as_far_as_it_goes(template, html=html, stop_at=chars_max)[
                    1:
                ],
            )
            text = texts.of_first(count).rendered(template, html=html, stop_at=chars_max)
            self.note(brief(error))
        return text + note(texts.left_out(count), texts.alerts_url)

    def fitted_html(self, template: str, limit: Limit, *, is_marked: bool = False) -> str:
        """Render HTML with as many alerts as the limit allows. Raises NotifyError, as half of it cannot be sent."""
        chars_max = stop_at(limit.most)
        mark = self.marked if is_marked else str
        enough = enough_to_tell(self.texts, limit.most)

        def of_all(chars: int = chars_max) -> str:
            try:
                return mark(self.of_all_or_fewer(template, chars_max, limit.note, html=True, enough=chars))
            except TemplateError as error:
                raise NotifyError(
                    brief(error), retry=False, suspect="template", cause="templateError"
                ) from None

        text = of_all(enough)
        whole = of_all if enough < min(len(text), chars_max) else None
        return fit(
            self.texts, text, lambda fewer: mark(fewer.html(template, chars_max)), limit, template, whole
        )

    def line(self, template: str, most: int, instead: str = "") -> str:
        """Render a title or another short text of at most ``most`` characters, which has no room for a note."""
        return cut_to_chars(self.to_be_cut(template, most, instead), most)

    def to_be_cut(self, template: str, most: int, instead: str = "") -> str:
        """Render a text that the caller cuts to ``most`` characters. If it is longer, it begins with the news."""
        text = self.text(template, instead, stop_at(most))
        if len(text) > most and (total := len(self.texts.data.alerts)) > 1:
            return once(
                self.texts.built.shortened if self.texts.built else None,
                (template, instead, most),
                lambda: FallbackTexts(self.texts.of_first(total)).text(template, instead, stop_at(most)),
            )
        return text

    def fitted(self, template: str, limit: Limit, instead: str = "", *, required: bool = False) -> str:
        """Render a text as :meth:`text` does, with as many alerts as the limit allows and a note about the others.

        ``required`` means that the service refuses a blank text, which is therefore replaced by ``instead``.
        """
        text = self._fixed.get(template)
        enough = UNSTOPPED
        if text is None or required or self._mark:
            enough = enough_to_tell(self.texts, limit.most)
            text = self.to_fit(template, instead, required, stop_at(limit.most), limit.note, enough)
        if not text or (len(text) <= enough and limit.size(text) <= limit.most):
            return text
        return self._fit(text, template, limit, instead, required)

    def body(
        self,
        template: str,
        most: int,
        build: Callable[[str], bytes],
        instead: str = "",
        *,
        required: bool = False,
        note: Note = text_note,
    ) -> bytes:
        """Return the body that ``build`` makes around a text, which is :meth:`fitted` to ``most`` bytes of body."""
        return self.text_and_body(template, most, build, instead, required=required, note=note)[1]

    def text_and_body(
        self,
        template: str,
        most: int,
        build: Callable[[str], bytes],
        instead: str = "",
        *,
        required: bool = False,
        note: Note = text_note,
    ) -> tuple[str, bytes]:
        """Do :meth:`body`, and return the text in it too."""
        text = self.to_fit(template, instead, required, stop_at(most), note, enough_to_tell(self.texts, most))
        body = build(text)
        if len(body) <= most and len(text) <= most:
            return text, body

        @lru_cache(2)  # The search ends with the text that fits and the next one.
        def body_of(tried: str) -> bytes:
            return body if tried is text else build(tried)

        limit = Limit(most, lambda tried: len(body_of(tried)), note)
        shorter = self._fit(text, template, limit, instead, required)
        return shorter, body_of(shorter)

    def instead_of_blank(self, instead: str = "", chars_max: int = UNSTOPPED) -> str:
        """Render a text for a message that would be blank. The result is not blank, whatever the templates define."""
        self.note("the text is blank, so a default text is sent")
        return self._default(instead, chars_max)

    def html(self, template: str, instead: str, chars_max: int = UNSTOPPED) -> str:
        """Render HTML for people. If it fails, ``instead`` is rendered, because an unclosed tag could hide the rest."""
        markup, error = self.texts.as_far_as_it_goes(template, html=True, stop_at=chars_max)
        if not error:
            return markup
        self.note(error)
        return f"<p>{FAILED}</p>\n{self._attempt(instead, chars_max, html=True)}"

    def word(self, template: str) -> str:
        """Render a value for a service, such as a channel. If it fails it is empty, so the service uses its default."""
        if (fixed := self._fixed.get(template)) is not None:
            return fixed
        try:
            return self._text(template)
        except TemplateError as error:
            self.note(brief(error))
            return ""

    def loudness(self, template: str) -> str:
        """Render a priority or a sound as :meth:`word` does. A message of recoveries alone counts as resolved."""
        if (listed := self.texts.as_listed()) is self.texts:
            return self.word(template)
        text, error = listed.as_far_as_it_goes(template)
        if error:
            self.note(error)
        return "" if error else text

    def note(self, error: str) -> None:
        """Record an error."""
        if error not in self.errors:
            self.errors.append(error)

    def to_fit(
        self,
        template: str,
        instead: str,
        required: bool,
        chars_max: int,
        note: Note = text_note,
        enough: int = 0,
    ) -> str:
        """Render a text that will be fitted, and so needs no cut if it fails."""
        try:
            text = self.of_all_or_fewer(template, chars_max, note, enough=enough)
        except TemplateError as error:
            self.note(brief(error))
            text = error.written
            if not text.strip():
                text = self._default(instead, chars_max) if required else self._attempt(instead, chars_max)
            return f"{text.rstrip()} {FAILED}".lstrip()
        if required and (not text or text.isspace()) and len(text) <= (enough or chars_max):
            return self.instead_of_blank(instead, chars_max)
        return self._marked(text, instead) if self._mark else text

    def _marked(self, text: str, instead: str) -> str:
        """Mark a text if it is a title or a body. Only those have a default ``instead``."""
        return self.marked(text) if instead else text

    def marked(self, text: str) -> str:
        """Put the mark before a text, so that a resolution does not read as a failure.

        JSON is left alone, because a program reads it, and so is a text that already begins by saying "resolved".
        """
        if not (self._mark and text.strip()) or text.lstrip()[0] == "{" or _SAYS_RESOLVED.match(text):
            return text
        return self._mark + text

    def _fit(self, text: str, template: str, limit: Limit, instead: str, required: bool) -> str:
        chars_max, enough = stop_at(limit.most), enough_to_tell(self.texts, limit.most)

        def whole() -> str:
            return self.to_fit(template, instead, required, chars_max, limit.note)

        def render(fewer: Texts) -> str:
            shorter = FallbackTexts(fewer)
            # A rendering of all alerts that was stopped has not met every error.
            if len(text) > enough:
                shorter.errors = self.errors
            return shorter.to_fit(template, instead, required, chars_max, limit.note)

        def cut(longer: str, chars: int) -> str:
            remark = f" {FAILED}" if longer.endswith(FAILED) else ""
            return limit.cut(longer, chars) + remark

        return fit(
            self.texts,
            text,
            render,
            limit._replace(cut=cut),
            template,
            whole if enough < min(len(text), chars_max) else None,
        )

    def _default(self, instead: str, chars_max: int) -> str:
        for template in (instead, SUBJECT):
            if (text := self._attempt(template, chars_max)).strip():
                return text
        return self._defused(f"[{self.texts.data.status.upper()}] {self.texts.notification.group_key}")

    def _attempt(self, template: str, chars_max: int, *, html: bool = False) -> str:
        """Render a default template in place of the configured one as far as it goes, and record its error."""
        text, error = self.texts.as_far_as_it_goes(template, html=html, stop_at=chars_max)
        if error:
            self.note(error)
        # The default of the robots has a link of its own, and defuses each value itself.
        return text if template == MARKDOWN_MESSAGE else self._defused(text)

    def _defused(self, text: str) -> str:
        """A default text shows labels that the configured template may have escaped or left out."""
        return self.texts.defuse(text) if self.texts.defuse else text
