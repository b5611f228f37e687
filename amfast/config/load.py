"""Loads a configuration file. Gives a :class:`Config`, or raises one error that lists all mistakes."""

from __future__ import annotations

import gc
import hashlib
import posixpath
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Final

from amfast.config.comments import values_lost_to_comments
from amfast.config.emit import Printed
from amfast.config.files import read_bytes
from amfast.config.lines import document, lines_of
from amfast.config.places import TemplateProblem, any_template
from amfast.config.schema import Place, Walk
from amfast.config.tree import read_file
from amfast.config.types import Config
from amfast.matching.matcher import MatcherMode
from amfast.model.errors import ConfigError

_HASH_BYTES: Final = 6


def load(
    path: str | Path,
    mode: MatcherMode = MatcherMode.FALLBACK,
    template_problem: TemplateProblem = any_template,
) -> Config:
    """Read and check a configuration file.

    ``mode`` decides which matchers and label names are valid, and ``template_problem`` which texts are templates. Valid
    settings that amfast does not support are in :attr:`Config.unsupported`. Raises ConfigError with one line for each
    problem: file, line, column and reason.
    """
    data = read_bytes(path, "the configuration file")
    return loads(data, str(path), mode, template_problem)


def loads(
    text: str | bytes,
    name: str,
    mode: MatcherMode = MatcherMode.FALLBACK,
    template_problem: TemplateProblem = any_template,
) -> Config:
    """Read and check a configuration given as text. ``name`` is the file name in errors."""
    walk = Walk(mode, posixpath.dirname(name) or ".", template_problem)
    with _collector_paused():
        return _loads(text.encode() if isinstance(text, str) else text, name, walk)


@contextmanager
def _collector_paused() -> Iterator[None]:
    """Pause Python's garbage collector.

    A large file becomes very many objects that stay, so it would double the time.
    """
    paused = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        if paused:
            gc.enable()


def _loads(data: bytes, name: str, walk: Walk) -> Config:
    root = document(data, name)
    file = read_file(Place(walk, root))
    walk.found.clear()  # breaks a circle of references around the whole tree
    if walk.problems or file.route is None:
        raise ConfigError("\n".join(lines_of(name, walk.problems)))
    return Config(
        global_=file.global_,
        route=file.route.route(),
        receivers=file.receivers,
        inhibit_rules=tuple(rule.rule() for rule in file.inhibit_rules),
        printed=Printed(file.shown),
        hash=int.from_bytes(hashlib.md5(data, usedforsecurity=False).digest()[:_HASH_BYTES], "little"),
        warnings=tuple(lines_of(name, [*walk.warnings, *values_lost_to_comments(data, root)])),
        intervals=file.intervals,
        templates=file.templates,
        tracing=file.tracing,
        event_recorder=file.event_recorder,
        unsupported=tuple(lines_of(name, walk.unsupported)),
    )
