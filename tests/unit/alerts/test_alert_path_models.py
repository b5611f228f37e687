"""The native alert path beside its plain twin: the same bodies, the same verdicts, alerts, groups and listings."""

import random
import sys
from collections.abc import Collection

import pytest

from amfast._ext.alerts.alert_parser import AlertParser, BodyEmpty, BodyError, BodyInvalid
from amfast._ext.alerts.grouping import GroupRows, Places
from amfast._ext.alerts.snapshot import Snapshot
from amfast._ext.alerts.table import SILENCE_ANCHOR, TARGET_ANCHOR, StoredAlert, Table
from amfast._ext.listing.listing import Listing
from amfast.matching.matcher import Matcher, MatcherMode, MatchType, valid_label_name
from amfast.matching.search_thread import SearchThread
from amfast.model.alert import Alert, make_alert
from amfast.model.goquote import quote
from amfast.model.json_text import encode_for_html
from amfast.model.labels import Labels
from amfast.model.timestamp import NS, Time
from amfast.read_side.queries.list_searches import condition_of
from amfast.web.api.uri import is_request_uri
from amfast.web.errors import RequestRefused
from tests.models.alerts import PlainTable, Verdict, Wanted, alert_json, group_order, is_shown, listing
from tests.support.posts import NAMES, VALUES, Poster
from tests.support.seed import SEED
from tests.support.web import RealClock

START_NS = 1_800_000_000 * NS
TIMEOUT_NS = 300 * NS
Key = tuple[tuple[str, str], ...]
Pair = tuple[str, str]


def is_utf8_name(name: str) -> bool:
    return valid_label_name(name, MatcherMode.UTF8)


def is_classic_name(name: str) -> bool:
    return valid_label_name(name, MatcherMode.CLASSIC)


def key_of(labels: Labels) -> Key:
    return tuple(labels.items())


def receivers_of(labels: Labels) -> list[str]:
    """A routing tree in one line: everybody, and one who listens to ``a="1"``, by two routes."""
    return ["ones", "all", "ones"] if labels.get("a") == "1" else ["all"]


class Pairs:
    """Stands for silences and rules: whoever has one of the pairs is muted by it."""

    def __init__(self, table: Table) -> None:
        self._table = table
        self.silenced: set[Pair] = set()
        self.inhibited: set[Pair] = set()
        self.expired: set[str] = set()
        self.silences_version = self.rules_version = 1
        self.silences_everywhere = self.rules_everywhere = False

    def refresh_silences(self) -> int:
        return self.silences_version

    def refresh_rules(self) -> int:
        return self.rules_version

    def change(self, rng: random.Random) -> None:
        pair = (rng.choice(NAMES), rng.choice(VALUES))
        chosen, mark = rng.choice(((self.silenced, SILENCE_ANCHOR), (self.inhibited, TARGET_ANCHOR)))
        if pair in chosen:
            chosen.remove(pair)
            self._table.watch(mark, [], [pair])
        elif len(chosen) < 3:
            chosen.add(pair)
            self._table.watch(mark, [pair], [])
        self.silences_version += 1
        self.rules_version += 1
        self.expired ^= {rng.choice(VALUES)}

    def of(self, labels: Labels) -> tuple[list[str], list[str]]:
        return list(self.active(self.matching(labels, 0))), list(self.inhibiting(labels, 0))

    def matching(self, labels: Labels, _fingerprint: int) -> tuple[str, ...]:
        return tuple(value for name, value in sorted(self.silenced) if labels.get(name) == value)

    def active(self, ids: tuple[str, ...]) -> tuple[str, ...]:
        return tuple(one for one in ids if one not in self.expired)

    def is_target(self, labels: Labels) -> bool:
        return bool(self.inhibiting(labels, 0))

    def inhibiting(
        self, labels: Labels, _key: int, _row: int | None = None, _began_ns: int = 0
    ) -> tuple[str, ...]:
        return tuple(value for name, value in sorted(self.inhibited) if labels.get(name) == value)

    def status_json(
        self, silenced: Collection[str], inhibited: Collection[str], muted: Collection[str]
    ) -> bytes:
        state = "suppressed" if silenced or inhibited else "active"
        status = {"inhibitedBy": [*inhibited], "mutedBy": [*muted], "silencedBy": [*silenced], "state": state}
        return encode_for_html(status).encode()

    def receivers_json(self, names: Collection[str]) -> bytes:
        return encode_for_html([{"name": name} for name in names]).encode()


