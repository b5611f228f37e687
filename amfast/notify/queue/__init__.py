"""Decides which attempt to a destination begins next, and when. Begin with ``destination_queue.py``."""
