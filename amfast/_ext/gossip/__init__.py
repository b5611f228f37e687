"""Memberlist's protocol: its messages, the table of members, probes and acks, and UDP in bulk."""
