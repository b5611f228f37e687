"""What the tests of Kubernetes' manifests and of Helm's charts share."""

from __future__ import annotations

import json
import socket
from typing import TYPE_CHECKING, Any

from tests.support.web import parse_answer, request_bytes

if TYPE_CHECKING:
    from .hosts import Host

WITH_HOSTS = 'mount --bind "$0" /etc/hosts && exec "$@"'


def ask(host: Host, path: str) -> tuple[int, Any]:
    with host.entered(), socket.create_connection((host.ip, 9093), 10) as connection:
        connection.sendall(request_bytes("GET", path))
        answer = parse_answer(b"".join(iter(lambda: connection.recv(1 << 16), b"")))
    return answer.status, answer.body


def members(host: Host) -> set[str]:
    try:
        status, body = ask(host, "/api/v2/status")
    except OSError:
        return set()
    return {peer["name"] for peer in json.loads(body)["cluster"]["peers"]} if status == 200 else set()
