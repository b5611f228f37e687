"""A name server on loopback, for the network that tests have to themselves."""

import threading
from socketserver import BaseRequestHandler, UDPServer

_IPV4 = 1


ASKING_IT = ("unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/resolv.conf && exec "$@"')
"""What stands before a command, and before a file that says ``nameserver 127.0.0.1``."""


class NameServer:
    """Is silent like an unreachable server until ``answers`` is set; then every name is this machine's.

    It never answers for names with ``silent``, and refuses those that end in ``refused.invalid``.
    """

    def __init__(self) -> None:
        self.asked: set[str] = set()
        self.answers = False
        names = self

        class Handler(BaseRequestHandler):
            def handle(self) -> None:
                question, sock = self.request
                answer = names.answer(question)
                if names.answers and b"silent" not in question:
                    sock.sendto(answer, self.client_address)

        self._server = UDPServer(("127.0.0.1", 53), Handler)
        self._thread = threading.Thread(target=self._server.serve_forever, kwargs={"poll_interval": 0.02})
        self._thread.start()

    def answer(self, question: bytes) -> bytes:
        """127.0.0.1 for whoever asks for an address of IPv4 (RFC 1035, section 4)."""
        labels, at = [], 12
        while question[at]:
            labels.append(question[at + 1 : at + 1 + question[at]].decode())
            at += 1 + question[at]
        self.asked.add(".".join(labels))
        asked = question[12 : at + 5]
        if labels[-2:] == ["refused", "invalid"]:
            return question[:2] + b"\x81\x85\x00\x01" + bytes(6) + asked
        found = question[at + 2] == _IPV4
        record = b"\xc0\x0c\x00\x01\x00\x01" + bytes(5) + b"\x04\x7f\x00\x00\x01" if found else b""
        return question[:2] + b"\x81\x80\x00\x01" + bytes((0, found)) + bytes(4) + asked + record

    def close(self) -> None:
        self._server.shutdown()
        self._server.server_close()
        self._thread.join()
