"""Decides what is due, and takes in the answer. Nothing here waits or changes anything. Begin with ``rules.py``."""
