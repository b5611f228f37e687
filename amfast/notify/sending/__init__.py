"""Carries out what the rules have found due. Begin with ``delivery.py``."""
