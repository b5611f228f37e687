"""Runs ``amfast-load outage --search`` for both kinds of node. Flags are passed on to it."""

from about import conditions
from outage import play
from processes import kinds

if __name__ == "__main__":
    print(play(kinds(), "--search", "--count-copies", "--alerts=120000", "--trials=4"))
    print(conditions())
