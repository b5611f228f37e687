"""The HTTP server's protocol."""
