"""How large a silence may be."""

from __future__ import annotations

from typing import Final

from amfast._ext.codec.pb import DELIMITED_BYTES_MAX

MATCHERS_MAX: Final = 1000
"""How many matchers a silence can have."""
CREATED_BYTES_MAX: Final = DELIMITED_BYTES_MAX - 100
"""The size of the largest silence that may be created, with its length. Peers, and this node when it starts again, can
read it even if its times take more bytes later."""
