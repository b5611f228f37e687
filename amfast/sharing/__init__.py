"""Shares alerts between the amfast members of a cluster (docs/development/gossip.md, Shared alerts)."""
