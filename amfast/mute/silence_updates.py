"""Says whether a changed silence keeps its id, and which time the change gets."""

from amfast.model.silence import Silence
from amfast.model.timestamp import NS


def time_after(old: Silence, now_ns: int) -> int:
    """The time of a change. It is later than that of the old state, or peers would never take the change over."""
    if old.updated_at_ns - now_ns >= NS // 1000:
        return old.updated_at_ns + NS // 1000  # A clock was ahead, and clients tell versions by milliseconds.
    return max(now_ns, old.updated_at_ns + 1)


def can_update(old: Silence, new: Silence, now_ns: int) -> bool:
    """Whether the change keeps what the old silence has already muted or let through."""
    if old.matcher_sets != new.matcher_sets:
        return False
    state = old.state(now_ns)
    if state == "active":
        return new.starts_at_ns // NS == old.starts_at_ns // NS and new.ends_at_ns >= now_ns
    return state == "pending" and new.starts_at_ns >= now_ns
