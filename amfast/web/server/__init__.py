"""The HTTP server: sockets, TLS and connections. It knows no route."""
