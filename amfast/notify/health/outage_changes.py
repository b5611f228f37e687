"""What becomes of health records and outages when the configuration changes, or after the node was cut off.

An outage is stored under a name: a receiver, a kind and an index. The outage belongs to the integration with the
settings that have failed, and follows that integration to another name.
"""

from collections import Counter
from collections.abc import Generator, Iterable, Sequence
from copy import replace

from amfast.config.integration_digests import address_digest, settings_digest
from amfast.config.types import Receiver
from amfast.notify.health.failure_log import (
    OUTAGES,
    LoggedOutage,
    SetAside,
    end_outage,
    integration_of,
    logged_outage,
    set_outage_aside,
    write_outage,
)
from amfast.notify.health.health import Health
from amfast.notify.log.log_keys import Key, key_of_integration
from amfast.notify.log.nflog import NotificationLog
from amfast.runtime.clock import Clock
from amfast.runtime.slices import batches


def carried_over(
    nflog: NotificationLog, clock: Clock, receiver: Receiver, before: Sequence[Health]
) -> Sequence[Health]:
    """The records of a receiver after a reload. An integration with unchanged settings keeps its record.

    This changes no record, because the reload may yet fail.
    """
    unmatched = list(before)
    carried = []
    for config in receiver.integrations:
        unchanged = next((earlier for earlier in unmatched if earlier.config == config), None)
        if unchanged is not None:
            unmatched.remove(unchanged)
        carried.append(unchanged or Health(nflog, clock, (receiver.name, config.kind, 0), config))
    return carried


def follow_configuration(
    nflog: NotificationLog, records: Sequence[Health], before: Sequence[Health], changed_ns: int
) -> None:
    """Give the records of a receiver their indexes in a new active configuration, and move the outages along.

    ``changed_ns`` is the time of the reload, or 0 for the first configuration.
    """
    earlier = {health.key: health.config for health in before}
    counts: Counter[str] = Counter()
    for health in records:
        health.move_to(counts[health.kind])
        counts[health.kind] += 1
        if earlier.get(health.key) != health.config:
            health.changed_ns, health.has_moved = changed_ns, health.config in earlier.values()
    _move_outages(nflog, records, earlier)


def _move_outages(nflog: NotificationLog, records: Sequence[Health], earlier_keys: Iterable[Key]) -> None:
    """Set aside the outages of changed integrations. An integration that has only moved takes its outage along.

    The outages are not ended, because other nodes may keep the old settings, and this node may go back to them.
    """
    configs = {health.key: health.config for health in records}
    # After a restart the earlier list is not known, but the last integration may have moved up by one index.
    keys = {*configs, *earlier_keys, *((*key[:3], key[3] + 1) for key in configs)}
    outages = {key: outage for key in sorted(keys) if (outage := logged_outage(nflog, key))}
    settings = {}
    if outages:
        settings = {key: settings_digest(config) for key, config in configs.items()}
    staying = {key for key, outage in outages.items() if outage.settings in ("", settings.get(key))}
    displaced = {outage.settings: outage for key, outage in outages.items() if key not in staying}
    for key in sorted(keys - staying):
        if (outage := displaced.pop(settings.get(key, ""), None)) is not None:
            write_outage(nflog, key, outage)
        elif key in outages and outages[key].settings in settings.values():
            end_outage(nflog, key)
        elif key in outages and not outages[key].is_of_other_settings:
            set_outage_aside(nflog, key, outages[key], SetAside.CHANGED)


def follow_moves(nflog: NotificationLog, used: Iterable[Health], since_ns: int) -> Generator[None]:
    """Give an integration that is new since a time the outage that it had under another name.

    If only the address is the same as under the old name, the outage is set aside.
    """
    present = {health.key: health for health in used}
    outages, with_past = yield from _review_outages(nflog)
    orphaned = {
        key: outage for key, outage in outages.items() if outage.is_of_other_settings or key not in present
    }
    if not orphaned:
        return
    by_settings = {outage.settings: key for key, outage in orphaned.items()}
    by_address = {outage.address: key for key, outage in orphaned.items()}
    followed = set()
    for key, health in present.items():
        yield
        if key in with_past and health.changed_ns < since_ns:
            continue
        with_same_settings = by_settings.get(settings_digest(health.config))
        old_key = with_same_settings or by_address.get(address_digest(health.config))
        if old_key is not None and old_key != key:
            _take_over(nflog, key, orphaned[old_key], has_same_settings=with_same_settings is not None)
            followed.add(old_key)
    for key, outage in orphaned.items():
        if key in present:
            _leave_to_successor(nflog, key, outage, present[key], is_followed=key in followed)
        elif key in followed:
            end_outage(nflog, key)
        yield


def _take_over(nflog: NotificationLog, key: Key, outage: LoggedOutage, *, has_same_settings: bool) -> None:
    logged = logged_outage(nflog, key)
    if has_same_settings:
        if outage.is_of_other_settings:
            outage = replace(outage, set_aside=None)
        write_outage(nflog, key, outage)
    elif logged is None or logged.is_of_other_settings:
        set_outage_aside(nflog, key, outage, SetAside.CHANGED)


def _leave_to_successor(
    nflog: NotificationLog, key: Key, outage: LoggedOutage, successor: Health, *, is_followed: bool
) -> None:
    """The integration that has the name of a failed one is either another, or the same with new settings.

    In the second case the outage gets the new address, by which it is found after a further move.
    """
    config = successor.config
    is_untouched = logged_outage(nflog, key) == outage and outage.set_aside is SetAside.CHANGED
    if (
        not is_untouched
        or outage.settings == settings_digest(config)
        or outage.address == address_digest(config)
    ):
        return
    if is_followed or successor.has_moved:
        set_outage_aside(nflog, key, outage, SetAside.REMOVED)
    else:
        write_outage(nflog, key, replace(outage, address=address_digest(config)))


def _review_outages(
    nflog: NotificationLog,
) -> Generator[None, None, tuple[dict[Key, LoggedOutage], set[Key]]]:
    """End the outages that a page has followed, as when Alertmanager has run on the data directory meanwhile.

    Returns the other outages, and the keys of all integrations for which the log has any entry.
    """
    written_ns: dict[Key, int] = {}
    paged_ns: dict[Key, int] = {}
    for entries in batches(nflog.all_entries()):
        for entry in entries:
            if fact := OUTAGES.decode(entry):
                written_ns[key_of_integration(integration_of(fact))] = entry.timestamp_ns
            else:
                key = b"", entry.receiver, entry.integration, entry.idx
                paged_ns[key] = max(paged_ns.get(key, 0), entry.timestamp_ns if entry.firing else 0)
        yield
    outages = {}
    for key, at_ns in written_ns.items():
        if at_ns < paged_ns.get(key, 0):
            end_outage(nflog, key)
        elif outage := logged_outage(nflog, key):
            outages[key] = outage
        yield
    return outages, written_ns.keys() | paged_ns.keys()


def excuse_unreached(nflog: NotificationLog, records: Iterable[Health], since_ns: int) -> None:
    """Set aside the outages that this node has begun since it was cut off, unless the service has answered."""
    for health in records:
        outage = health.outage
        if outage is None or outage.set_aside or outage.is_of_peer or health.last is None:
            continue
        is_unreached = outage.is_unreached and health.last.is_unreached
        if is_unreached and (outage.overdue_ns or outage.since_ns) >= since_ns:
            set_outage_aside(nflog, health.key, outage, SetAside.CUT_OFF)
