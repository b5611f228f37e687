"""The HTTP server's protocol.

Begin with ``ConnectionIO`` in ``http_protocol.pyi``. It handles the requests whose heads ``request_heads.pyx`` has
cached, and leaves all others to the full parser.
"""
