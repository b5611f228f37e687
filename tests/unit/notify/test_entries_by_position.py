"""Alertmanager writes and finds the entries of the notification log by receiver and position only."""

import pytest

from amfast._ext.codec.pb import decode_entries, encode_entry
from tests.support.edits import DB1, config, edit, end, fire_for, heard
from tests.support.nodes import Nodes
from tests.support.states import marshalled

HOSTS = "chat pager gateway trial"
WAYS = pytest.mark.parametrize("how", ["reload", "restart", "kill"])
ONCE = ["firing", "resolved"]


def as_alertmanager_writes_it(nodes: Nodes) -> bytes:
    (entry,) = decode_entries(marshalled(nodes.nodes[0].app.nflog))
    return encode_entry(entry._replace(unknown=b"", timestamp_ns=entry.timestamp_ns + 1), entry.expires_at_ns)


def merged(nodes: Nodes, entries: bytes) -> int:
    async def merge() -> int:
        return nodes.nodes[0].app.nflog.merge(entries)

    return nodes._within(0, merge())


def test_an_entry_of_alertmanager_counts_for_who_had_its_position_when_it_was_written():
    with Nodes(config({"team": ["chat"]}), receivers=HOSTS) as nodes:
        fire_for(nodes, 3, DB1)
        of_go = as_alertmanager_writes_it(nodes)
        assert merged(nodes, of_go) == 1
        silence = nodes.silence("instance=db1", for_s=3600)
        edit(nodes, config({"team": ["pager", "chat"]}))
        assert merged(nodes, of_go) == 0
        nodes.expire(silence)
        fire_for(nodes, 3, DB1)
        end(nodes, DB1)
        assert heard(nodes, "chat") == heard(nodes, "pager") == ONCE


@WAYS
def test_an_entry_that_alertmanager_gossips_again_does_not_count_for_a_new_destination(how):
    with Nodes(config({"team": ["chat"]}), receivers=HOSTS) as nodes:
        fire_for(nodes, 3, DB1)
        merged(nodes, of_go := as_alertmanager_writes_it(nodes))
        silence = nodes.silence("instance=db1", for_s=3600)
        edit(nodes, config({"team": ["pager"]}), how)
        merged(nodes, of_go)
        fire_for(nodes, 1, DB1)
        nodes.restart(0)
        merged(nodes, of_go)
        nodes.expire(silence)
        fire_for(nodes, 3, DB1)
        assert heard(nodes, "pager") == ["firing"]


def test_an_entry_that_a_start_has_found_without_a_stamp_keeps_its_audience_through_the_next():
    with Nodes(config({"team": ["chat"]}), receivers=HOSTS) as nodes:
        fire_for(nodes, 3, DB1)
        merged(nodes, as_alertmanager_writes_it(nodes))
        nodes.restart(0)
        fire_for(nodes, 3, DB1)
        edit(nodes, config({"team": ["pager", "chat"]}), "restart")
        fire_for(nodes, 5, DB1)
        end(nodes, DB1)
        assert heard(nodes, "chat") == heard(nodes, "pager") == ONCE


def test_alertmanager_finds_the_entries_at_the_positions_of_the_edited_file():
    with Nodes(config({"team": ["chat"]}), receivers=HOSTS) as nodes:
        fire_for(nodes, 3, DB1)
        edit(nodes, config({"ops": ["pager", "chat"]}, to="ops"))
        fire_for(nodes, 2, DB1)
        entries = sorted(
            decode_entries(marshalled(nodes.nodes[0].app.nflog)), key=lambda entry: entry.timestamp_ns
        )
        assert [entry[1:4] for entry in entries] == [("ops", "webhook", 1), ("ops", "webhook", 0)]
