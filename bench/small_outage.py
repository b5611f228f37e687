"""Runs ``amfast-load outage`` with 1,000 alerts, for both kinds of node side by side. Flags are passed on to it."""

from outage import side_by_side

if __name__ == "__main__":
    side_by_side("--alerts=1000", apart_s=5)
