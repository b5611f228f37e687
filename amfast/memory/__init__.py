"""Keeps the node within its limit of memory."""
