"""The feature ``muted-alerts-in-nflog``: muted alerts leave the entry, even if no message is sent.

The record is then as after a notification without them. So each is new at the first flush after its mute, and still
gets its resolution. The entry keeps its time, which Alertmanager renews, so that it never repeats the unmuted alerts.
"""

from amfast.notify.decision.case import Case
from amfast.notify.log.record import NO_HASHES, Hashes


def muted_to_remove(case: Case) -> Hashes:
    """The firing alerts that the entry loses at a flush which has muted alerts and sends nothing.

    The end of an acknowledgement has a reminder of its own. Escalation receivers and fallbacks keep their entries:
    Alertmanager has neither, and only the primary receiver gets the alerts again.
    """
    flush, record = case.flush, case.record
    # An entry that is later than the flush may be a peer's page after the end of the mute.
    if not case.is_primary or record.at_ns >= flush.now_ns:
        return NO_HASHES
    listed = frozenset(record.firing) - case.view.acknowledged
    if case.role.send_resolved:
        return listed.intersection(case.view.muted)
    # As in Alertmanager, the alerts that have resolved without a message leave too.
    return listed.difference(case.alerts.firing)
