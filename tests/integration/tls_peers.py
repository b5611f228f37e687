"""The certificates and the counters of peers under mutual TLS."""

import pytest

from amfast.config.cluster_tls import load_cluster_tls
from tests.support.certificates import Authority, tls_file


@pytest.fixture
def authority(tmp_path):
    return Authority(tmp_path)


@pytest.fixture
def tls(tmp_path, authority):
    """The TLS settings of a node by its name."""

    def make(name, signer=authority, trusted=authority, *, as_client=True, server="", client="", **sign):
        pair = signer.sign(name, **sign)
        path = tls_file(
            tmp_path, name, trusted=trusted.file, pair=pair, as_client=as_client, server=server, client=client
        )
        return load_cluster_tls(path)

    return make


def counts(node):
    """Metrics without labels, by what follows the common prefix."""
    prefix = "alertmanager_tls_transport_"
    return {
        f.name.removeprefix(prefix): dict(f.samples).get(()) for f in node.peer.metrics() if prefix in f.name
    }
