"""Reports the state of this node to the other members, and asks them for theirs."""

import asyncio
import logging
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from copy import replace
from itertools import count
from typing import Final, Protocol

from amfast import __version__
from amfast.cluster.peer import Peer
from amfast.cluster.questions import Question, Topic, Unanswered
from amfast.cluster.requests import RequestError
from amfast.config.integration_digests import service_digest
from amfast.model.duplication import Duplication
from amfast.model.health_check import (
    LINE_CHARS_MAX,
    LISTED_MAX,
    SHARING_IS_OFF,
    AbsentPeer,
    FailedReload,
    FailingIntegration,
    Finding,
    Flood,
    HealthCheckResult,
    MemberHealth,
    Report,
)
from amfast.model.metric import Measured
from amfast.model.stranded import Stranded
from amfast.model.timestamp import NS
from amfast.model.wire import Nothing
from amfast.notify.reading.health import HealthReader
from amfast.read_side.answers.health_check_findings import conclude
from amfast.read_side.answers.in_force import InForce
from amfast.read_side.answers.member_clocks import MemberClocks
from amfast.read_side.answers.member_settings import with_settings
from amfast.read_side.answers.missing_files import MissingFiles
from amfast.runtime.clock import Clock
from amfast.runtime.rounds import Signal
from amfast.runtime.slices import RunInThread
from amfast.runtime.tasks import Tasks
from amfast.sharing.sharing import Sharing

KIND: Final = "ask.health"
ASKED_MAX: Final = 64
"""At most this many members are asked at a time."""
_ERROR_CHARS_MAX: Final = 300
_NAMED_GROUPS_MAX: Final = 3
_REPORT: Final = Question(KIND, 3.0, Nothing, Report, Topic.HEALTH_CHECK, answer_bytes_max=512 << 10)
_RELOAD: Final = Question("ask.reload", 1.0, Nothing, FailedReload, Topic.RECORDS)
"""The error may quote the configuration. So only a member that may read it in the history gets it."""
_REPEATED_NS: Final = 300 * NS
"""A sender repeats an alert within this time, so that one which does not fit is dropped again."""
_FILES: Final = {
    "amfast_silences_disk_failing": "silences",
    "amfast_nflog_disk_failing": "nflog",
    "amfast_alerts_disk_failing": "alerts",
    "amfast_history_failing": "history",
}
"""These gauges show a failing disk. Reading them keeps this report and the metrics from disagreeing."""


class AccessTroubles(Protocol):
    """What the guard of the web server has to report."""

    def locked_out(self) -> Sequence[str]: ...

    def token_checksums(self) -> Sequence[str]: ...

    def wrong_files(self) -> Iterator[str]: ...

    def warnings(self) -> Iterator[str]: ...


class MemoryTroubles(Protocol):
    """What the guard of the node's memory has to report."""

    def floods(self) -> tuple[Flood, ...]: ...

    def warnings(self) -> Iterator[str]: ...


