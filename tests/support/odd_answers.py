"""Unusual ways in which a server may say that it has taken a request, each with the body ``ok`` unless it has none."""

import gzip
import zlib

_OK = b"HTTP/1.1 200 OK\r\n"
_BODY = b"Content-Length: 2\r\n\r\nok"
_CHUNKED = b"Transfer-Encoding: chunked\r\n"
_CHUNKS = b"\r\n2\r\nok\r\n0\r\n\r\n"


def _compressed(coding: bytes, body: bytes) -> bytes:
    return _OK + b"Content-Encoding: %b\r\nContent-Length: %d\r\n\r\n%b" % (coding, len(body), body)


TAKEN_BY_GO = {
    "a folded header": _OK + b"X-A: one\r\n two\r\n\tthree\r\n" + _BODY,
    "a folded length": _OK + b"Content-Length:\r\n 2\r\n\r\nok",
    "chunks and a length": _OK + _CHUNKED + b"Content-Length: 99\r\n" + _CHUNKS,
    "a length and chunks": _OK + b"Content-Length: 1\r\n" + _CHUNKED + _CHUNKS,
    "the length twice": _OK + b"Content-Length: 2\r\n" + _BODY,
    "bare line feeds": b"HTTP/1.1 200 OK\nContent-Length: 2\n\nok",
    "mixed line ends": b"HTTP/1.1 200 OK\nContent-Length: 2\r\n\nok",
    "a blank before a colon": _OK + b"X-A : b\r\n" + _BODY,
    "no blank after a colon": _OK + b"content-LENGTH:2\t \r\n\r\nok",
    "an empty value": _OK + b"X-A:\r\n" + _BODY,
    "bytes beyond ASCII": b"HTTP/1.1 200 \xe5\xa5\xbd\r\nX-A: \xff\x85\r\n" + _BODY,
    "no reason": b"HTTP/1.1 200 \r\n" + _BODY,
    "no blank after the status": b"HTTP/1.1 200\r\n" + _BODY,
    "two blanks before the status": b"HTTP/1.1  200 OK\r\n" + _BODY,
    "an unknown status": b"HTTP/1.1 299 X\r\n" + _BODY,
    "a later minor version": b"HTTP/1.2 200 OK\r\n" + _BODY,
    "the first version": b"HTTP/1.0 200 OK\r\n\r\nok",
    "zeros before the length": _OK + b"Content-Length: 002\r\n\r\nok",
    "more than the length": _OK + _BODY + b"\r\n",
    "interim answers": b"HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 103 X\r\nLink: </x>\r\n\r\n" + _OK + _BODY,
    "an offer to upgrade": _OK + b"Upgrade: h2,h2c\r\nConnection: Upgrade\r\n" + _BODY,
    "extensions and trailers": _OK + _CHUNKED + b'\r\n1 ; a="b"\r\no\r\n01;c\r\nk\r\n000\r\nX-A: b\r\n\r\n',
    "chunks with bare line feeds": _OK + b"Transfer-Encoding: Chunked\n\n2\nok\n0\n\n",
    "a broken chunk": _OK + _CHUNKED + b"\r\n2\r\nok\r\nnonsense\r\n",
    "no content but a length": b"HTTP/1.1 204 No Content\r\nContent-Length: 2\r\n\r\n",
    "no content but chunks": b"HTTP/1.1 204 No Content\r\n" + _CHUNKED + b"\r\n",
    "gzip": _compressed(b"gzip", gzip.compress(b"ok")),
    "deflate": _compressed(b"deflate", zlib.compress(b"ok")),
}
REFUSED_BY_GO = {
    "a list of equal lengths": _OK + b"Content-Length: 2, 2\r\n\r\nok",
    "an empty line first": b"\r\n" + _OK + _BODY,
    "a blank before the first header": _OK + b" X-A: b\r\n" + _BODY,
    "a line without a colon": _OK + b"hello\r\n" + _BODY,
    "a control character": _OK + b"X-A: \x01\r\n" + _BODY,
    "tabs in the status line": b"HTTP/1.1\t200\tOK\r\n" + _BODY,
    "the coding identity": _OK + b"Transfer-Encoding: identity\r\n" + _BODY,
    "empty members of a list": _OK + b"Transfer-Encoding: , chunked,\r\n" + _CHUNKS,
}
ALL = TAKEN_BY_GO | REFUSED_BY_GO
