"""The HTTP server: sockets, TLS and connections. It knows no route.

Begin with ``http_server.py``. A connection has a reading half (``request_reader.py``) and a writing half
(``connection.py``), and ``streaming.py`` sends long responses in parts.
"""
