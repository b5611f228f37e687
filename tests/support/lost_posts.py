"""Has :class:`Nodes` lose posts of alerts. Their web servers have no sockets on which a sender could exceed a limit."""

from amfast.web.message import WebClient, WebRequest, parse_target
from tests.support.nodes import Nodes


def lose_posts(nodes: Nodes, seconds: int, node: int = 0) -> None:
    """Have the server of a node reject a sender's post once a minute."""
    request = WebRequest("POST", parse_target(b"/api/v2/alerts"), [], b"...")
    request.client = WebClient("10.0.0.1")
    for _ in range(0, seconds, 60):
        nodes.loop.at(nodes.loop.now_us, nodes.nodes[node].app._server._context.on_lost, request, 413)
        nodes.pass_s(60)
