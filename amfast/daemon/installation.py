"""Tells the members to which installation this node belongs, and connects sharing and their rights to that."""

import asyncio
import hashlib
import random
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Final

from amfast.alerts.store import AlertStore
from amfast.cli.flags import Options
from amfast.cluster.peer import Peer
from amfast.cluster.questions import Topic
from amfast.cluster.roster import ACCESS, INSTALLATION, LiveMember
from amfast.config.access import Access
from amfast.config.types import Config
from amfast.daemon.coordinator import Coordinator
from amfast.daemon.environment import Environment
from amfast.daemon.maintenance import WATCH_INTERVAL_S
from amfast.daemon.member_rights import MemberRights
from amfast.daemon.parts import logger
from amfast.runtime.clock import Clock
from amfast.runtime.rounds import Rounds
from amfast.runtime.tasks import Tasks
from amfast.sharing.policy import CONTENT, Policy, configurations_in
from amfast.sharing.sharing import Sharing
from amfast.storage.disk import MACHINE
from amfast.storage.folder import DataFolder
from amfast.storage.lines_file import LinesFile

FILE: Final = "configurations"
"""This file has the hashes of the configurations that the node has lately had in its cluster."""
_HASH: Final = rb"[0-9a-f]{12}"
_US: Final = 1_000_000
_SAVE_AGAIN_S: Final = 60.0
"""A write of the file that has failed is repeated after this time."""


class Installation:
    """Keeps what the node announces in step with its configuration. ``sharing`` is None if that is switched off."""

    def __init__(
        self,
        options: Options,
        store: AlertStore,
        peer: Peer,
        asks_credentials: Callable[[], bool],
        clock: Clock,
        rng: random.Random,
        environment: Environment,
    ) -> None:
        self._options = options
        self._peer = peer
        self._clock = clock
        self._log = logger("sharing")
        self._policy = Policy(is_forced=bool(options.cluster_share_alerts))
        self._file = LinesFile(
            Path(options.storage_path) / FILE, _HASH, environment.disk or MACHINE, environment.run, self._log
        )
        self._is_exposing = False
        self._rights = MemberRights(options, peer, self._policy, asks_credentials)
        self.sharing: Sharing | None = None
        if options.cluster_share_alerts is not False:
            self.sharing = Sharing(
                store,
                peer,
                partial(self._rights.refusal, Topic.ALERTS),
                clock=clock,
                log=self._log,
                epoch=rng.getrandbits(62) + 1,
                timeout_s=options.cluster_tcp_timeout_s,
            )

    def prepare(self, config: Config) -> None:
        """Announce the configuration before the node joins, so that the members learn of both together."""
        self._policy.recall(self._file.read(), self._clock.monotonic_us())
        self._update(config)
        self._peer.questions.refusal = self._rights.refusal

    def is_stranger(self, member: LiveMember) -> bool:
        """Return whether a member is known to be of another installation."""
        return bool(configurations_in(member.fields)) and not self._policy.is_same_installation(member.fields)

    def begin(self, tasks: Tasks, coordinator: Coordinator, folder: DataFolder, joined_us: int) -> None:
        """Begin to share, and to follow the configuration in force."""
        is_changed = asyncio.Event()

        async def update() -> float:
            self._update(coordinator.config)
            is_changed.set()
            # Earlier configurations age, and the web server's file may begin to ask for passwords at any time.
            is_steady = not self._policy.has_earlier and not self._options.web_config_file
            return _SAVE_AGAIN_S if is_steady and folder.is_ours() else 0.0

        async def save() -> None:
            while True:
                is_changed.clear()
                peer_fields = (member.fields for member in self._peer.roster.others())
                if folder.is_ours() and any(map(self._policy.is_same_installation, peer_fields)):
                    await self._file.save(self._policy.configurations)
                await is_changed.wait()

        if self.sharing is not None:
            settle_left_s = (
                self._options.cluster_settle_timeout_s - (self._clock.monotonic_us() - joined_us) / _US
            )
            self.sharing.begin(settle_left_s)
        rounds = Rounds(self._clock, WATCH_INTERVAL_S, coordinator.applied)
        self._peer.roster.watch(lambda _: rounds.wake())
        tasks.watch(rounds, update)
        # The file is written when the first member is met: without it, a restart can look like another installation.
        self._peer.roster.watch(lambda _: is_changed.set())
        tasks.keep(save)  # It is a task of its own, because the disk may hang.

    def _update(self, config: Config) -> None:
        peer_fields = (member.fields for member in self._peer.roster.others())
        self._policy.update(config.content_digest, peer_fields, self._clock.monotonic_us())
        self._peer.roster.announce(
            **{
                INSTALLATION: self._policy.field,
                CONTENT: config.content_digest,
                ACCESS: _digest(config.extra.access),
            }
        )
        if self.sharing is not None:
            self._offer(self.sharing)

    def _offer(self, sharing: Sharing) -> None:
        is_exposing = not self._rights.may_offer_alerts()
        if is_exposing and not self._is_exposing:
            self._log.warning(
                "Alerts are not shared, because the web server has a sign-in and gossip has no "
                "TLS that verifies clients (client_auth_type: RequireAndVerifyClientCert with client_ca_file); "
                "to share them, set --cluster.tls-config, or --cluster.trust-network behind a firewall"
            )
        self._is_exposing = is_exposing
        sharing.offer("" if is_exposing else self._policy.field)


def _digest(access: Access | None) -> str:
    """Only the rules count, because the files of tokens and the address of a proxy may differ from node to node."""
    if access is None:
        return ""
    return hashlib.sha256(ascii(sorted(map(repr, access.rules))).encode()).hexdigest()[:12]
