"""An HTTP server in a thread, whose responses a function gives."""

import json
import ssl
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, HTTPServer

Answer = tuple[int, dict[str, str], bytes]
Say = Callable[[BaseHTTPRequestHandler], Answer]


@contextmanager
def serving(say: Say, context: ssl.SSLContext | None = None) -> Iterator[str]:
    """A server on loopback; gives its host and port."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            status, headers, body = say(self)
            self.send_response(status)
            for name, value in {"Content-Length": str(len(body)), **headers}.items():
                self.send_header(name, value)
            self.end_headers()
            self.wfile.write(body)

        do_POST = do_CONNECT = do_GET  # noqa: N815 - as the library wants it

        def log_message(self, *_args: object) -> None:
            """Log nothing."""

    server = HTTPServer(("127.0.0.1", 0), Handler)
    if context is not None:
        server.socket = context.wrap_socket(server.socket, server_side=True)
    thread = threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.02})
    thread.start()
    try:
        yield f"127.0.0.1:{server.server_port}"
    finally:
        server.shutdown()
        server.server_close()
        thread.join()


def ok(value: object) -> Answer:
    return 200, {}, json.dumps(value).encode()


class Seen(list[dict[str, str]]):
    """Remembers each request, and answers with no alerts."""

    def __call__(self, request: BaseHTTPRequestHandler) -> Answer:
        self.append(
            {name.lower(): value for name, value in request.headers.items()} | {"line": request.requestline}
        )
        return ok([])
