"""Renders the texts of a message so that one failing template does not lose the others."""

from __future__ import annotations

from typing import Final

from amfast.config.template_marks import TEMPLATE_MARK
from amfast.receivers.requests import cut_to_chars
from amfast.receivers.texts import Texts

_UNFINISHED_CHARS: Final = 3000
"""The output of a failed template is cut to this length, because the template may have failed by being endless."""
_FAILED: Final = "(the template failed, see the log)"


class FallbackTexts:
    """Renders the texts of one message, and puts a remark into each text whose template fails."""

    def __init__(self, texts: Texts) -> None:
        self.texts = texts
        self._fixed = texts.fixed
        """The texts of templates that need no rendering."""
        self.errors: list[str] = []
        """The errors so far, without duplicates."""

    def text(self, template: str, instead: str = "") -> str:
        """Render a text for people. If it fails before it has any output, the template ``instead`` is rendered."""
        if (fixed := self._fixed.get(template)) is not None:
            return fixed
        text, is_whole = self._render(template)
        if is_whole:
            return text
        text = text if text.strip() else self._render(instead)[0]
        return f"{cut_to_chars(text, _UNFINISHED_CHARS).rstrip()} {_FAILED}".lstrip()

    def html(self, template: str, instead: str) -> str:
        """Render HTML for people. If it fails, ``instead`` is rendered, because an unclosed tag could hide the rest."""
        page, is_whole = self._render(template, html=True)
        return page if is_whole else f"<p>{_FAILED}</p>\n{self._render(instead, html=True)[0]}"

    def word(self, template: str) -> str:
        """Render a value for a service, such as a channel. If it fails it is empty, so the service uses its default."""
        if (fixed := self._fixed.get(template)) is not None:
            return fixed
        text, is_whole = self._render(template)
        return text if is_whole else ""

    def _render(self, template: str, *, html: bool = False) -> tuple[str, bool]:
        if TEMPLATE_MARK not in template and not html:
            return template, True
        text, error = self.texts.as_far_as_it_goes(template, html=html)
        if error:
            self.note(error)
        return text, not error

    def note(self, error: str) -> None:
        """Record an error."""
        if error not in self.errors:
            self.errors.append(error)
