"""The file ``nflog`` of whole nodes, in the format that they share with Alertmanager."""

from amfast._ext.alerts.fingerprint import alert_hash
from amfast._ext.codec.pb import EntryFields, decode_entries, encode_entry
from amfast.notify.log.facts import kind_of
from tests.support.nodes import Nodes
from tests.support.official_records import OFFICIAL

FROM_GO = bytes.fromhex(
    "ba010aa9010a057b7d3a7b7d120d0a047465616d1205736c61636b2a0c08b2d796d90610a8fdb4da02320201023a0103420b0a05"
    "656d70747912020a0042160a0775706461746573120b10fdffffffffffffffff0142120a057368617265120919000000000000e0"
    "3f421f0a08746872656164547312130a11313530333433353935362e30303032343742180a096368616e6e656c4964120b0a0943"
    "314839524553474c42080a0012040a02c3bc120c08b293f7b81210a8fdb4da02"
)
"""An entry that a program wrote with the types of Alertmanager 0.34."""
FROM_GO_TEXTS = {"threadTs": "1503435956.000247", "channelId": "C1H9RESGL", "": "ü", "empty": ""}


def official(data: bytes) -> dict[str, tuple[str, int, float]]:
    """What the official library finds, with the zeros of what is not there."""
    found = OFFICIAL["Entry"].FromString(data).receiver_data
    return {one.key: (one.value.str_val, one.value.int_val, one.value.double_val) for one in found}


def hashes_of(letters: str) -> tuple[int, ...]:
    return tuple(sorted(alert_hash({"i": letter}) for letter in letters))


def go_entry(nodes: Nodes, firing: str = "", resolved: str = "", ago_s: int = 0, **fields: object) -> bytes:
    """The entry that Alertmanager writes for the webhook of ``pager``."""
    at_ns = nodes.nodes[0].now_ns() - ago_s * 10**9
    alerts = hashes_of(firing), hashes_of(resolved)
    entry = EntryFields(b"{}:{}", "pager", "webhook", 0, at_ns, *alerts, b"", b"", at_ns + 7200 * 10**9)
    return encode_entry(entry._replace(**fields), entry.expires_at_ns)


def stop(nodes: Nodes, index: int = 0) -> None:
    """Stop a node in an orderly way."""
    nodes.loop.at(nodes.loop.now_us, nodes.nodes[index].stop, lambda: None)
    while nodes.nodes[index].running:
        nodes.pass_s(0.5)


def start_with_nflog(nodes: Nodes, data: bytes, index: int = 0) -> None:
    """Start a stopped node, after another program has rewritten its ``nflog``."""
    nodes.nodes[index].machine.create("nflog").change(data)
    nodes.start(index)


def gossip(nodes: Nodes, data: bytes) -> None:
    """Have the stopped second node join for a moment, and pass on entries that Alertmanager has written."""
    start_with_nflog(nodes, data, 1)
    stop(nodes, 1)


def read_nflog(nodes: Nodes) -> dict[str, EntryFields]:
    """The notifications' entries in the first node's file, by receiver. A stop and the maintenance write that file."""
    entries = decode_entries(nodes.nodes[0].machine.names["nflog"].data)
    return {entry.receiver: entry for entry in entries if not kind_of(entry)}
