"""The HTTP client that all receivers of a node share: connections, proxies, TLS, credentials.

Begin with ``http.py``, which adds credentials (``credentials.py``, ``tokens.py``), follows redirects and limits the
time of a call. ``exchange.py`` sends each single request, on a connection from ``connection_pool.py`` or on a new one
from ``http_route.py``. ``connection.py`` writes the bytes, and ``answer_parser.py`` reads the answer. A URL may be a
secret, so ``errors.py`` describes failures without it, and ``redaction.py`` masks the secrets that a server repeats.
"""
