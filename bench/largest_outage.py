"""Runs ``amfast-load outage --search`` for both kinds of node. Flags are passed on to it."""

from outage import measure

if __name__ == "__main__":
    measure("--search", "--trials=6")
