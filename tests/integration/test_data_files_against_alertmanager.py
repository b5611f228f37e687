"""A data folder that goes from Alertmanager to amfast and back, with all that older and newer versions wrote."""

import json
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from amfast.programs.virtual.loop import START_NS
from amfast.storage.recovery import record_end
from tests.support.fallbacks import CONFIG as FALLBACK_CONFIG
from tests.support.fallbacks import EXTRA, with_pager_down
from tests.support.nodes import Nodes
from tests.support.official_records import OFFICIAL, delimited, undelimited
from tests.support.reference import PARTNERS, OurAlertmanager, ReferenceAlertmanager, StableAlertmanager

CONFIG = "route: {receiver: d}\nreceivers: [{name: d}]\n"
NOW_S = int(time.time())
FUTURE = b"\x9a\x06\x06future"  # field 99, as a later version might have it
RECEIVER_SETS = b"\x62\x0b\x0a\x09\x12\x04team\x1a\x01x"  # field 12 of a silence


def silence(silence_id: str, **fields: Any) -> Any:
    """An active silence by the official library, with the matcher where old versions have it."""
    mesh = OFFICIAL["MeshSilence"]()
    mesh.expires_at.seconds = NOW_S + 90_000
    body = mesh.silence
    body.id = f"00000000-0000-4000-8000-{silence_id:0>12}"
    body.matchers.add(name="case", pattern=silence_id)
    body.starts_at.seconds, body.starts_at.nanos = NOW_S - 60, 123_456_789
    body.ends_at.seconds = NOW_S + 3600
    body.updated_at.seconds, body.updated_at.nanos = NOW_S - 60, 987_654_321
    for name, value in fields.items():
        setattr(body, name, value)
    return mesh


def old_and_new_silences(beside_the_first: bytes) -> dict[str, bytes]:
    """The encoded silences, each followed by a field that no version of this library knows."""
    plain = silence("1", created_by="me", comment="why")
    commented = silence("2")
    commented.silence.comments.add(author="first", comment="said", timestamp=commented.silence.starts_at)
    commented.silence.comments.add(author="second", comment="said too")
    every_type = silence("3", created_by="ü", comment="\u2028")
    for kind, pattern in ((1, "a|b.*"), (2, "not"), (3, "nor.+")):
        every_type.silence.matchers.add(type=kind, name="job", pattern=pattern)
    newer = silence("4", created_by="me", comment="newer")
    newer.silence.matcher_sets.add().matchers.extend(newer.silence.matchers)
    newer.silence.annotations.add(key="ticket", value="17")
    newer.silence.ParseFromString(newer.silence.SerializeToString() + RECEIVER_SETS + FUTURE)
    several = silence("5", created_by="me", comment="several sets")
    several.silence.matcher_sets.add().matchers.extend(several.silence.matchers)
    several.silence.matcher_sets.add().matchers.add(name="other", pattern="set")
    bad_regex = silence("6", created_by="me", comment="no such expression")
    bad_regex.silence.matchers.add(type=1, name="job", pattern="a(")
    found = {
        mesh.silence.id: mesh.SerializeToString()
        for mesh in (plain, commented, every_type, newer, several, bad_regex)
    }
    found[plain.silence.id] += beside_the_first
    return found


def old_and_new_entries() -> dict[str, bytes]:
    found = {}
    for number, extra in enumerate(
        (b"", b"\x1a\x04hash\x20\x01", b"\x42\x0b\x0a\x02ts\x12\x05\x0a\x0312x", FUTURE)
    ):
        mesh = OFFICIAL["MeshEntry"]()
        mesh.expires_at.seconds = NOW_S + 90_000
        entry = mesh.entry
        entry.group_key = b"{}:{n=%d}" % number
        entry.receiver.group_name, entry.receiver.integration, entry.receiver.idx = "d", "webhook", number
        entry.timestamp.seconds, entry.timestamp.nanos = NOW_S - 60, 5
        entry.firing_alerts.extend([1, 2**64 - 1])
        entry.resolved_alerts.extend([7] * number)
        entry.ParseFromString(entry.SerializeToString() + extra)
        found[entry.group_key.decode()] = mesh.SerializeToString() + FUTURE
    return found


def records(path: Path) -> Iterator[bytes]:
    data, at = path.read_bytes(), 0
    while at < len(data):
        end = record_end(data, at)
        assert end is not None
        yield undelimited(data[at:end])
        at = end


def silences_in(folder: Path) -> dict[str, Any]:
    """By id, what the official library makes of the file; the old copy of the matchers is the only set if need be."""
    found = {}
    for record in records(folder / "data" / "silences"):
        mesh = OFFICIAL["MeshSilence"].FromString(record)
        if not mesh.silence.matcher_sets:
            mesh.silence.matcher_sets.add().matchers.extend(mesh.silence.matchers)
        found[mesh.silence.id] = mesh
    return found


