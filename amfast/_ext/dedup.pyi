from collections.abc import Collection

from amfast._ext.codec.pb import EntryFields

def reason_to_notify(
    entry: EntryFields | None,
    firing: Collection[int],
    resolved: Collection[int],
    left_out: frozenset[int] = ...,
    *,
    send_resolved: bool,
    repeat_interval_ns: int,
    age_ns: int,
) -> str | None:
    """Why to notify, or None. ``firing`` and ``resolved`` hold alert hashes; the first rule that applies wins.

    ``age_ns`` is that of the entry. ``left_out`` are those told to fire that it does not name, as far as its writer may
    not have heard of them, or they were muted since.

    That all is resolved takes the end of something that was told to fire. To the reference any end will do; so a node
    that does not know what others told to fire makes the log forget it, and nobody ever tells its end.
    """
