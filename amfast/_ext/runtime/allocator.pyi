def keep_freed(block_bytes: int) -> bool:
    """Have malloc reuse freed blocks below this size, instead of having the system clear new pages for each.

    The portions of listings are such blocks. Up to twice this size stays unused, in one arena for all threads. Returns
    False where the C library has no such setting.
    """

def give_back() -> bool:
    """Return all unused pages of the heap to the system, which takes a millisecond for ten megabytes.

    Returns False if there were none, or if the C library cannot do that.
    """

def young_objects() -> int:
    """The number of objects that Python's cycle collector has not examined yet."""
