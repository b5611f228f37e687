"""The fixtures that the tests of the cluster share."""

from tests.integration.go_peers import world
from tests.integration.peers import on_loop
from tests.integration.tls_peers import authority, tls

__all__ = ["authority", "on_loop", "tls", "world"]
