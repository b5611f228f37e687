"""``/api/v2/status``, ``/api/v2/receivers`` and what is left of version 1.

See docs/development/alertmanager/api.md, Status and receivers.
"""

import logging
from collections.abc import Iterable, Mapping, Sequence
from functools import partial
from typing import Final

from msgspec.structs import asdict

from amfast.matching.budget import Budget
from amfast.matching.matcher import MatcherMode, MatchType
from amfast.model.derived import Derived
from amfast.model.duration import format_go_duration
from amfast.model.errors import AmfastError
from amfast.model.json_text import encode
from amfast.model.labels import Labels, make_labels
from amfast.model.members import Unasked
from amfast.model.timestamp import Time, format_ms
from amfast.web.api.filters import OF_FILTER, BadParameter, parse_filter
from amfast.web.api.large_queries import Answer, LargeQueries
from amfast.web.json_out import JSON_HEADERS, json_response, unless_empty
from amfast.web.message import Response, WebRequest
from amfast.web.params import params_of
from amfast.web.ports import BuildInfo, ClusterReader, IntegrationStatus, Retest, RouteStatus, StatusReader

_NAME_CHARS_MAX: Final = 200
_Receivers = Sequence[tuple[str, Labels]]


class _ReceiverList:
    """Writes the list of some receivers, and of that only what differs from the last time."""

    def __init__(self, known: _Receivers, unasked: Sequence[Unasked] = ()) -> None:
        self.known = known
        self.unasked = unasked
        self._labels = dict(known)
        self._entries: Derived[Sequence[IntegrationStatus], bytes] = Derived()
        self._whole: tuple[Mapping[str, bytes] | None, bytes] = None, b""
        """The body with all receivers, and the entries of which it was made."""

    def response(
        self, chosen: _Receivers, integrations: Mapping[str, Sequence[IntegrationStatus]]
    ) -> Response:
        entries = self._entries.of(integrations, lambda name: self._entry(name, integrations[name]))
        if len(chosen) < len(entries):
            return Response(200, b"[%b]\n" % b",".join([entries[name] for name, _ in chosen]), JSON_HEADERS)
        if entries is not self._whole[0]:
            self._whole = entries, b"[%b]\n" % b",".join(entries.values())
        return Response(200, self._whole[1], JSON_HEADERS)

    def _entry(self, name: str, integrations: Iterable[IntegrationStatus]) -> bytes:
        """Each receiver names the members that could not be asked, because the answer has to remain a list."""
        return _json(
            {
                "integrations": [_integration(status) for status in integrations],
                "labels": dict(self._labels[name]),
                "name": name,
                **unless_empty("unasked", [member.as_json() for member in self.unasked]),
            }
        )


class StatusApi:
    """Shows the node's state and its receivers."""

    def __init__(
        self,
        status: StatusReader,
        build: BuildInfo,
        mode: MatcherMode,
        large: LargeQueries,
        members: ClusterReader | None = None,
    ) -> None:
        self._members = members
        self._status = status
        self._build = build
        self._mode = mode
        self._large = large
        self._list = _ReceiverList(())
        self._config_texts = "", ""
        self._config_json = b""

    def get(self, request: WebRequest) -> Response:
        """The state of the cluster, the configuration, the start of the API, who is signed in, and the version."""
        cluster = self._status.cluster()
        shown: dict[str, object] = {} if cluster.name is None else {"name": cluster.name}
        shown["peers"] = [
            {"address": address, "name": name, **_sharing(cluster.sharing.get(name))}
            for name, address in sorted(cluster.peers, key=lambda peer: peer[0])
        ]
        shown["status"] = cluster.status
        build = self._build
        rest = _json(
            {
                "uptime": format_ms(self._status.uptime),
                **unless_empty("user", request.user),
                "versionInfo": {
                    "branch": build.branch,
                    "buildDate": build.build_date,
                    "buildUser": build.build_user,
                    "goVersion": build.runtime,
                    "revision": build.revision,
                    "version": build.version,
                },
            }
        )
        body = b'{"cluster":%b,"config":%b,%b\n' % (_json(shown), self._config(), rest[1:])
        return Response(200, body, JSON_HEADERS)

    def _config(self) -> bytes:
        original, extra = texts = self._status.config_text(), self._status.extra_config_text()
        if texts != self._config_texts or not self._config_json:
            self._config_json = _json({"original": original} | unless_empty("extra", extra))
        self._config_texts = texts
        return self._config_json

    async def get_digests(self, _request: WebRequest) -> Response:
        """Return the digests by which the tool compares the secrets of a file with those in force."""
        return json_response(200, await self._status.secret_digests())

    def get_receivers(self, request: WebRequest) -> Answer:
        """Return the receivers whose labels satisfy ``receiver_matchers``, with the state of their deliveries."""
        known = self._status.receivers()
        return self._large.answer(
            partial(self._find_receivers, request, known), partial(self._show_receivers, request, known)
        )

    def _find_receivers(self, request: WebRequest, known: _Receivers, budget: Budget | None) -> _Receivers:
        texts = params_of(request.target.query).many("receiver_matchers")
        matchers = parse_filter(texts, self._mode, "failed to parse receiver_matchers param: ")
        if not matchers:
            return known
        return [
            (name, labels)
            for name, labels in known
            if all(matcher.matches_filter(labels, budget) for matcher in matchers)
        ]

    def _show_receivers(self, request: WebRequest, known: _Receivers, chosen: _Receivers) -> Answer:
        def show(
            integrations: Mapping[str, Sequence[IntegrationStatus]], unasked: Sequence[Unasked]
        ) -> Answer:
            if (present := self._status.receivers()) is not known and present != known:
                return self.get_receivers(request)  # A reload has come since they were chosen.
            if self._list.known is not known or self._list.unasked != unasked:
                self._list = _ReceiverList(known, unasked)
            return self._list.response(chosen, integrations)

        async def show_of_cluster(members: ClusterReader) -> Response:
            answer = show(*await members.integrations())
            return answer if isinstance(answer, Response) else await answer

        if self._members is None:
            return show(self._status.integrations(), ())
        return show_of_cluster(self._members)

    def get_routes(self, request: WebRequest) -> Answer:
        """Return the tree of routes. Given the labels of an alert as ``filter=name="value"``, mark those that match."""
        try:
            matchers = parse_filter(params_of(request.target.query).many("filter"), self._mode, OF_FILTER)
        except BadParameter as error:
            return json_response(400, str(error))
        if any(matcher.type is not MatchType.EQUAL for matcher in matchers):
            return json_response(400, 'an alert has labels with one value each: filter=name="value"')
        labels = make_labels({matcher.name: matcher.value for matcher in matchers})
        return self._large.answer(
            partial(self._status.routes, labels), lambda root: json_response(200, _route(root))
        )


