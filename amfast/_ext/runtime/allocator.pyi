def keep_freed(block_bytes: int) -> bool:
    """Use blocks below so many bytes again at once, instead of having the system clear new pages for each.

    The portions of listings are such blocks. Up to twice as much stays unused, by all threads together. False where the
    C library has no such setting.
    """

def give_back() -> bool:
    """Give the system all pages on which nothing is left, wherever they lie. Takes a millisecond for ten megabytes.

    False where there were none, or the C library cannot.
    """

def young_objects() -> int:
    """How many objects Python has not yet looked at in its search for cycles."""