class Side:
    """The native path and its twin, side by side; groups are by receiver and ``job``."""

    def __init__(self, rng: random.Random, *, classic: bool = False) -> None:
        self.rng = rng
        self.table = Table(rng.getrandbits(64))
        self.intake = AlertParser(self.table, classic_names=classic, is_uri=is_request_uri)
        self.places = Places(self.table)
        self.places.begin(["a", "job"])
        self.mutes = Pairs(self.table)
        self.groups: dict[tuple[str, str], GroupRows] = {}
        self.closing: list[GroupRows] = []
        self.plain = PlainTable(is_classic_name if classic else is_utf8_name)
        self.latest: dict[Key, Alert] = {}
        self.plain_groups: dict[tuple[str, str], set[Key]] = {}
        self.now = Time(START_NS, 3600)

    # The same done to both

    def post(self, body: bytes) -> bool:
        """Whether it was taken."""
        before = dict(self.plain.alerts)
        mine, theirs = self._native(body), self._twin(body)
        assert mine == theirs
        for stored in self.places.take_unplaced():
            self._place(stored)
        for key, alert in self.plain.alerts.items():
            if before.get(key) is not alert:
                self.latest[key] = alert
                self._plain_place(alert)
        return isinstance(mine, Verdict)

    def _native(self, body: bytes) -> object:
        try:
            posted = self.intake.post(body, self.now.ns, self.now.offset_s, TIMEOUT_NS)
        except BodyEmpty:
            return "empty"
        except BodyError:
            return "unreadable"
        except BodyInvalid as invalid:
            return invalid.args
        complaints = [text if name is None else text + quote(name) for text, name in posted.complaints or ()]
        return Verdict(complaints, posted.firing, posted.resolved, posted.stored, posted.dropped)

    def _twin(self, body: bytes) -> object:
        try:
            return self.plain.post(body, self.now, TIMEOUT_NS)
        except RequestRefused as refused:
            if refused.code == 400:
                return "unreadable"
            place, _, rest = refused.message.partition(" in body ")
            if place == "alerts":
                return "empty"
            index, _, what = place.partition(".")
            if what == "labels":
                return int(index), None
            return int(index), _Quoted(rest.partition(": ")[2])

    def _place(self, stored: StoredAlert) -> None:
        names = receivers_of(stored.labels)
        groups = []
        for name in dict.fromkeys(names):
            key = (name, stored.labels.get("job", ""))
            if key not in self.groups:
                tail = encode_for_html({"labels": {"job": key[1]}})[1:].encode()
                self.groups[key] = GroupRows(self.places, name, lambda _members, tail=tail: tail)
            groups.append(self.groups[key])
        self.places.put(stored, tuple(groups), self.mutes.receivers_json(names), tuple(names))

    def _plain_place(self, alert: Alert) -> None:
        for name in receivers_of(alert.labels):
            self.plain_groups.setdefault((name, alert.labels.get("job", "")), set()).add(key_of(alert.labels))

    def collect(self) -> None:
        while self.closing:  # The twin does not know which alerts the earlier groups still hold.
            self.closing.pop().close()
        gone, start = 0, -1
        while start:
            start, more = self.table.collect(self.now.ns, max(start, 0), self.rng.choice((1, 7, 1000)))
            gone += more
        assert gone == self.plain.collect(self.now.ns, set().union(*self.plain_groups.values()))

    def flush(self, body: bytes) -> None:
        """Flush a group; alerts come in between the snapshot and its end."""
        if not self.groups:
            return
        key = self.rng.choice(sorted(self.groups))
        members = self.groups[key]
        while not members.sort(self.rng.choice((1, 3, 1000))):
            pass
        at_ns = self.now.ns
        snapshot = Snapshot(members, at_ns, make_alert)
        while not snapshot.read(self.rng.choice((1, 1000)), with_texts=self.rng.random() < 0.5):
            pass
        seen = {member: self.latest[member] for member in self.plain_groups[key]}
        if self.rng.random() < 0.5:
            self.post(body)
        members.sort(self.rng.choice((0, 1, 1000)))
        snapshot.forget_resolved()
        gone = {it for it, alert in seen.items() if alert.resolved_at(at_ns) and self.latest[it] is alert}
        self.plain_groups[key] -= gone
        if not self.plain_groups[key]:
            del self.plain_groups[key]
            assert members.close()
            del self.groups[key]

    def reload(self) -> None:
        while self.closing:  # only alerts of the earlier groups have a resolution pending
            self.closing.pop().close()
        self.closing += self.groups.values()
        pending = {member for members in self.plain_groups.values() for member in members}
        self.groups = {}
        self.plain_groups = {}
        self.places.begin(self.rng.choice((["a", "job"], ["job", "a", "\u00e9"], None)))
        start = -1
        while start:
            start = self.places.sweep(max(start, 0), self.rng.choice((3, 1000)))
            for stored in self.places.take_unplaced():
                self._place(stored)
        for alert in [*self.plain.alerts.values(), *(self.latest[member] for member in pending)]:
            self._plain_place(alert)

    # Comparing

    def compare(self) -> None:
        assert [make_alert(*stored.fields()) for stored in self.table] == self.plain.in_order()
        assert len(self.table) == len(self.plain.alerts)
        assert sorted(self.groups) == sorted(self.plain_groups)
        for key, members in self.groups.items():
            while not members.sort(self.rng.choice((1, 50))):
                pass
            snapshot = Snapshot(members, self.now.ns, lambda *fields: make_alert(*fields[:-1]))
            assert snapshot.read(10_000, with_texts=True)
            seen = list(snapshot.alerts())
            held = sorted(
                (self.latest[it] for it in self.plain_groups[key]), key=lambda it: group_order(it.labels)
            )
            assert seen == held

    def compare_listings(self) -> None:
        wanted = self._any_wanted()
        alerts = self._listing(wanted)
        assert portions(alerts, alerts.alerts) == listing(
            self.plain.in_order(),
            wanted,
            self.now.ns,
            lambda it: receivers_of(it.labels),
            lambda it: self.mutes.of(it.labels),
        )
        groups = self._listing(wanted)
        keys = sorted(self.groups)
        groups.set_groups([self.groups[key] for key in keys])
        assert portions(groups, groups.in_groups) == self._plain_groups(keys, wanted)

    def _listing(self, wanted: Wanted) -> Listing:
        return Listing(
            self.places,
            self.mutes,
            [condition_of(SearchThread(RealClock()), matcher) for matcher in wanted.matchers],
            active=wanted.active,
            silenced=wanted.silenced,
            inhibited=wanted.inhibited,
            takes_receivers=wanted.takes_receivers,
            now_ns=self.now.ns,
        )

    def _plain_groups(self, keys: list[tuple[str, str]], wanted: Wanted) -> bytes:
        shown = []
        for key in keys:
            if wanted.takes_receivers is not None and not wanted.takes_receivers([key[0]]):
                continue
            texts = []
            for alert in sorted(
                (self.latest[it] for it in self.plain_groups[key]), key=lambda it: group_order(it.labels)
            ):
                muted = self.mutes.of(alert.labels)
                names = receivers_of(alert.labels)
                if wanted.takes_receivers is not None:
                    names = [name for name in names if wanted.takes_receivers([name])]
                if is_shown(alert, wanted, self.now.ns, *muted):
                    texts.append(alert_json(alert, sorted(set(names)), *muted))
            if texts:
                tail = encode_for_html({"labels": {"job": key[1]}})[1:]
                shown.append('{"alerts":[' + ",".join(texts) + "]," + tail)
        return ("[" + ",".join(shown) + "]\n").encode()

    def _any_wanted(self) -> Wanted:
        rng = self.rng
        matchers = []
        for _ in range(rng.choice((0, 0, 1, 2))):
            kind = rng.choice(list(MatchType))
            value = rng.choice(("1", "1|2", "", ".*", ".+", "x.y"))
            matchers.append(Matcher(kind, rng.choice(NAMES), value))
        active, silenced, inhibited = (rng.random() < 0.7 for _ in range(3))
        name = rng.choice(("all", "ones", "none"))
        takes = rng.choice((None, None, lambda names: name in names))
        return Wanted(matchers, active, silenced, inhibited, takes)


