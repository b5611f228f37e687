"""Connects the web server's guard to the flags, the configuration and the periodic work."""

from __future__ import annotations

import asyncio
import random
from collections.abc import Callable
from functools import partial
from pathlib import Path

from amfast.cli.flags import Options
from amfast.config.types import Config
from amfast.daemon import parts
from amfast.daemon.environment import Environment
from amfast.daemon.maintenance import WATCH_INTERVAL_S
from amfast.model.errors import ConfigError
from amfast.model.permission import Permission
from amfast.runtime.clock import Clock
from amfast.runtime.tasks import Tasks
from amfast.storage.disk import MACHINE
from amfast.storage.lines_file import LinesFile
from amfast.web.access.control import AccessControl
from amfast.web.access.guard import Guard
from amfast.web.access.origins import AllowedOrigins
from amfast.web.message import Handler, WebRequest
from amfast.web.server.http_server import Server


class WebAccess:
    """Has all that decides who gets in. Raises AmfastError for a wrong flag or web configuration."""

    def __init__(self, options: Options, clock: Clock, environment: Environment, tasks: Tasks) -> None:
        self._clock = clock
        self._run = environment.run
        self._tasks = tasks
        self._log = parts.logger("api")
        self._has_rules = False
        """Once a process has rules, it keeps some until it ends."""
        self._extra_path = options.config_extra
        self._file = LinesFile(
            Path(options.storage_path) / "access",
            b"rules|passwords",
            environment.disk or MACHINE,
            self._run,
            self._log,
        )
        self.origins = AllowedOrigins(options.web_cors_origin)
        self.settings = parts.web_settings(options)
        self._changed = asyncio.Event()
        if self.settings is not None:
            self.settings.on_change = self._changed.set
        self.control = AccessControl(clock, self._log)

    def server(
        self,
        answer: Handler,
        permission_of: Callable[[WebRequest], Permission],
        rng: random.Random,
        on_lost_alerts: Callable[[str, int], None],
        free_bytes: Callable[[], int],
    ) -> Server:
        """Return the web server. ``answer`` gets the requests that are allowed."""
        guard = Guard(
            self.settings,
            answer,
            access=self.control,
            permission_of=permission_of,
            origins=self.origins,
            clock=self._clock,
            secret=b"" if self.settings is None else rng.randbytes(32),
            on_lost_alerts=on_lost_alerts,
        )
        return Server(
            guard.handle,
            clock=self._clock,
            log=self._log,
            settings=self.settings,
            still_allows=guard.still_allows,
            screen=guard.screen,
            on_over_limit=guard.note_over_limit,
            free_bytes=free_bytes,
        )

    def asks_credentials(self) -> bool:
        """Return whether the web server keeps anybody out, so that the gossip must not be a way around it."""
        return self.control.policy is not None or (
            self.settings is not None and self.settings.asks_credentials
        )

    @property
    def _has_passwords(self) -> bool:
        return self.settings is not None and bool(self.settings.config.users)

    def check_start(self, config: Config) -> None:
        """Warn of lost passwords and rules. Raises ConfigError if the file that had the rules has no keys at all."""
        last_guards = self._file.read()
        if "passwords" in last_guards and not self._has_passwords:
            self._log.warning("This node last ran with passwords, and now asks for none")
        if "rules" not in last_guards or config.extra.access is not None:
            return
        if config.has_empty_extra:
            raise ConfigError(
                f"{self._extra_path}: has no keys, and this node last ran with access rules; "
                "restore the file, or start without --config.extra to be without rules"
            )
        self._log.warning("This node last ran with access rules, and now has none")

    async def keep_saved(self) -> None:
        """Note for the next process whether this one has rules and passwords."""
        while True:
            self._changed.clear()
            guards = {"rules": self._has_rules, "passwords": self._has_passwords}
            await self._file.save([name for name, is_in_force in guards.items() if is_in_force])
            await self._changed.wait()

    def prepare(self, config: Config) -> Callable[[], None]:
        """Read the tokens of a configuration. Returns a function that puts its rules in force. Raises AmfastError."""
        policy = self.control.prepare(config.extra)

        def put_in_force() -> None:
            self.control.put_in_force(policy)
            if policy is not None and not self._has_rules:
                self._has_rules = True
                self._changed.set()
                self._tasks.every(WATCH_INTERVAL_S, partial(self.control.read_tokens, self._run))

        return put_in_force
