"""Says what an integration has last got of some alerts."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Literal

from amfast.notify.sending.delivery import Delivery

LastWord = Literal["firing", "resolved", "fired", "muted"]
"""An integration without ``send_resolved`` knows only that an alert has fired. A muted one was notified before."""


def last_words(
    delivery: Delivery, group_key: str, receiver: str, since_ns: Mapping[int, int]
) -> dict[int, LastWord]:
    """What the integration has last got of some alerts. By hash, ``since_ns`` rules out older resolutions."""
    nflog = delivery.context.nflog
    integration = delivery.integration
    hashes = frozenset(since_ns)
    key = delivery.key_of(group_key, receiver)
    muted = hashes & nflog.record_of(key).pending
    words: dict[int, LastWord] = dict.fromkeys(muted, "muted")
    if (entry := nflog.peek(key)) is None:
        return words
    hashes -= muted
    firing = hashes.intersection(entry.firing)
    sent_ns = nflog.record_of(key).recovered_ns(hashes)
    resolved = [alert_hash for alert_hash, at_ns in sent_ns.items() if at_ns >= since_ns[alert_hash]]
    if not integration.send_resolved:
        words.update(dict.fromkeys((*firing, *resolved), "fired"))
        return words
    words.update(dict.fromkeys(firing, "firing"))
    words.update(dict.fromkeys(resolved, "resolved"))
    return words


def outdated(
    delivery: Delivery,
    group_key: str,
    receiver: str,
    starts: Mapping[int, tuple[int, int]],
    *,
    is_first: bool,
) -> set[int]:
    """The alerts whose present incidents began after the integration was last told that they fire.

    ``starts`` gives by hash when the incident began, and the start that its sender names. A receiver that
    ``is_first`` to be notified, and has got a resolution, also gets the next incident of an acknowledged alert.
    """
    context = delivery.context
    key = delivery.key_of(group_key, receiver)
    if (entry := context.nflog.peek(key)) is None:
        return set()
    notified_ns = dict.fromkeys(starts.keys() & entry.firing, entry.timestamp_ns)
    if not (is_first and delivery.integration.send_resolved):
        notified_ns |= context.nflog.record_of(key).recovered_ns(frozenset(starts))
    return {
        alert_hash
        for alert_hash, at_ns in notified_ns.items()
        if context.restored.is_new_incident(*starts[alert_hash], at_ns, context.started_ns)
    }