class _Quoted(str):
    """A text that equals what it was quoted from."""

    __slots__ = ()

    def __eq__(self, other: object) -> bool:
        return isinstance(other, str) and quote(other) == str(self)

    __hash__ = str.__hash__


def portions(listing: Listing, portion: object) -> bytes:
    parts = []
    while not listing.is_done:
        parts.append(portion())  # type: ignore[operator]
    return b"".join(parts)


def run(seed: int, steps: int) -> int:
    """Random days of a node; returns how many bodies were compared."""
    rng = random.Random(seed)
    side, poster = Side(rng, classic=rng.random() < 0.2), Poster(rng)
    bodies = 0
    for _ in range(steps):
        side.now = Time(
            side.now.ns + rng.choice((0, 1, 20, 50, 50, 100, -30, 400)) * NS + rng.choice((0, 0, 1)),
            rng.choice((3600, 0)),
        )
        chance = rng.random()
        body = poster.body(side.now.ns)
        if chance < 0.72:
            bodies += 1
            if not side.post(body):
                poster.refused()
        elif chance < 0.82:
            side.flush(body)
        elif chance < 0.88:
            side.collect()
        elif chance < 0.90:
            side.reload()
        elif chance < 0.95:
            side.mutes.change(rng)
        elif side.closing and side.closing[-1].close(rng.randint(0, 5)):
            side.closing.pop()
        side.compare()
        if rng.random() < 0.3:
            side.compare_listings()
    return bodies


@pytest.mark.parametrize("number", range(4))
def test_whatever_is_posted_both_come_to_the_same(number: int) -> None:
    """Repeat a failure with the seed in its message: ``python -m tests.unit.alerts.test_alert_path_models SEED``."""
    try:
        assert run(SEED + number, 150) > 50
    except AssertionError as error:
        raise AssertionError(f"seed {SEED + number}") from error


if __name__ == "__main__":
    for one in map(int, sys.argv[1:]):
        run(one, 150)
