"""What the fuzzer starts from: real messages, and the cases that once were wrong."""

import json
import random
from collections.abc import Iterator
from pathlib import Path

from amfast._ext.alerts.alert_parser import AlertParser
from amfast._ext.alerts.alert_rows import dump
from amfast._ext.alerts.table import Table
from amfast._ext.codec import pb
from amfast._ext.sharing import saved
from amfast._ext.sharing.records import pack
from tests.fuzz.targets import KNOWN, NOW_NS, sharing_table
from tests.support.posts import Poster, spoilt

FOUND = Path(__file__).parent / "found"
VECTORS = Path(__file__).parents[1] / "vectors" / "gossip.json"


def seeds(target: str) -> Iterator[bytes]:
    """Inputs of one target, without duplicates."""
    yield from dict.fromkeys((*_known(target), *found(target)))


def found(target: str) -> list[bytes]:
    """Inputs that a fuzzer found something with; kept for ever."""
    return [path.read_bytes() for path in sorted(FOUND.glob(f"{target}-*"))]


def _known(target: str) -> Iterator[bytes]:
    if target == "records":
        silence = pb.SilenceFields("id", (((1, "a", "b|c"),),), 1, 2, 3, "me", "why", {"k": "v"}, b"", 9)
        entry = pb.EntryFields(b"{}:{}", "r", "webhook", 1, 10**18, (1, 2**63), (3,), b"", b"", 2 * 10**18)
        yield pb.encode_silence(silence, 5) * 2
        yield pb.encode_entry(entry, 5)
        yield pb.encode_full_state([("sil", b"abc"), ("nfl", b"")])
        return
    if target in ("damaged", "saved"):
        yield from _files(target)
        return
    if target == "http":
        head = b"POST /a HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\nAccept: */*\r\n\r\n"
        chunked = b"POST /a HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nab\r\n0\r\n\r\n"
        for size in (b"\x01", b"\x07", b"\xff"):
            yield (
                size + (head + b"abcde") * 3 + chunked + head.replace(b"5", b"0") + b"GET / HTTP/1.1\r\n\r\n"
            )
        return
    if target == "expressions":
        yield from _expressions()
        return
    if target in ("alerts", "shared"):
        yield from _bodies() if target == "alerts" else _shared()
        return
    for vector in json.loads(VECTORS.read_text()):
        transport = {"packet": "udp", "stream": "tcp"}.get(target, "fragment")
        if vector["transport"] == transport and vector.get("hex"):
            data = bytes.fromhex(vector["hex"])
            yield b"\xff" + data if target == "stream" else data


def _bodies() -> Iterator[bytes]:
    """The known bodies, also in parts and with another end, and random bodies."""
    first, second = KNOWN[1:-1].split(b",{", 1)
    yield KNOWN
    yield b"[" + first + b",{" + second.replace(b"09:00:00", b"10:00:00") + b"]"
    yield b"[{" + second + b"," + first + b"]"
    yield b"[" + first + b"," + first + b",{" + second.replace(b'"a"', b'"b"') + b"]"
    yield KNOWN.replace(b"Z", b".25Z")
    yield KNOWN.replace(b"labels", b"LABEL\xc5\xbf")
    yield b'[{"labels":{}}]'
    rng = random.Random(1)
    poster = Poster(rng)
    for _ in range(200):
        body = poster.body(NOW_NS)
        yield body
        yield spoilt(rng, body)


def _shared() -> Iterator[bytes]:
    """Records of known, new and resolved alerts, with their texts and without, and keys; whole and spoilt."""
    table, reports, copies = sharing_table()
    more = KNOWN.replace(b'"a"', b'"b"')[:-1] + b',{"labels":{"over":"yes"},"endsAt":"2001-01-01T00:00:00Z"}]'
    AlertParser(table, classic_names=False, is_uri=bool).post(more, NOW_NS, 0, 10**9)
    records = reports.scan(0, 100, 0, NOW_NS)[1]
    keys = sharing_table()[2].merge(records, 0, 0, NOW_NS)
    resolutions = saved.dump(reports, 0, 100, 0, NOW_NS)[1]
    for body in (records, keys, copies.texts(keys, 10_000, 10_000, 0, NOW_NS)[1], resolutions):
        whole = pack([1, 2], body)
        yield whole
        for place in range(len(whole)):
            yield whole[:place] + bytes([whole[place] ^ 0x41]) + whole[place + 1 :]


def _expressions() -> Iterator[bytes]:
    texts = (
        "node1.*", ".*-api", "(a|b)-[0-9]+", "(?i)Rack-?7", ".*(eu|us).*", "a.b", "x{2,3}", "^[.]$", "\\\\d+", "", "é?",
        "[a-z]+", "((a))", "a|b|", ".+.", "a)|(b", "(?s).*", "\\bx", "[^a]x",
        "abcdefghijklmnopqrstuvwxyzabcdefghijklmnop.*", r"\pL+", r"(?i)[^\PL\d]?", "(?:a|b{2}){1,3}$",
        r"(?m)^\Ba|[[:^alpha:]-]", r"\Q.*\E|\x{e9}", "(?P<n>[^]a])+",
        r"(?i).*(node1|node17|no+de|.*x|.*7|\beu|\ba|){1,2}", ".*o.e.*", ".*.-..*i",
    )  # fmt: skip
    for value in ("node17", "eu-api", "a-77", "RACK7", "a.b", "xx", "é", "", "a\nb", "\u212a\u017f"):
        yield "\n".join((*texts, "", value)).encode()


def _files(target: str) -> Iterator[bytes]:
    """Files of the data folder, whole and spoilt at every place."""
    if target == "damaged":
        entries = [
            pb.EntryFields(b"{}:{%d}" % n, "r", "webhook", 1, 10**18, (1, 2**63), (3,), b"", b"", 2 * 10**18)
            for n in range(5)
        ]
        whole = b"".join(pb.encode_entry(entry, entry.expires_at_ns) for entry in entries)
        yield whole
        for place in range(0, len(whole), 7):
            yield whole[:place] + b"\x0a" + whole[place + 1 :]
            yield whole[:place] + whole[place + 3 :]
    else:
        table = Table(3)
        AlertParser(table, classic_names=False, is_uri=bool).post(KNOWN, NOW_NS, 0, 300 * 10**9)
        _, whole = dump(table, NOW_NS, 0, 100)
        yield whole
        for place in range(len(whole)):
            yield whole[:place] + bytes([whole[place] ^ 0x81]) + whole[place + 1 :]
