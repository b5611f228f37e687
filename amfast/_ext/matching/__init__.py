"""The engine for regular expressions, and the caches of matchers' verdicts.

Begin with ``regex_program.pxd``, which defines the program of an expression. ``regex_program.pyx`` compiles it, and
``regex_search.pyx`` runs it. ``pair_cache.pyx`` remembers the verdict on each label pair.
"""
