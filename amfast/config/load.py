"""Loads the configuration files. Gives a :class:`Config`, or raises one error that lists all mistakes."""

import gc
import hashlib
import os
import posixpath
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path
from typing import Final

from amfast.config.cursor import TemplateProblem, any_template
from amfast.config.emit import Printed
from amfast.config.extra_file import IN_EXTRA, IN_FIRST, joined, read_extra
from amfast.config.files import read_file_or_pipe
from amfast.config.lines import document, lines_of
from amfast.config.misread import IGNORED_TAG, misread_secrets, values_lost_to_comments
from amfast.config.nodes import Node, content_digest
from amfast.config.schema import ConfigWalk, YamlCursor
from amfast.config.tree import File, read_file
from amfast.config.types import Config
from amfast.matching.matcher import MatcherMode
from amfast.model.errors import ConfigError

_HASH_BYTES: Final = 6


def load(
    path: str | Path,
    mode: MatcherMode = MatcherMode.FALLBACK,
    template_problem: TemplateProblem = any_template,
    extra: str | Path = "",
    expand_env: bool = False,
    earlier: Config | None = None,
    *,
    keeps_variables: bool = False,
) -> Config:
    """Read and check a configuration file, and with it the file ``extra``, if one is named.

    ``mode`` decides which matchers and label names are valid, and ``template_problem`` which texts are templates. With
    ``expand_env``, secrets may refer to variables of the environment; the hashes stay those of the files. With
    ``keeps_variables`` they may do so too, and a variable that is not read or not set stays as it is written. Such a
    configuration is only good for tests and replays.
    ``earlier`` was loaded by this process with the same arguments, and is returned if the files have not changed.
    Valid settings that amfast does not support are in :attr:`Config.unsupported`. Raises ConfigError with one line for
    each problem: file, line, column and reason.
    """
    data = read_config_bytes(path, is_reload=earlier is not None)
    extra_data = read_extra_bytes(extra, is_reload=earlier is not None)
    files_digest = hashlib.sha256(b"%d\n%b%b" % (len(data), data, extra_data or b"")).digest()
    if earlier is not None and earlier.files_digest == files_digest:
        return earlier
    config = loads(
        data,
        str(path),
        mode,
        template_problem,
        extra=extra_data,
        extra_name=str(extra),
        expand_env=expand_env,
        keeps_variables=keeps_variables,
    )
    return replace(config, files_digest=files_digest)


def read_config_bytes(path: str | Path, *, is_reload: bool = False) -> bytes:
    """The content of the file of ``--config.file``. Raises ConfigError."""
    return read_file_or_pipe(path, "the configuration file", is_reload=is_reload)


def read_extra_bytes(path: str | Path, *, is_reload: bool = False) -> bytes | None:
    """The content of the file of ``--config.extra``; None if no file is named. Raises ConfigError."""
    return read_file_or_pipe(path, "the file of --config.extra", is_reload=is_reload) if path else None


def loads(
    text: str | bytes,
    name: str,
    mode: MatcherMode = MatcherMode.FALLBACK,
    template_problem: TemplateProblem = any_template,
    *,
    extra: str | bytes | None = None,
    extra_name: str = "amfast.yml",
    expand_env: bool = False,
    keeps_variables: bool = False,
) -> Config:
    """Read and check a configuration given as texts. ``name`` and ``extra_name`` are the names of their files."""
    data = _bytes(text)
    no_variables: dict[str, str] | None = {} if keeps_variables else None
    environment = os.environ if expand_env else no_variables
    walk = ConfigWalk(
        mode,
        _folder(name),
        template_problem,
        advice=IN_EXTRA,
        environment=environment,
        keeps_variables=keeps_variables,
    )
    with _collector_paused():
        if extra is None:
            return _loads(data, name, walk)[0]
        extra_data = _bytes(extra)
        extra_walk = ConfigWalk(
            mode,
            _folder(extra_name),
            template_problem,
            _folder(extra_name),
            IN_FIRST,
            environment,
            keeps_variables,
        )
        try:
            config, file = _loads(data, name, walk)
        except ConfigError as error:
            try:  # the errors of both files are reported at once
                read_extra(extra_data, extra_name, extra_walk, None)
            except ConfigError as extra_error:
                raise ConfigError(f"{error}\n{extra_error}") from None
            raise
        config = joined(config, read_extra(extra_data, extra_name, extra_walk, config))
    unsupported = file.unsupported_without_route
    now_needed = [
        setting for receiver in config.notified_without_route for setting in unsupported.get(receiver, ())
    ]
    hash_of_both = _hash(b"%d\n%b" % (config.hash, extra_data)) if extra_data else config.hash
    return replace(
        config,
        hash_of_both=hash_of_both,
        unsupported=(*config.unsupported, *lines_of(name, now_needed)),
    )


def _bytes(text: str | bytes) -> bytes:
    return text.encode() if isinstance(text, str) else text


def _folder(name: str) -> str:
    return posixpath.dirname(name) or "."


def _hash(data: bytes) -> int:
    return int.from_bytes(hashlib.md5(data, usedforsecurity=False).digest()[:_HASH_BYTES], "little")


@contextmanager
def _collector_paused() -> Iterator[None]:
    """Pause Python's garbage collector.

    A large file becomes very many objects that stay alive. Scanning them would double the time of loading.
    """
    was_enabled = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        if was_enabled:
            gc.enable()


def _loads(data: bytes, name: str, walk: ConfigWalk) -> tuple[Config, File]:
    tagged: list[Node] = []
    root = document(data, name, tagged)
    file = read_file(YamlCursor(walk, root))
    misread = [*misread_secrets(data, walk), *((node, IGNORED_TAG) for node in tagged)]
    walk.notes.clear()  # breaks a circle of references around the whole tree
    if walk.problems or file.route is None:
        raise ConfigError("\n".join(lines_of(name, [*walk.problems, *misread])))
    hashed = _hash(data)
    config = Config(
        global_=file.global_,
        route=file.route.route(),
        receivers=file.receivers,
        inhibit_rules=tuple(rule.rule() for rule in file.inhibit_rules),
        printed=Printed(file.shown),
        hash=hashed,
        hash_of_both=hashed,
        content_digest=content_digest(root),
        warnings=tuple(
            lines_of(name, [*walk.warnings, *misread, *values_lost_to_comments(data, root, misread)])
        ),
        intervals=file.intervals,
        templates=file.templates,
        tracing=file.tracing,
        event_recorder=file.event_recorder,
        unsupported=tuple(lines_of(name, walk.unsupported)),
        located_templates=tuple(template.in_file(name) for template in walk.templates),
    )
    return config, file
