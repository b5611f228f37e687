"""Reads the template files of a configuration for ``replay``, which renders no messages."""

from __future__ import annotations

from functools import partial
from typing import NamedTuple

from amfast.config.files import read_bytes
from amfast.config.load import loads, read_extra_bytes
from amfast.matching.matcher import MatcherMode
from amfast.receivers.template_warnings import typos
from amfast.template import globs, gotime
from amfast.template.loading import load_templates


class Templates(NamedTuple):
    """What this machine has of the templates of a configuration."""

    digest: str
    flaws: list[str]
    """Why texts of the configuration can never be rendered."""
    absent: list[str]
    """The absolute patterns that match no file. They are meant for the node's machine, and this may be another."""


def read_templates(path: str, extra_path: str, mode: MatcherMode) -> Templates:
    """Raises AmfastError if a template file would fail a reload."""
    data = read_bytes(path, "the configuration file")
    extra = read_extra_bytes(extra_path) if extra_path else None
    read = partial(loads, data, mode=mode, extra=extra, keeps_variables=True)
    config = read(path, extra_name=extra_path)
    templates = load_templates(config.templates, lambda: gotime.Time(0))
    absent = [glob for glob in read("").templates if glob.startswith("/") and not globs.expand(glob)]
    return Templates(templates.digest, list(typos(config, templates)), absent)
