"""The search for groups that an edit has left behind takes little memory."""

import tracemalloc

from amfast._ext.codec.pb import EntryFields, encode_entry
from tests.support.nodes import Nodes


def test_a_peers_entries_with_many_alerts_are_examined_one_at_a_time() -> None:
    config = "route: {receiver: a}\nreceivers: [{name: a, webhook_configs: [{url: 'http://a/'}]}]"
    with Nodes(config) as nodes:
        nflog, now_ns = nodes.nodes[0].app.nflog, nodes.nodes[0].now_ns()
        for first in range(0, 200_000, 5000):
            hashes = tuple(range(first, first + 5000))
            entry = EntryFields(b'{}:{a="%d"}' % first, "a", "webhook", 0, now_ns, hashes, (), b"", b"", 0)
            nodes.loop.at(nodes.loop.now_us, nflog.merge, encode_entry(entry, 2 * now_ns))
        nodes.pass_s(0.01)
        tracemalloc.start()
        try:
            nodes.pass_s(40)
            assert tracemalloc.get_traced_memory()[1] < 6 << 20
        finally:
            tracemalloc.stop()
