"""The member table of the core: C structs by interned id, found by name, with the suspicion timers."""

from typing import final

@final
class MemberTable:
    """The table of members. Only compiled modules use this class, through members.pxd."""

    count: int
    """The number of entries, in any state."""
    def __init__(self, seed: int) -> None: ...
