"""Reads, checks and watches the files of ``--config.file`` and ``--config.extra``, and logs all their errors."""

import logging
from pathlib import Path

from amfast.cli.flags import Options
from amfast.config.extra_file import check_no_orphans
from amfast.config.files import is_anonymous_pipe
from amfast.config.load import read_config_bytes, read_extra_bytes
from amfast.config.types import Config
from amfast.daemon.environment import Environment
from amfast.daemon.file_watch import FileWatch
from amfast.matching.matcher import MatcherMode
from amfast.model.errors import AmfastError, ConfigError
from amfast.runtime.clock import Clock
from amfast.telemetry.recorder import recorder
from amfast.template import gotime, zones
from amfast.template.loading import TemplateLoader
from amfast.template.rendering import Renderer
from amfast.template.rendering import problem as template_problem

_log = logging.getLogger("amfast.configuration")


class ConfigFile:
    """The configuration and the templates that it names."""

    def __init__(self, options: Options, environment: Environment, clock: Clock) -> None:
        self._path = options.config_file
        self._extra = options.config_extra
        self._expand_env = options.config_expand_env
        self._read = environment.read_config
        self._run = environment.run
        self._mode = matcher_mode(options)
        self._has_recorder = "event-recorder" in options.features
        self._watch = FileWatch(*(Path(path) for path in (self._path, self._extra) if path))
        self._token_watch = FileWatch()
        """A reload fails if the file of a token comes later than its entry, and has to be tried again then."""
        self._read_ahead: Config | None = None
        self._latest: Config | None = None
        """What was last read without an error. Most reloads find it unchanged."""
        self._templates = TemplateLoader(lambda: gotime.GoTime(clock.now_ns(), zones.LOCAL))

    def has_rules(self) -> bool:
        """Return whether what :meth:`load` gives next has access rules. Raises AmfastError as that does."""
        if not self._extra:
            return False
        self._read_ahead = self.load()
        return self._read_ahead.extra.access is not None

    def load(self) -> Config:
        """Read the files. Raises AmfastError, after all errors were logged."""
        config, self._read_ahead = self._read_ahead, None
        if config is not None:
            return config
        attrs = {"file": self._path}
        if self._extra:
            attrs["extra"] = self._extra
        _log.info("Loading configuration file", extra={"attrs": attrs})
        if self._latest is not None and any(map(is_anonymous_pipe, (self._path, self._extra))):
            _log.info(
                "The configuration from the pipe stays as it was read at the start", extra={"attrs": attrs}
            )
        self._watch.reading()
        self._token_watch.reading()
        try:
            config = self._read(
                self._path, self._mode, template_problem, self._extra, self._expand_env, self._latest
            )
            self._check_supported(config)
            if self._latest is not None:  # A start goes on, as the other receivers must still be notified.
                check_no_orphans(self._latest, config, str(self._path), str(self._extra))
        except AmfastError as error:
            log_lines(_log, "Loading configuration file failed", error, **attrs)
            raise
        self._latest = config
        tokens = () if config.extra.access is None else config.extra.access.tokens
        token_watch = FileWatch(*(Path(token.file) for _, token in tokens))
        token_watch.reading()
        self._token_watch = token_watch
        for warning in config.warnings:
            _log.warning(warning, extra={"attrs": attrs})
        _log.info("Completed loading of configuration file", extra={"attrs": attrs})
        return config

    def load_templates(self, config: Config) -> Renderer:
        """Read the files of ``templates``. Raises AmfastError, after it was logged."""
        try:
            return self._templates.load(config.templates)
        except AmfastError as error:
            log_lines(_log, "Loading templates failed", error)
            raise

    async def has_changed(self) -> bool:
        """Whether a file has changed since it was last read."""
        return await self._run(lambda: self._watch.changed() or self._token_watch.changed())

    def _check_supported(self, config: Config) -> None:
        """Raise ConfigError if the configuration asks for something that this version cannot do."""
        if config.unsupported:
            raise ConfigError("\n".join(config.unsupported))
        if self._has_recorder:
            recorder.check_can_record(config.event_recorder)


def wait_for_pipes(options: Options) -> None:
    """Read the pipes before the event loop runs, because a loop that waits for a writer handles no signal."""
    for read, path in ((read_config_bytes, options.config_file), (read_extra_bytes, options.config_extra)):
        if Path(path).is_fifo():
            read(path)


def log_lines(log: logging.Logger, message: str, error: AmfastError, **attrs: str) -> None:
    """Log a line for each error."""
    for line in str(error).splitlines():
        log.error(message, extra={"attrs": {**attrs, "err": line}})


def matcher_mode(options: Options) -> MatcherMode:
    """The grammar of matchers that the flags ask for."""
    if "classic-mode" in options.features:
        return MatcherMode.CLASSIC
    if "utf8-strict-mode" in options.features:
        return MatcherMode.UTF8
    return MatcherMode.FALLBACK
