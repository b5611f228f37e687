"""Hash tables, arrays and queues that other modules build on.

Begin with ``slots.pxd``, the hash table, and ``numbers.pxd``, which allocates the records that it points to.
"""