def entries_in(folder: Path) -> dict[bytes, Any]:
    found = (OFFICIAL["MeshEntry"].FromString(record) for record in records(folder / "data" / "nflog"))
    return {mesh.entry.group_key: mesh for mesh in found}


def listed(program: ReferenceAlertmanager) -> dict[str, dict[str, Any]]:
    """The silences that both versions of the API can show."""
    several = "00000000-0000-4000-8000-000000000005"
    shown = {}
    for number in range(1, 7):
        silence_id = f"00000000-0000-4000-8000-{number:0>12}"
        if silence_id != several:
            one = json.loads(program._request(f"/api/v2/silence/{silence_id}"))
            one.pop("annotations", None)  # 0.25 does not know them
            shown[silence_id] = one
    return shown


@contextmanager
def one_life(program: type[ReferenceAlertmanager], folder: Path) -> Iterator[ReferenceAlertmanager]:
    with program(folder, CONFIG) as node:
        yield node
        # Alertmanager answers before it handles SIGTERM, and would end without writing. It reloads only afterwards.
        node.reload(CONFIG)
        assert node.terminate() == 0


@pytest.mark.parametrize(("begins", "partner"), [("amfast", PARTNERS[0]), ("Alertmanager", PARTNERS[-1])])
def test_nothing_is_lost_on_the_way_from_one_program_to_the_other_and_back(
    tmp_path: Path, begins: str, partner: type[ReferenceAlertmanager]
) -> None:
    first, second = (OurAlertmanager, partner) if begins == "amfast" else (partner, OurAlertmanager)
    (tmp_path / "data").mkdir()
    # Newer Alertmanagers keep an unknown field inside a silence, but drop one that stands beside it.
    written = old_and_new_silences(FUTURE if partner is StableAlertmanager else b"")
    (tmp_path / "data" / "silences").write_bytes(b"".join(map(delimited, written.values())))
    (tmp_path / "data" / "nflog").write_bytes(b"".join(map(delimited, old_and_new_entries().values())))
    lists, silences, entries = [], [], []
    for program in (first, second, first, second):
        with one_life(program, tmp_path) as running:
            lists.append(listed(running))
        silences.append(silences_in(tmp_path))
        entries.append(entries_in(tmp_path))
    assert lists[0] == lists[1] == lists[2] == lists[3]
    assert lists[0]["00000000-0000-4000-8000-000000000002"]["createdBy"] == "first"
    assert silences[0] == silences[1] == silences[2] == silences[3]
    assert entries[0] == entries[1] == entries[2] == entries[3]
    assert len(silences[0]) == 6
    newer = silences[3]["00000000-0000-4000-8000-000000000004"].SerializeToString()
    assert FUTURE in newer
    assert RECEIVER_SETS in newer
    assert entries[3] == {
        mesh.entry.group_key: mesh
        for mesh in map(OFFICIAL["MeshEntry"].FromString, old_and_new_entries().values())
    }


@pytest.mark.parametrize("partner", PARTNERS)
def test_alertmanager_keeps_what_a_fallback_has_written_into_the_log(
    tmp_path: Path, partner: type[ReferenceAlertmanager]
) -> None:
    nodes = Nodes(FALLBACK_CONFIG, extra=EXTRA)
    nodes.nodes[0].wall.wrong_ns = (NOW_S - 200) * 10**9 - START_NS
    with with_pager_down(nodes):
        nodes.post({"i": "a"})
        nodes.pass_s(130)
        nodes.restart(0)
        written = nodes.nodes[0].machine.names["nflog"].data

    def entries() -> dict[tuple[str, str], Any]:
        found = list(map(OFFICIAL["MeshEntry"].FromString, records(tmp_path / "data" / "nflog")))
        for mesh in found:  # Go writes a map in any order.
            mesh.entry.receiver_data.sort(key=lambda pair: pair.key)
        return {(mesh.entry.receiver.group_name, mesh.entry.receiver.integration): mesh for mesh in found}

    (tmp_path / "data").mkdir()
    (tmp_path / "data" / "nflog").write_bytes(written)
    before = entries()
    # The second name keeps the inode in use, or a file that is written twice could get it again.
    (tmp_path / "ours").hardlink_to(tmp_path / "data" / "nflog")
    with one_life(partner, tmp_path):
        pass
    assert not (tmp_path / "data" / "nflog").samefile(tmp_path / "ours"), "it has written the file anew"
    assert entries() == before
    assert before.keys() == {
        ("pager", "webhook:failure"),
        ("pager", "webhook:hand-over"),
        ("(outage)", "webhook:outage"),
        ("sms (fallback of pager)", "webhook"),
    }
