"""Polls one node, and turns what has changed since the last poll into events. It only ever reads."""

import hashlib
import time
from base64 import b64encode
from collections import Counter, deque
from collections.abc import Callable, Iterable, Sequence
from typing import Any, Final, Protocol

from amfast._ext.alerts.fingerprint import alert_hash
from amfast._ext.codec.pb import EntryFields, decode_silences, encode_entry, encode_silence
from amfast.model.alert import LEASE_NS
from amfast.model.errors import AmfastError
from amfast.model.labels import make_labels
from amfast.model.metric import gauge_in
from amfast.model.timestamp import NS, parse_rfc3339
from amfast.notify.log.formats import lists_muted
from amfast.programs.replay.sources import of_node
from amfast.programs.shadow.gossip import GossipPort, PulledState
from amfast.programs.shadow.node_facts import config_in, failures_in, labels_in, masked
from amfast.programs.shadow.observed import (
    NEVER_NS,
    WITHOUT_GOSSIP,
    NodeState,
    Observed,
    ShadowEvent,
    Told,
    WatchedFiring,
)

FIRINGS_MAX: Final = 200_000
"""A run ends when it has seen this many, which bounds its file and its memory."""
RESTS_PER_POLL: Final = 20
"""After a poll the node is left alone for at least this many times as long as a poll takes."""
_POLLS_TIMED: Final = 3
"""The quickest of so many counts for that. One slow answer would otherwise blind the run for minutes."""
_NO_POLLS: Final = "a time without polls"
_PULL_AGAIN_NS: Final = 300 * NS
"""A gossip port that has never answered is tried this rarely, as a member logs each attempt with a wrong label."""


class WatchedApi(Protocol):
    """See :class:`amfast.programs.tool.api.Api`."""

    @property
    def clock_ahead_ns(self) -> int: ...

    def restart_timeout(self) -> None: ...

    def get(self, path: str, /) -> Any: ...  # noqa: ANN401 - JSON

    def read_items(self, path: str, take: Callable[[Any], None], /) -> bool: ...

    def metrics(self) -> str: ...


