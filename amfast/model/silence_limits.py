"""How large a silence may be."""

from typing import Final

MATCHERS_MAX: Final = 1000
"""How many matchers a silence can have."""
CREATED_BYTES_MAX: Final = (4 << 20) - 96
"""The size of the largest silence that may be created, with its length. Peers, and this node when it starts again, can
read it even if its times take more bytes later."""
