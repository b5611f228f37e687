"""One function per reader: it takes any bytes, and raises only when a promise is broken."""

import contextlib
import json

import re2

from amfast._ext.alerts.alert_parser import AlertParser, BodyEmpty, BodyError, BodyInvalid
from amfast._ext.alerts.alert_rows import dump, restore
from amfast._ext.alerts.grouping import GroupRows, Places
from amfast._ext.alerts.snapshot import Snapshot, SnapshotAlerts
from amfast._ext.alerts.table import Table, Watcher
from amfast._ext.codec import pb
from amfast._ext.codec.silence_records import scan_with_needs
from amfast._ext.gossip.lzw import compress, decompress, decompress_at_once
from amfast._ext.gossip.swim import LEFT, Core, RemoteError, StreamMessage, StreamReader
from amfast._ext.listing.listing import Listing
from amfast._ext.matching.regex_search import Regex
from amfast._ext.sharing import saved as resolutions
from amfast._ext.sharing.copies import RECORDS_MAX, Copies
from amfast._ext.sharing.records import MessageError, unpack
from amfast._ext.sharing.reports import Reports
from amfast.matching.budget import Budget
from amfast.matching.pattern_set import PatternSet
from amfast.matching.regex import Pattern, PatternError, literals_of
from amfast.model.alert import make_alert
from amfast.sharing.conflicts import judge
from amfast.storage.recovery import salvage
from amfast.web.message import Response, WebRequest
from amfast.web.server.connection import ServerConnection
from amfast.web.server.context import ServerContext
from tests.support.web import LOG, FakeClock, FakeTransport, feed

PACKET_BYTES_MAX = 65_536
DATAGRAM_BYTES_MAX = 1_500
IP = bytes([127, 0, 0, 1])
PORT = 9094


def new_core() -> Core:
    return Core(name="me", ip=IP, port=PORT, seed=1)


def _whole(core: Core) -> None:
    """Whatever came in: the node is there, and what it says fits the network and can be read back."""
    core.run(1_000_000)
    core.next_deadline_us()
    assert any(member.name == "me" and member.state != LEFT for member in core.members())
    core.events()
    core.dials()
    for packet, ip, port in core.packets():
        assert 0 < len(packet) <= DATAGRAM_BYTES_MAX
        assert len(ip) in (4, 16)
        assert 0 < port < PACKET_BYTES_MAX


def packet(data: bytes) -> None:
    """A datagram, to a node that has just started."""
    core = new_core()
    core.start(0)
    core.receive(500, data, IP, 1234)
    _whole(core)
    dropped = core.counters()["packets_dropped"]
    core.receive(1_000_100, b"\x00\x80", IP, 1234)
    assert core.packets(), "a ping is answered afterwards"
    assert core.counters()["packets_dropped"] == dropped


def stream(data: bytes) -> None:
    """A stream in pieces; the first byte says how long they are."""
    if not data:
        return
    size, rest = max(data[0], 1), data[1:]
    reader = StreamReader(b"")
    message: StreamMessage | None = None
    core = new_core()
    core.start(0)
    try:
        for start in range(0, len(rest), size):
            message = reader.feed(rest[start : start + size])
            if message is not None:
                break
        if message is not None and message.kind == "push_pull":
            core.merge(500, message)
    except RemoteError:
        pass
    _whole(core)


def lzw(data: bytes) -> None:
    """Decompression of anything within its bound, and back again of what was compressed."""
    at_once = decompress_at_once(data, PACKET_BYTES_MAX)
    with contextlib.suppress(RemoteError):
        assert decompress(data, PACKET_BYTES_MAX) == at_once
    assert decompress(compress(data), len(data)) == decompress_at_once(compress(data), len(data)) == data


def records(data: bytes) -> None:
    """Files and user states: refused, or read into what is written and read the same again."""
    for decode, encode in ((pb.decode_silences, pb.encode_silence), (pb.decode_entries, pb.encode_entry)):
        try:
            found = decode(data)
        except ValueError:
            continue
        again = b"".join(encode(one, one.expires_at_ns) for one in found)  # type: ignore[arg-type]
        assert decode(again) == found
    _scanned(data)
    for decode_parts in (pb.decode_part, pb.decode_full_state):
        try:
            decode_parts(data)
        except ValueError:
            continue


