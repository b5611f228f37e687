"""Compares two configurations, to say whether a reload has to flush the groups that keep their routes and timers."""

from collections import Counter

from amfast.config.types import Config, Receiver
from amfast.mute.in_force import may_end_mutes


def may_make_due(old: Config, new: Config) -> bool:
    """Whether the new configuration may send what the old one has held back, or had nowhere to send."""
    old_receivers = {receiver.name: receiver for receiver in old.receivers}
    return may_end_mutes(old, new) or any(
        _takes_more(old_receivers[receiver.name], receiver)
        for receiver in new.receivers
        if receiver.name in old_receivers
    )


def _takes_more(old: Receiver, new: Receiver) -> bool:
    # With a min_age that is only shorter, the alerts themselves ask for the flush.
    has_lost_min_age = old.extra.min_age_ns and not new.extra.min_age_ns
    return bool(has_lost_min_age or _count_by_kind(new) - _count_by_kind(old))


def _count_by_kind(receiver: Receiver) -> Counter[str]:
    return Counter(integration.kind for integration in receiver.integrations)