async def retest_receiver(status: StatusReader, retest: Retest, request: WebRequest) -> Response:
    """Send a test alert through the failing integrations of the receiver that the request names."""
    params = params_of(request.target.query)
    receiver = params.last("receiver")
    pairs = [text.partition("=") for text in params.many("label")]
    if all(receiver != name for name, _ in status.receivers()):
        return json_response(404, f"no receiver is named {receiver[:_NAME_CHARS_MAX]!r}")
    try:
        results = await retest(receiver, make_labels({name: value for name, _, value in pairs}))
    except AmfastError as error:
        return json_response(400, str(error))
    return json_response(200, {"integrations": [asdict(result) for result in results]})


def _route(route: RouteStatus) -> dict[str, object]:
    return {
        "activeTimeIntervals": list(route.active_time_intervals),
        "continue": route.goes_on,
        "groupBy": list(route.group_by),
        "matchers": [str(matcher) for matcher in route.matchers],
        "muteTimeIntervals": list(route.mute_time_intervals),
        "receiver": route.receiver,
        "routes": [_route(child) for child in route.children],
        "takes": route.takes,
    }


def _json(value: object) -> bytes:
    return encode(value).encode("utf-8", "replace")


def _integration(status: IntegrationStatus) -> dict[str, object]:
    """Return the status under the field names of Grafana's and Mimir's Alertmanagers, where they have any."""
    failing_since = _time(status.failing_since_ns) if status.failing_since_ns else None
    # An attempt that is known from the log has the field even if its node is unknown.
    has_node = status.node or status.is_from_log
    node_field = {"node": status.node} if has_node else {}
    return {
        **unless_empty("failingSince", failing_since),
        "index": status.index,
        "lastNotifyAttempt": _time(status.attempted_at_ns),
        "lastNotifyAttemptDuration": None if status.took_ns is None else format_go_duration(status.took_ns),
        "lastNotifyAttemptError": status.error,
        **unless_empty("lastNotifyAttemptWarning", status.warning),
        "name": status.name,
        "nextNotifyAttempt": _time(status.next_at_ns),
        **node_field,
        **unless_empty("fromLog", status.is_from_log),
        "sendResolved": status.send_resolved,
        **unless_empty("throttled", status.is_throttled),
    }


def _time(ns: int | None) -> str | None:
    return None if ns is None else format_ms(Time(ns))


def version_1_gone(request: WebRequest, log: logging.Logger) -> Response:
    """Version 1 of the API ended with release 0.27."""
    log.warning("%s %s: version 1 of the API no longer exists", request.method, request.target.raw_path)
    text = "version 1 of the API was removed in 0.27; use the same path below /api/v2"
    return json_response(410, {"status": "deprecated", "error": text})


def _sharing(objection: str | None) -> dict[str, object]:
    """Return the fields that say whether this node gets alerts from a peer. The node's own entry has none."""
    if objection is None:
        return {}
    return {"sharesAlerts": not objection} | unless_empty("notSharingBecause", objection)