class ShadowRun:
    """Each event goes to ``observed``, and then to ``keep``."""

    def __init__(
        self,
        api: WatchedApi,
        gossip: GossipPort,
        observed: Observed,
        keep: Callable[[ShadowEvent], None],
        interval_ns: int,
        wall_ns: Callable[[], int] = time.time_ns,
    ) -> None:
        self._api = api
        self._wall_ns = wall_ns
        self._gossip = gossip
        self._observed = observed
        self._keep = keep
        self._interval_ns = interval_ns
        self.spacing_ns = max(interval_ns, observed.spacing_at_ns())
        """The next poll is due this long after the end of the last."""
        self.gossip_error = ""
        """Why the last poll has not got the notification log; empty if it has."""
        self.has_gossip = True
        """Whether the node had a gossip port at the last poll."""
        self._pull_from_ns = 0
        self._took_ns: deque[int] = deque([0], maxlen=_POLLS_TIMED)
        self._failures: Counter[str] | None = None

    def now_ns(self) -> int:
        """The time on the node's clock, by which it dates alerts and notifications."""
        return self._wall_ns() + self._api.clock_ahead_ns

    def _note(self, *event: object) -> None:
        self._observed.take(event)
        self._keep(event)

    def poll(self, url: str) -> None:
        """Raises AmfastError if the API does not answer, and KeyError, TypeError or ValueError for nonsense."""
        api, observed = self._api, self._observed
        api.restart_timeout()
        status = api.get("/status")
        began_ns = self.now_ns()
        # The log is read first, so that the list has each alert that the log names and that still fires.
        pulled = self._pull(status["cluster"], began_ns)
        api.restart_timeout()
        asked_ns = self.now_ns()
        listed: dict[int, Any] = {}
        api.read_items("/alerts", lambda alert: listed.update([self._needed_of(alert)]))
        silences = _silences_of_api(api.get("/silences")) if pulled is None else pulled.silences
        at_ns = self.now_ns()
        metrics = api.metrics()
        if api.get("/status")["uptime"] != status["uptime"]:
            raise AmfastError(
                "another process has answered within one poll. Name one node, and no load balancer"
            )
        if not observed.polls:
            self._note("watch", url, began_ns)
        elif began_ns - observed.end_ns > 2 * self.spacing_ns + 10 * NS:
            self._note("gap", observed.end_ns, at_ns, _NO_POLLS)
        self._note_node(status, pulled, metrics, at_ns)
        self._note_alerts(listed, at_ns)
        self._note_silences(silences)
        if pulled is None:
            what = "a time without the notification log" if self.has_gossip else WITHOUT_GOSSIP
            self._note("gap", observed.end_ns or began_ns, at_ns, what)
        else:
            self._note_log(pulled.entries)
        # A port that hangs is no work for the node.
        took_ns = max(self.now_ns() - (asked_ns if pulled is None else began_ns), 0)
        self._took_ns.append(took_ns)
        self.spacing_ns = max(self._interval_ns, RESTS_PER_POLL * min(self._took_ns))
        self._note("look", began_ns, took_ns, self.spacing_ns + min(self._took_ns), pulled is not None)

    def note_failed_poll(self) -> None:
        """A run may end without another poll, and its report has to know of that time too."""
        self._note("gap", self._observed.end_ns, self.now_ns(), _NO_POLLS)

    def _pull(self, cluster: Any, now_ns: int) -> PulledState | None:  # noqa: ANN401 - JSON
        if now_ns < self._pull_from_ns:
            return None
        addresses = [
            peer["address"] for peer in cluster.get("peers") or () if peer["name"] == cluster["name"]
        ]
        self.has_gossip = bool(addresses)
        if not addresses:
            self.gossip_error = "the node has no gossip port"
            return None
        try:
            pulled = self._gossip.pull(cluster["name"], addresses[0])
        except AmfastError as error:
            self.gossip_error = str(error)
            if self._observed.log_since_ns == NEVER_NS:
                self._pull_from_ns = now_ns + _PULL_AGAIN_NS
            return None
        self.gossip_error = ""
        return pulled

    def _needed_of(self, alert: Any) -> tuple[int, Any]:  # noqa: ANN401 - JSON
        """The texts of a known firing are dropped at once, as the whole list takes much memory."""
        # The hash needs them in order, which a proxy may change.
        alert["labels"] = make_labels(alert["labels"])
        hashed = alert_hash(alert["labels"])
        status = alert["status"]
        mute = "silenced" if status["silencedBy"] else "inhibited" if status["inhibitedBy"] else ""
        firing, starts_ns = self._observed.firing_now.get(hashed), _ns(alert["startsAt"])
        # A later start shows that the alert has ended and begun again since the last poll.
        goes_on = firing is not None and starts_ns <= max(firing.starts_ns, self._observed.end_ns)
        return hashed, (mute, None if goes_on else alert)

    def _note_node(self, status: Any, pulled: PulledState | None, metrics: str, at_ns: int) -> None:  # noqa: ANN401
        observed = self._observed
        printed = status["config"]["original"]
        before = observed.states[-1][1] if observed.states else None
        config_hash = gauge_in(metrics, "alertmanager_config_hash")
        digest = hashlib.sha256(printed.encode(errors="replace")).hexdigest()[:16]
        if before is not None and config_hash is not None and config_hash == before.config_hash:
            digest = before.config_digest  # Alertmanager prints another text once it has notified PagerDuty.
        if digest not in observed.packed_configs:
            self._note("config", digest, *config_in(printed))
            self._note("printed", digest, masked(printed))
        members = pulled.members if pulled else before.members if before else []
        state = NodeState(
            status["versionInfo"]["version"],
            _ns(status["uptime"]),
            members,
            gauge_in(metrics, "alertmanager_config_last_reload_success_timestamp_seconds"),
            digest,
            config_hash,
        )
        if state != before:
            self._note("node", at_ns, *state)
        failures = failures_in(metrics)
        if before is not None and before.started_ns != state.started_ns:
            self._failures = Counter()
        if self._failures is not None:
            for kind, count in (failures - self._failures).items():
                self._note("failed", at_ns, kind, count)
        self._failures = failures

    def _note_alerts(self, listed: dict[int, Any], at_ns: int) -> None:
        observed = self._observed
        for hashed, firing in list(observed.firing_now.items()):
            if hashed not in listed and at_ns > observed.restart.until_ns + firing.life_ns:
                self._note_end(hashed, firing, at_ns)
        for hashed, (mute, alert) in listed.items():
            if alert is not None:
                self._note_begin(hashed, alert)
            if mute != observed.firing_now[hashed].mute_now:
                self._note("muted", hashed, mute, at_ns)

    def _last_whole_list_ns(self, life_ns: int) -> int:
        """After a restart a node lacks an alert until its sender repeats it, so its lists prove nothing meanwhile."""
        observed = self._observed
        is_whole = observed.end_ns > observed.restart.until_ns + life_ns
        return observed.end_ns if is_whole else observed.restart.since_ns

    def _note_end(self, hashed: int, firing: WatchedFiring, until_ns: int) -> None:
        since_ns = max(self._last_whole_list_ns(firing.life_ns), firing.arrived.until_ns)
        self._note("ended", hashed, since_ns, max(until_ns, since_ns))

    def _note_begin(self, hashed: int, alert: Any) -> None:  # noqa: ANN401 - JSON
        starts_ns, updated_ns, ends_ns = (_ns(alert[key]) for key in ("startsAt", "updatedAt", "endsAt"))
        life_ns = min(ends_ns - updated_ns, LEASE_NS)
        since_ns = min(max(starts_ns, self._last_whole_list_ns(life_ns)), updated_ns)
        if (firing := self._observed.firing_now.get(hashed)) is not None:
            self._note_end(hashed, firing, since_ns - 1)
        texts = alert["labels"], alert["annotations"], alert.get("generatorURL", "")
        receivers = [receiver["name"] for receiver in alert["receivers"]]
        self._note("began", *texts, receivers, starts_ns, since_ns, updated_ns, life_ns)

    def _note_silences(self, records: bytes) -> None:
        known = self._observed.silences
        changed = [
            encode_silence(fields, fields.expires_at_ns)
            for fields in decode_silences(records)
            if fields.ends_at_ns > self._observed.begin_ns
            and (fields.id not in known or known[fields.id].updated_at_ns < fields.updated_at_ns)
        ]
        if changed:
            self._note("silences", _text_of(changed))

    def _note_log(self, entries: Sequence[EntryFields]) -> None:
        observed = self._observed
        if not observed.polls:
            self._note("first log", _text_of(encode_entry(entry, entry.expires_at_ns) for entry in entries))
        receivers = observed.configs[observed.states[-1][1].config_digest].receivers
        for entry in entries:
            if entry.receiver not in receivers:
                continue  # The entry is a fallback's, or a fact about no receiver. Other facts list no alerts.
            whom, at_ns = f"{entry.receiver}/{entry.integration}[{entry.idx}]", entry.timestamp_ns
            older = [
                hashed
                for hashed in entry.firing
                if hashed in observed.firing_now and at_ns < observed.firing_now[hashed].arrived.since_ns
            ]
            for what, hashes in (
                (Told.FIRING, entry.firing),
                (Told.RESOLVED, entry.resolved),
                (Told.BEFORE, older),
            ):
                firings = ((hashed, observed.firing_at(hashed, what, at_ns)) for hashed in hashes)
                if news := [
                    hashed for hashed, firing in firings if firing and (whom, what) not in firing.told
                ]:
                    self._note("told", whom, what, at_ns, news)
            unseen = [
                hashed
                for hashed in entry.firing
                if not observed.was_seen_firing(hashed, at_ns)
                and (whom, hashed, at_ns) not in observed.unseen
            ]
            if at_ns > observed.begin_ns:
                if unseen:
                    self._note("unseen", whom, at_ns, unseen, labels_in(entry.group_key))
                self._note_repeat(whom, entry)

    def _note_repeat(self, whom: str, entry: EntryFields) -> None:
        observed, at_ns = self._observed, entry.timestamp_ns
        # Alertmanager renews an entry with muted alerts at each flush, without a message.
        if entry.resolved or not entry.firing or lists_muted(entry):
            return
        arrivals = []
        for hashed in entry.firing:
            firing = observed.firing_at(hashed, Told.FIRING, at_ns)
            if firing is None or firing.told[whom, Told.FIRING] >= at_ns or firing.ended.since_ns < at_ns:
                return
            arrivals.append((firing.arrived.until_ns, hashed, firing))
        _, hashed, oldest = min(arrivals)
        noted_ns = observed.repeats.get((oldest, whom))
        if not noted_ns or noted_ns[-1] < at_ns:
            self._note("repeated", whom, at_ns, hashed)


def _silences_of_api(listed: Iterable[Any]) -> bytes:
    silences = of_node((), None, listed, 0, 0).silences
    return b"".join(encode_silence(silence, silence.ends_at_ns) for silence in silences)


def _text_of(records: Iterable[bytes]) -> str:
    return b64encode(b"".join(records)).decode()


def _ns(text: str) -> int:
    return parse_rfc3339(text).ns
