"""Finds templates of receivers that can never be rendered. Alertmanager accepts them, and then fails to notify."""

from amfast.config.types import Config
from amfast.template.rendering import Renderer


class Typos:
    """Checks one configuration after another, and of each only the texts that the last has not had."""

    def __init__(self) -> None:
        self._templates: Renderer | None = None
        self._problems: dict[tuple[str, bool], str | None] = {}

    def find(self, config: Config, templates: Renderer) -> list[str]:
        """Return file, line, column, key and problem of each template that cannot be rendered."""
        known = self._problems if templates is self._templates else {}
        texts = dict.fromkeys((template.text, template.is_html) for template in config.located_templates)
        problems = {
            (text, is_html): known[text, is_html]
            if (text, is_html) in known
            else templates.problem(text, is_html=is_html)
            for text, is_html in texts
        }
        self._templates, self._problems = templates, problems
        return [
            f"{template.position}: {problem}"
            for template in config.located_templates
            if (problem := problems[template.text, template.is_html])
        ]


def typos(config: Config, templates: Renderer) -> list[str]:
    """Check one configuration: see :meth:`Typos.find`."""
    return Typos().find(config, templates)
