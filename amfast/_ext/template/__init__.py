"""Text functions that templates spend their time in.

Begin with ``render_budget.pyi``, which counts the cost of a rendering. The other modules escape, join and sort.
"""
