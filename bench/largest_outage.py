"""Runs ``amfast-load outage --search`` for both kinds of node. Flags are passed on to it."""

from about import conditions
from outage import play
from processes import kinds

if __name__ == "__main__":
    # Each trial first waits until the gossip of its silences is over, which takes most of a minute with 300.
    print(play(kinds(), "--search", "--count-duplicates", "--alerts=120000", "--silences=30", "--trials=5"))
    print(conditions())
