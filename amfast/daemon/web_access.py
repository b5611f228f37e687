"""Connects the web server's guard to the flags, the configuration and the periodic work."""

import asyncio
import random
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Final

from amfast.cli.flags import Options
from amfast.cluster.peer import Peer
from amfast.cluster.roster import ACCESS
from amfast.config.server_tls import ServerTls
from amfast.config.types import Config
from amfast.config.web_config import WebConfig
from amfast.daemon import parts
from amfast.daemon.environment import Environment
from amfast.daemon.maintenance import WATCH_INTERVAL_S
from amfast.model.errors import AmfastError, ConfigError
from amfast.model.permission import Permission
from amfast.runtime.clock import Clock
from amfast.runtime.tasks import Tasks
from amfast.storage.disk import MACHINE
from amfast.storage.guard_files import GuardFiles, Protection
from amfast.web.access.control import AccessControl
from amfast.web.access.guard import Guard
from amfast.web.access.origins import AllowedOrigins
from amfast.web.message import Handler, WebRequest
from amfast.web.server.http_server import Server

_SAVE_AGAIN_S: Final = 10.0
_WORDS: Final = {
    Protection.RULES: "access rules (--config.extra)",
    Protection.PASSWORDS: "passwords (--web.config.file)",
    Protection.CERTIFICATES: "verified client certificates (--web.config.file)",
    Protection.GOSSIP_TLS: "gossip TLS that verifies clients (--cluster.tls-config)",
}