def _scanned(data: bytes) -> None:
    """A scan refuses what decoding refuses, and what it keeps means the same."""
    try:
        found = pb.decode_silences(data)
    except ValueError:
        found = None
    try:
        scanned, owners, needs = scan_with_needs(data, _alternatives)
    except ValueError:
        assert found is None
        return
    assert [pb.decode_silences(one.data) for one in scanned] == [[one] for one in found or ()]
    again = [(one.id, some) for one in scanned for some in one.needs(_alternatives)]
    assert again == list(zip(owners, needs, strict=True))


def _alternatives(pattern: str) -> list[str]:
    return pattern.split("|")


def damaged(data: bytes) -> None:
    """A damaged file: whatever is kept is a record, and nothing counts twice."""
    kept: list[bytes] = []

    def take(record: bytes) -> None:
        pb.decode_entries(record)
        kept.append(record)

    def is_certain(record: bytes) -> bool:
        try:
            (entry,) = pb.decode_entries(record)
        except ValueError:
            return False
        return entry.timestamp_ns > 0

    found = salvage(data, take, is_certain)
    assert found.records == len(kept)
    assert sum(map(len, kept)) + found.lost_bytes == len(data)
    assert (found.first_at < 0) == (found.lost_bytes == 0)


def saved(data: bytes) -> None:
    """Rows of a file of alerts, beside those that are there; they come and go as any."""
    table = Table(7)
    AlertParser(table, classic_names=False, is_uri=bool).post(KNOWN, NOW_NS, 0, 300 * SECOND_NS)
    before = len(table)
    with contextlib.suppress(ValueError):
        restore(table, data, NOW_NS - SECOND_NS, NOW_NS, 300 * SECOND_NS)
    assert len(table) >= before
    fields = [stored.fields() for stored in table]
    _, again = dump(table, NOW_NS - SECOND_NS, 0, 1 << 20)
    other = Table(8)
    restore(other, again, NOW_NS - SECOND_NS, NOW_NS, 0)
    held = [one for one in fields if one[3][0] > NOW_NS - SECOND_NS]
    assert len(other) == len(held)
    for one in (table, other):
        one.collect(NOW_NS * 5, 0, 1 << 20)
        one.sweep(0, 1 << 20)


def http(data: bytes) -> None:
    """Requests in pieces: a connection that knows their heads from an earlier one reads the same requests.

    The first byte says how long the pieces are.
    """
    if not data:
        return
    size, rest = max(data[0], 1), data[1:]
    received: list[tuple[str, bytes]] = []

    def answer(request: WebRequest) -> Response:
        received.append((request.method, bytes(request.body)))
        return Response(200)

    shared = ServerContext(answer, FakeClock(), LOG)
    outcomes = []
    for _ in range(2):
        received.clear()
        connection, transport = ServerConnection(shared), FakeTransport()
        connection.connection_made(transport)  # type: ignore[arg-type]
        for start in range(0, len(rest), size):
            feed(connection, rest[start : start + size])
        connection.connection_lost(None)
        outcomes.append((list(received), transport.written))
    assert outcomes[0] == outcomes[1]
    assert (shared.bodies_bytes, shared.pads_lent) == (0, 0)


def _re2_says(text: str, value: str) -> bool | None:
    """Whether an expression matches; None where the version of Unicode counts, or RE2 finds the program too large."""
    if not (text.isascii() and value.isascii()) or "\\p" in text.lower():
        return None
    try:
        return re2.search(f"^(?:{text})$".encode(), value.encode()) is not None
    except re2.error:
        return None


def expressions(data: bytes) -> None:
    """Regular expressions, one a line, then an empty line and a value: what they match alone and together."""
    lines, _, value = data.decode("utf-8", "replace").partition("\n\n")
    together, patterns, matching = PatternSet(), [], set()
    for text in dict.fromkeys(lines.split("\n")):
        try:
            pattern = Pattern(text)
        except PatternError:
            continue
        patterns.append(pattern)
        together.add(pattern)
        is_match = Regex(f"^(?:{text})$".encode()).matches(value, 1 << 40)
        assert pattern.matches(value) is is_match
        assert _re2_says(text, value) in (None, is_match)
        assert (literals := literals_of(text)) is None or (value in literals) is is_match
        if is_match:
            matching.add(pattern)
    assert matching <= set(together.candidates(value, Budget()))
    for pattern in patterns[::2]:
        together.remove(pattern)
        matching.discard(pattern)
    assert matching <= set(together.candidates(value, Budget())) <= set(patterns[1::2])


