"""Finds templates of receivers that can never be rendered. Alertmanager accepts them, and then fails to notify."""

from collections.abc import Iterator
from functools import cache

from amfast.config.types import Config
from amfast.template.rendering import Renderer


def typos(config: Config, templates: Renderer) -> Iterator[str]:
    """Yield file, line, column, key and problem of each template that cannot be rendered."""
    problem_of = cache(templates.problem)
    for template in config.located_templates:
        if problem := problem_of(template.text, is_html=template.is_html):
            yield f"{template.position}: {problem}"
