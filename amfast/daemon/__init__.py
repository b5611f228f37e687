"""Builds the node from its parts, and starts, reloads and stops it."""