class HealthCheck:
    """Checks the health of the cluster. ``disks`` are the parts that write files.

    ``limited_ns`` gives the time at which the limit per alertname has last dropped an alert.
    """

    def __init__(  # noqa: PLR0913 - all but two by name
        self,
        in_force: InForce,
        peer: Peer | None,
        *,
        disks: Sequence[Measured],
        limited_ns: Callable[[], int],
        memory: MemoryTroubles,
        duplications: Callable[[], tuple[Duplication, ...]],
        sender_warnings: Callable[[], Sequence[str]],
        silence_warnings: Callable[[], Iterable[Finding]],
        access: AccessTroubles,
        peer_wait_s: Callable[[], float],
        sharing: Sharing | None,
        clock: Clock,
        run: RunInThread,
        log: logging.Logger,
    ) -> None:
        self._in_force = in_force
        self.missing_files = MissingFiles(in_force, clock, run)
        self._peer = peer
        self._disks = disks
        self._limited_ns = limited_ns
        self._memory = memory
        self._duplications = duplications
        self._sender_warnings = sender_warnings
        self._silence_warnings = silence_warnings
        self._clocks = None if peer is None else MemberClocks(peer, clock, log)
        self._access = access
        self._peer_wait_s = peer_wait_s
        self._sharing = sharing
        self._clock = clock
        self._slots = asyncio.Semaphore(ASKED_MAX)

    def serve(self, tasks: Tasks, clock_was_set: Signal) -> None:
        """Begin to answer other members. Call this once a configuration is in force."""
        if self._peer is not None:
            self._peer.questions.serve(_REPORT, lambda _: self._report())
            self._peer.questions.serve(_RELOAD, self._serve_reload)
        if self._clocks is not None:
            self._clocks.serve(clock_was_set)
            tasks.keep(self._clocks.watch)

    async def of_cluster(self) -> HealthCheckResult:
        """Ask all live members, and return what their reports and the silences of this node show."""
        health = await self._of_members()
        return replace(health, warnings=(*self._silence_warnings(), *health.warnings))

    async def floods(self) -> list[Flood]:
        """Ask all live members for the floods of the last day, the latest first."""
        reports = (member.report for member in (await self._of_members()).members if member.report)
        return sorted(
            (flood for report in reports for flood in report.floods), key=lambda flood: flood.ago_ms
        )

    async def _of_members(self) -> HealthCheckResult:
        peer = self._peer
        if peer is None or self._clocks is None:
            alone = await self._own("", "", 0)
            return conclude("", self._clock.now_ns(), [alone])
        # Reports have ages, which a wait for a silent member must not shift.
        asked_ns = self._clock.now_ns()
        asking = asyncio.gather(
            *(
                self._ask(peer, name, address, position)
                for position, (name, address) in enumerate(peer.members())
            )
        )
        members, wrong_clocks = await asyncio.gather(asking, self._clocks.compare())
        health = with_settings(conclude(peer.name, asked_ns, members), peer.roster)
        return replace(health, warnings=(*wrong_clocks, *health.warnings))

    async def _ask(self, peer: Peer, name: str, address: str, position: int) -> MemberHealth:
        if name == peer.name:
            return await self._own(name, address, position)
        async with self._slots:
            answer = await peer.questions.ask(_REPORT, name, Nothing())
        if isinstance(answer, Unanswered):
            how: Final = "noAnswer" if answer.is_silent else "cannotSay"
            return MemberHealth(name, address, position, how, reason=answer.reason)
        reload = await peer.questions.ask(_RELOAD, name, Nothing()) if answer.reload_failed else None
        failed_reload = None if isinstance(reload, Unanswered) else reload
        return MemberHealth(name, address, position, "answered", answer, failed_reload=failed_reload)

    async def _own(self, name: str, address: str, position: int) -> MemberHealth:
        report = await self._report()
        return MemberHealth(name, address, position, "answered", report, failed_reload=self._failed_reload())

    def _failed_reload(self) -> FailedReload | None:
        failed = self._in_force.failed_reload
        return failed and replace(failed, error=_shortened([failed.error])[0])

    async def _serve_reload(self, _request: Nothing) -> FailedReload:
        if (failed := self._failed_reload()) is None:
            raise RequestError("no reload has failed")
        return failed

    async def _report(self) -> Report:
        backlogs = {
            "{}/{}[{}]".format(*name): is_long for name, is_long in (await self._in_force.backlogs()).items()
        }
        missing_files = await self.missing_files.poll()
        peer = self._peer
        now_us = self._clock.monotonic_us()
        receivers = self._in_force.config.receivers
        integrations = [health for receiver in receivers for health in self._in_force.health(receiver.name)]
        flawed = [integration for integration in integrations if integration.flaw]
        flaws = [f"the last notification to {each} worked only in part: {each.flaw}" for each in flawed]
        absent = []
        if peer is not None:
            absent = sorted(peer.absent(), key=lambda absentee: not absentee.is_missing)
        wrong_peer_files = () if peer is None else peer.wrong_files()
        of_gossip = () if peer is None else peer.warnings()
        return Report(
            version=__version__,
            config_hash=self._in_force.config.hash_of_both,
            reload_failed=self._in_force.has_failed_reload,
            is_settled=(peer is None or peer.is_settled) and not self._in_force.delay_left_us,
            peer_wait_ms=round(self._peer_wait_s() * 1000),
            members=("",) if peer is None else tuple(name for name, _ in peer.members()),
            absent=tuple(
                AbsentPeer(
                    absentee.name,
                    absentee.address,
                    (now_us - absentee.since_us) // 1000,
                    absentee.has_left,
                    absentee.is_missing,
                )
                for absentee in absent[:LISTED_MAX]
            ),
            failing_integrations=_of_each_service(list(_failing(integrations, self._clock.now_ns()))),
            failing_files=tuple(
                _FILES[family.name]
                for part in self._disks
                for family in part.metrics()
                if family.name in _FILES and any(value for _, value in family.samples)
            ),
            not_sharing_with=dict(self._not_sharing_with()),
            holes=_shortened(self._in_force.holes),
            warnings=_shortened(
                [
                    *self._dropping(),
                    *self._memory.warnings(),
                    *self._sender_warnings(),
                    *self._access.warnings(),
                    *of_gossip,
                    *_doubts(integrations),
                    *self._in_force.warnings,
                ]
            ),
            backlogs=_shortened([name for name, is_long in backlogs.items() if is_long]),
            queued=_shortened(list(backlogs)),
            differs_from=() if self._sharing is None else _shortened(self._sharing.differing()),
            flaws=_shortened(flaws),
            templates_digest=self._in_force.templates_digest or "none",
            missing_files=_shortened([*missing_files, *self._access.wrong_files(), *wrong_peer_files]),
            locked_out=_shortened(self._access.locked_out()),
            token_checksums=_shortened(self._access.token_checksums()),
            has_no_sharing_flag=peer is not None and self._sharing is None,
            contents=(self._in_force.config.content_digest, self._in_force.config.extra_content_digest),
            contents_since_ns=self._in_force.contents_since_ns,
            floods=self._memory.floods(),
            stranded=tuple(map(_with_few_groups, self._in_force.stranded()[:LISTED_MAX])),
            duplications=self._duplications(),
            wrong_addresses=() if peer is None else _shortened(peer.wrong_addresses()),
            reached=() if peer is None else _shortened(peer.reached()),
        )

    def _not_sharing_with(self) -> Iterator[tuple[str, str]]:
        if self._sharing is not None:
            yield from ((name, why[:_ERROR_CHARS_MAX]) for name, why in self._sharing.peers().items() if why)
        elif self._peer is not None:
            yield from ((member.name, SHARING_IS_OFF) for member in self._peer.roster.others())

    def _dropping(self) -> Iterator[str]:
        if self._clock.now_ns() - self._limited_ns() < _REPEATED_NS:
            yield "--alerts.per-alertname-limit drops alerts, of which nobody is notified"


