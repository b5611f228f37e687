"""The engine for regular expressions, and the index of matchers."""