SECOND_NS = 1_000_000_000
NOW_NS = 1_800_000_000 * SECOND_NS
KNOWN = (
    b'[{"labels":{"a":"1","job":"x"},"annotations":{"s":"<y>"},"startsAt":"2027-01-01T00:00:00Z","generatorURL":"http://h/"}'
    b',{"labels":{"a":"2"},"endsAt":"2027-01-15T09:00:00Z"},{"endsAt":"2027-01-15T09:00:00.5+01:00","labels":{"a":"3"}}]'
)


class Unmuted:
    """Nothing is silenced or inhibited."""

    refresh_silences = refresh_rules = lambda _self: 1
    silences_everywhere = rules_everywhere = False

    def matching(self, _labels: dict[str, str], _fingerprint: int) -> tuple[str, ...]:
        return ()

    active = inhibiting = is_target = lambda *_what: ()

    def status_json(self, *_what: object) -> bytes:
        return b"{}"

    def receivers_json(self, _names: object) -> bytes:
        return b"[]"


def alerts(data: bytes) -> None:
    """A body, to a table that knows some alerts already; twice, the second time when what it knew has ended."""
    table = Table(7)
    places = Places(table)
    places.begin(["a"], ["a"], lambda _name, value: (0, 1, 2, None)[sum(map(ord, value)) % 4])
    group = GroupRows(places, "r", lambda _members: b'"labels":{}}')
    intake = AlertParser(table, classic_names=False, is_uri=lambda url: "x" not in url)

    def post(body: bytes, now_ns: int) -> None:
        intake.post(body, now_ns, 0, 300 * SECOND_NS)
        for stored in places.take_unplaced():
            places.put(stored, (group,), b"[]", ("r",))

    post(KNOWN.replace(b"<y>", b"earlier"), NOW_NS)  # The parser then expects this annotation to change.
    post(KNOWN, NOW_NS)
    for now_ns in (NOW_NS, NOW_NS + 1, NOW_NS + 7200 * SECOND_NS):
        with contextlib.suppress(BodyEmpty, BodyError, BodyInvalid):
            post(data, now_ns)
        _listed(places, group, now_ns)
        table.collect(now_ns, 0, 1 << 20)
        table.sweep(0, 1 << 20)
        assert len(table) == len(list(table)) == table.stored
        post(KNOWN, now_ns)
        assert {stored.labels["a"] for stored in table if stored.labels.get("a") in ("1", "2", "3")} == {
            "1",
            "2",
            "3",
        }
        _flushed(group, table, now_ns)
        post(KNOWN, now_ns)
    assert group.close()
    places.close()
    _refused(data)
    _in_parts(data)


def _flushed(group: GroupRows, table: Table, now_ns: int) -> None:
    """Check that a flush's alerts are JSON, and stay as they were when the alerts have gone."""
    while not group.sort(3):
        pass
    snapshot = Snapshot(group, now_ns, make_alert)
    while not snapshot.read(2, with_texts=True):
        pass
    flushed = snapshot.alerts()
    pieces = _written(flushed)
    snapshot.forget_resolved()
    table.collect(now_ns * 2, 0, 1 << 20)
    table.sweep(0, 1 << 20)
    assert _written(flushed) == pieces
    assert [_written(some) for some in (flushed.still_firing(), flushed.only_resolved(), flushed.first(1))]
    assert len(flushed.firing) + len(flushed.resolved) == len(flushed.hashes) == len(list(flushed))


def _written(flushed: SnapshotAlerts) -> list[object]:
    written = flushed.json()
    while not written.advance(100):
        pass
    alerts = json.loads(b"[" + written.take() + b"]")
    assert len(alerts) == len(flushed)
    return [alerts, json.loads(written.common_labels), json.loads(written.common_annotations)]


