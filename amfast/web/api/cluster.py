"""``/api/v2/cluster``: whether all is well in the whole cluster."""

import asyncio
from collections.abc import Awaitable, Callable
from typing import Final

from amfast.model.health_check import AbsentPeer, Finding, HealthCheckResult, MemberHealth, Report
from amfast.model.timestamp import Time, format_ms
from amfast.runtime.clock import Clock
from amfast.web.json_out import JSON_HEADERS, json_response
from amfast.web.message import Response, WebRequest
from amfast.web.params import params_of

RECENT_US: Final = 1_000_000
"""Clients that ask for a recent answer share one for this long."""
MEANWHILE_US: Final = 10_000_000
"""They get one of up to this age while the next is being made, or a dead member would let them fill all slots."""


class ClusterApi:
    """Asks all members. The status is 200 whatever they report, because this node has done its part."""

    def __init__(
        self, health_check: Callable[[], Awaitable[HealthCheckResult]], title: str, clock: Clock
    ) -> None:
        self._health_check = health_check
        self._title = title
        self._clock = clock
        self._latest: tuple[int, bytes] | None = None
        self._asking: asyncio.Future[bytes] | None = None

    async def get(self, request: WebRequest) -> Response:
        """Answer anew, unless the client asks for what is ``recent``, as every open web UI does."""
        if params_of(request.target.query).last("recent") != "true":
            return Response(200, await self._ask(), JSON_HEADERS)
        is_asking = self._asking is not None and not self._asking.done()
        if self._latest is not None:
            answered_us, body = self._latest
            max_age_us = MEANWHILE_US if is_asking else RECENT_US
            if self._clock.monotonic_us() - answered_us < max_age_us:
                return Response(200, body, JSON_HEADERS)
        if self._asking is None or not is_asking:
            self._asking = asyncio.ensure_future(self._ask())
        return Response(200, await asyncio.shield(self._asking), JSON_HEADERS)

    async def _ask(self) -> bytes:
        health = await self._health_check()
        shown = {
            "absent": [_absent(peer, health.now_ns) for peer in health.absent],
            "health": health.verdict,
            "members": [_member(member) for member in health.members],
            "name": health.name,
            "problems": [_finding(finding) for finding in health.problems],
            "time": format_ms(Time(health.now_ns)),
            "title": self._title,
            "unknown": [_finding(finding) for finding in health.unknown],
            "warnings": [_finding(finding) for finding in health.warnings],
        }
        self._latest = self._clock.monotonic_us(), json_response(200, shown).body
        return self._latest[1]


def _member(member: MemberHealth) -> dict[str, object]:
    report = member.report
    return {
        "address": member.address,
        "answer": member.answer,
        "name": member.name,
        "position": member.position,
        "reason": member.reason,
        "report": None if report is None else _report(report),
    }


def _report(report: Report) -> dict[str, object]:
    return {
        "configHash": report.config_hash,
        "failingFiles": list(report.failing_files),
        "failingIntegrations": [
            {"error": failing.error, "integration": failing.integration, "receiver": failing.receiver}
            for failing in report.failing_integrations
        ],
        "notSharingWith": dict(report.not_sharing_with),
        "peerWaitSeconds": report.peer_wait_ms / 1000,
        "reloadFailed": report.reload_failed,
        "settled": report.is_settled,
        "version": report.version,
    }


def _absent(peer: AbsentPeer, now_ns: int) -> dict[str, object]:
    return {
        "address": peer.address,
        "missing": peer.is_missing,
        "name": peer.name,
        "since": peer.since(now_ns),
        "state": _state(peer),
    }


def _state(peer: AbsentPeer) -> str:
    if peer.has_left:
        return "left"
    return "lost" if peer.name else "unreachable"


def _finding(finding: Finding) -> dict[str, object]:
    return {"kind": finding.kind, "members": list(finding.members), "text": finding.text}
