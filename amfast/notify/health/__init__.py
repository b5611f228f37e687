"""Keeps how attempts have ended, and which integrations are failing. Begin with ``failing.py``."""
