"""Control over the C library's allocator and Python's cycle collector.

Begin with ``allocator.pyi``.
"""