def _doubts(integrations: Sequence[HealthReader]) -> Iterator[str]:
    for integration in integrations:
        if (loss := integration.loss()) is not None:
            group, error = loss
            yield (
                f"{integration} may have lost a notification in the last day: alerts of "
                f"{group} ended, and a node gave up. The error was: {error}"
            )
    for integration in integrations:
        unproven = list(integration.unproven())
        for words, error in () if unproven and integration.failing() else unproven:
            retest = f"amfast-tool receivers retest {integration.receiver}"
            yield f"{integration} {words}; {retest} tries it. The error was: {error}"


def _failing(integrations: Sequence[HealthReader], now_ns: int) -> Iterator[FailingIntegration]:
    for integration in integrations:
        if (failing := integration.failing()) is not None:
            since_ns, error = failing.since_ns, failing.error
            name = f"{integration.config.kind}[{integration.index}]"
            for_ms = max(now_ns - since_ns, 0) // 1_000_000
            service = service_digest(integration.config)
            yield FailingIntegration(integration.receiver, name, error[:_ERROR_CHARS_MAX], for_ms, service)


def _of_each_service(failing: Sequence[FailingIntegration]) -> tuple[FailingIntegration, ...]:
    """Cut the list so that the many integrations of one service do not crowd out the only one of another."""
    counters: dict[str, Iterator[int]] = defaultdict(count)
    turns = [(next(counters[integration.service]), index) for index, integration in enumerate(failing)]
    return tuple(failing[index] for index in sorted(index for _, index in sorted(turns)[:LISTED_MAX]))


def _shortened(lines: Sequence[str]) -> tuple[str, ...]:
    """Keep a report small, and replace what is no UTF-8, such as the bytes of a file's name."""
    return tuple(line[:LINE_CHARS_MAX].encode(errors="replace").decode() for line in lines[:LISTED_MAX])


def _with_few_groups(stranded: Stranded) -> Stranded:
    return replace(stranded, group_keys=_shortened(stranded.group_keys[:_NAMED_GROUPS_MAX]))