def _in_parts(data: bytes) -> None:
    """A body that is cut behind every alert is refused if the whole is, and else has as many alerts."""
    intake = AlertParser(Table(7), classic_names=False, is_uri=bool)
    in_parts = whole = None
    with contextlib.suppress(BodyEmpty, BodyError, BodyInvalid):
        count, start = intake.check_part(data, 0, 0)
        while start:
            more, start = intake.check_part(data, start, 0)
            count += more
        in_parts = count
    with contextlib.suppress(BodyEmpty, BodyError, BodyInvalid):
        posted = intake.post(data, NOW_NS, 0, SECOND_NS)
        whole = posted.firing + posted.resolved
    assert in_parts == whole


def _refused(data: bytes) -> None:
    """A body to a table that has room for none of it, and whose rows are about to go."""
    table = Table(7)
    intake = AlertParser(table, classic_names=False, is_uri=bool)
    intake.post(KNOWN, NOW_NS, 0, 300 * SECOND_NS)
    table.collect(NOW_NS * 2, 0, 1 << 20)
    table.ask_above_bytes = -1
    table.make_room = lambda _new, _size, _ends_ns: False
    table.may_grow = lambda _stored, _added: False
    with contextlib.suppress(BodyEmpty, BodyError, BodyInvalid):
        intake.post(data, NOW_NS, 0, 300 * SECOND_NS)
    table.sweep(0, 1 << 20)
    assert len(table) == len(table.pool) == 0


def _listed(places: Places, group: GroupRows, now_ns: int) -> None:
    for name in ("alerts", "in_groups"):
        listing = Listing(
            places,
            Unmuted(),
            [],
            active=True,
            silenced=True,
            inhibited=True,
            takes_receivers=None,
            now_ns=now_ns,
        )
        listing.set_groups([group])
        text = b""
        while not listing.is_done:
            text += getattr(listing, name)()
        assert isinstance(json.loads(text), list)


def sharing_table() -> tuple[Table, Reports, Copies]:
    """A table with the known alerts, and what shares them."""
    table = Table(7)
    table.watcher = reports = Reports(table)
    intake = AlertParser(table, classic_names=False, is_uri=bool)
    intake.post(KNOWN, NOW_NS, 0, 300 * SECOND_NS)
    copies = Copies(reports, judge, lambda body: len(intake.post(body, NOW_NS, 0, 0).complaints or ()))
    return table, reports, copies


def shared(data: bytes) -> None:
    """A message about shared alerts, as a request and as an answer. What the node says afterwards can be read."""
    own, other = sharing_table(), sharing_table()
    try:
        _share(data, *own, other[2])
    finally:  # A table and its watcher refer to each other, and the cycle collector cannot part them.
        own[0].watcher = other[0].watcher = Watcher()


def _share(data: bytes, table: Table, reports: Reports, copies: Copies, other: Copies) -> None:
    try:
        body = unpack(data)[1]
    except MessageError:
        return
    with contextlib.suppress(MessageError):
        resolutions.restore(reports, body, 0, NOW_NS)
    with contextlib.suppress(MessageError):
        copies.texts(body, 1000, 1000, 0, NOW_NS)
    with contextlib.suppress(MessageError):
        copies.later_than(body, 0, NOW_NS)
    with contextlib.suppress(MessageError):
        copies.compare(body, 0, NOW_NS)
    for asked_us in (0, 1000):
        with contextlib.suppress(MessageError):
            copies.merge(body, asked_us, 1000, NOW_NS)
    for later_s in (1, 10**6):
        times = later_s * 10**6, NOW_NS + later_s * SECOND_NS
        reports.sweep(0, 1 << 20, *times)
        keys = other.merge(reports.scan(0, RECORDS_MAX, *times)[1], times[0], *times)
        other.merge(copies.texts(keys, 1 << 20, 1 << 20, *times)[1], times[0], *times)
        table.collect(times[1], 0, 1 << 20)
        table.sweep(0, 1 << 20)
        resolutions.restore(reports, resolutions.dump(reports, 0, RECORDS_MAX, *times)[1], *times)
    assert other.invalid == 0


TARGETS = {
    "packet": packet,
    "stream": stream,
    "lzw": lzw,
    "records": records,
    "damaged": damaged,
    "saved": saved,
    "http": http,
    "alerts": alerts,
    "expressions": expressions,
    "shared": shared,
}
