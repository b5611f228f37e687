"""Derives a random number generator for each use from one seed."""

import random


def stream(seed: int, use: str) -> random.Random:
    """Return the random number generator for one use.

    It depends on the seed and the name only, never on the hash seed of the process. So one more number in one place
    does not change the numbers in another.
    """
    return random.Random(f"{seed}/{use}")