class WebAccess:
    """Has all that decides who gets in. Raises AmfastError for a wrong flag or web configuration."""

    def __init__(self, options: Options, clock: Clock, environment: Environment, tasks: Tasks) -> None:
        self._clock = clock
        self._run = environment.run
        self._tasks = tasks
        self._log = parts.logger("api")
        self._gossips_by_default = options.gossips_by_default
        self._has_met_members = False
        """This stays true while they are away, as in a rolling restart."""
        self._has_warned_of_port = False
        self._peer: Peer | None = None
        """The node's membership of the cluster, for as long as its port is open."""
        self._files = GuardFiles(Path(options.storage_path), environment.disk or MACHINE)
        self._noted: dict[Protection, list[Path]] = {}
        self.origins = AllowedOrigins(options.web_cors_origin)
        self.settings = parts.web_settings(options)
        self._changed = asyncio.Event()
        if self.settings is not None:
            self.settings.check_change = self._check_web_change
            self.settings.on_change = self._follow_change
        self.control = AccessControl(clock, self._log, self._members_with_rules)

    def server(
        self,
        answer: Handler,
        permission_of: Callable[[WebRequest], Permission],
        rng: random.Random,
        on_lost_alerts: Callable[[str, int], None],
        affordable_bytes: Callable[[], int],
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
            posts_alerts=guard.posts_alerts,
            on_lost=guard.note_lost,
            affordable_bytes=affordable_bytes,
        )

    def asks_credentials(self) -> bool:
        """Return whether the web server keeps anybody out, so that the gossip must not be a way around it."""
        return self.control.policy is not None or (
            self.settings is not None and self.settings.asks_credentials
        )

    def admit_peer(self, build: Callable[[], Peer | None], has_rules: Callable[[], bool]) -> Peer | None:
        """Build the membership of the cluster, unless its port would be a way in for which nobody has asked."""
        if self._gossips_by_default and (self._protections() or has_rules()):
            self._log_closed_port()
        else:
            self._peer = build()
        if self._peer is not None:
            self._peer.roster.watch(self._note_member)
        return self._peer

    def check_start(self, config: Config) -> None:
        """Put the first rules in force. Raises AmfastError if the node would let in whom it must keep out."""
        self.prepare(config)()
        noted = self._noted = self._files.read()
        in_force = self._protections()
        lost = {protection: files for protection, files in noted.items() if protection not in in_force}
        if Protection.RULES in in_force - noted.keys():
            lost.pop(Protection.PASSWORDS, None)  # New rules take their place.
        if self._peer is None or self._peer.is_protected:
            lost.pop(Protection.GOSSIP_TLS, None)
        if lost:
            words = " and ".join(_WORDS[protection] for protection in lost)
            files = " and ".join(dict.fromkeys(str(file) for files in lost.values() for file in files))
            raise ConfigError(
                f"this node last ran with {words}, and now has none: restore them, or delete {files} to run without"
            )
        self._guard_port()

    async def save(self) -> None:
        """Note for the next process what protects this one. Raises AmfastError."""
        if not (in_force := self._protections()):
            return
        replaced = {Protection.PASSWORDS} if Protection.RULES in in_force else set()
        if self._peer is not None and self._peer.verifies_members:
            in_force.add(Protection.GOSSIP_TLS)
        elif self._peer is not None and self._peer.is_protected:
            replaced.add(Protection.GOSSIP_TLS)
        self._noted = await self._run(partial(self._files.save, in_force, replaced - in_force))

    async def keep_saved(self) -> None:
        """Note what protects the node after each change and each reload, as somebody may have deleted a note."""
        while True:
            self._changed.clear()
            try:
                await self.save()
            except AmfastError as error:
                self._log.warning("Cannot note what protects this node", extra={"attrs": {"err": str(error)}})
                await self._clock.sleep(_SAVE_AGAIN_S)
            else:
                await self._changed.wait()

    def prepare(self, config: Config) -> Callable[[], None]:
        """Read the tokens of a configuration. Returns a function that puts its rules in force. Raises AmfastError."""
        if config.extra.access is not None:
            self._check_gossip()
        elif self.control.policy is not None:
            # A file is incomplete for a moment while it is written, which must not open the node to everybody.
            raise self._loss(Protection.RULES)
        policy = self.control.prepare(config.extra)

        def put_in_force() -> None:
            are_first_rules = policy is not None and self.control.policy is None
            self.control.put_in_force(policy)
            self._changed.set()
            if are_first_rules:
                self._guard_port()
                self._tasks.every(WATCH_INTERVAL_S, partial(self.control.read_tokens, self._run))

        return put_in_force

    def _members_with_rules(self) -> list[str]:
        members = () if self._peer is None else self._peer.roster.others()
        return [member.name for member in members if ACCESS in member.fields]

    def _note_member(self, _name: str) -> None:
        self._has_met_members = True

    @property
    def _may_close_port(self) -> bool:
        """Whether nobody has asked for the gossip port, neither by a flag nor by joining."""
        return self._gossips_by_default and not self._has_met_members

    def _protections(self) -> set[Protection]:
        """Return those of the web server."""
        rules = set() if self.control.policy is None else {Protection.RULES}
        if self.settings is None:
            return rules
        return rules | _protections_of(self.settings.config, self.settings.tls)

    def _check_gossip(self) -> None:
        """Raise ConfigError if a stranger could get around rules by joining the cluster."""
        peer = self._peer
        if peer is None or peer.is_protected:
            return
        if self._may_close_port:
            return  # The port is closed as the rules come into force.
        raise ConfigError(
            "whoever reaches the gossip port would get around the access rules: start with a --cluster.tls-config "
            "that has client_auth_type: RequireAndVerifyClientCert and client_ca_file, with --cluster.trust-network "
            "if a firewall lets only members reach that port, or with --cluster.listen-address= for a single node"
        )

    def _check_web_change(self, config: WebConfig) -> None:
        lost = self._protections() - {Protection.RULES} - _protections_of(config, config.tls)
        if self.control.policy is not None:
            lost.discard(Protection.PASSWORDS)  # Under rules, a password is only one way to sign in.
        if lost:
            raise self._loss(min(lost))

    def _loss(self, protection: Protection) -> ConfigError:
        files = " and ".join(map(str, self._noted.get(protection, [self._files.path(protection)])))
        return ConfigError(
            f"this node runs with {_WORDS[protection]}, and the file now has none: restore them, or delete "
            f"{files} and restart to run without"
        )

    def _follow_change(self) -> None:
        self._changed.set()
        self._guard_port()

    def _guard_port(self) -> None:
        """Close a gossip port that leads around the web server's protections, or else say that it does."""
        if self._peer is None or self._peer.is_protected or not self._protections():
            return
        if self._may_close_port:
            self._tasks.keep(self._peer.close_port)
            self._peer = None
            self._log_closed_port()
        elif not self._has_warned_of_port:
            self._has_warned_of_port = True
            self._log_open_port()

    def _log_open_port(self) -> None:
        log = parts.logger("cluster")
        log.warning(
            "The gossip port is open to everybody, who can read and make silences there without signing in; set a "
            "--cluster.tls-config that verifies clients, --cluster.trust-network if a firewall lets only members "
            "reach that port, or --cluster.listen-address= for a single node"
        )
        if self._gossips_by_default:
            log.warning(
                "Others have joined this node, but the next start closes its gossip port, because it has passwords "
                "or client certificates and no --cluster.* flag; set --cluster.listen-address=0.0.0.0:9094"
            )

    def _log_closed_port(self) -> None:
        parts.logger("cluster").warning(
            "The gossip port stays closed, because this node has passwords, client certificates or access rules "
            "and no --cluster.* flag; if other nodes join this one, set --cluster.listen-address=0.0.0.0:9094"
        )


def _protections_of(config: WebConfig, tls: ServerTls) -> set[Protection]:
    passwords = {Protection.PASSWORDS} if config.users else set()
    return passwords | ({Protection.CERTIFICATES} if tls.keeps_strangers_out else set())
