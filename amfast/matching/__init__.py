"""Matchers, their grammar, and regular expressions."""
