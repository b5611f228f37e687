"""Changes health records and outages after a reload, a network partition or a peer's delivery, and reports changes.

An outage is stored under a name: a receiver, a kind and an index. The outage belongs to the integration with the
settings that have failed, and follows that integration to another name.
"""

from collections import Counter
from collections.abc import Callable, Generator, Iterable, Sequence
from copy import replace

from amfast._ext.codec.pb import EntryFields
from amfast.config.integration_digests import address_digest, settings_digest
from amfast.config.types import Receiver
from amfast.notify.health.health import Health
from amfast.notify.health.outage_log import (
    NOTHING_WRITTEN,
    OUTAGES,
    LoggedOutage,
    SetAside,
    end_outage,
    logged_outage,
    set_outage_aside,
    write_outage,
)
from amfast.notify.log.facts import Fact, standalone_key, subject_of
from amfast.notify.log.log_keys import IntegrationName
from amfast.notify.log.nflog import NotificationLog
from amfast.notify.log.receiver_data import WARNING, texts_in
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
    earlier = {health.name: health.config for health in before}
    counts: Counter[str] = Counter()
    for health in records:
        health.index = counts[health.kind]
        counts[health.kind] += 1
        if earlier.get(health.name) != health.config:
            health.changed_ns, health.has_moved = changed_ns, health.config in earlier.values()
    _move_outages(nflog, records, earlier)


def _move_outages(
    nflog: NotificationLog, records: Sequence[Health], earlier_names: Iterable[IntegrationName]
) -> None:
    """Set aside the outages of changed integrations. An integration that has only moved takes its outage along.

    The outages are not ended, because other nodes may keep the old settings, and this node may go back to them.
    """
    configs = {health.name: health.config for health in records}
    # After a restart the earlier list is not known, but the last integration may have moved up by one index.
    names = {*configs, *earlier_names, *((*name[:2], name[2] + 1) for name in configs)}
    outages = {name: outage for name in sorted(names) if (outage := logged_outage(nflog, name))}
    settings = {}
    if outages:
        settings = {name: settings_digest(config) for name, config in configs.items()}
    staying = {name for name, outage in outages.items() if outage.settings in ("", settings.get(name))}
    displaced = {outage.settings: outage for name, outage in outages.items() if name not in staying}
    for name in sorted(names - staying):
        if (outage := displaced.pop(settings.get(name, ""), None)) is not None:
            write_outage(nflog, name, outage)
        elif name in outages and outages[name].settings in settings.values():
            end_outage(nflog, name)
        elif name in outages and not outages[name].is_of_other_settings:
            set_outage_aside(nflog, name, outages[name], SetAside.CHANGED)


def follow_moves(nflog: NotificationLog, used: Iterable[Health], since_ns: int) -> Generator[None]:
    """Give an integration that is new since a time the outage that it had under another name.

    If only the address is the same as under the old name, the outage is set aside.
    """
    present = {health.name: health for health in used}
    outages, with_past = yield from _review_outages(nflog)
    orphaned = {
        name: outage for name, outage in outages.items() if outage.is_of_other_settings or name not in present
    }
    if not orphaned:
        return
    by_settings = {outage.settings: name for name, outage in orphaned.items()}
    by_address = {outage.address: name for name, outage in orphaned.items()}
    followed = set()
    for name, health in present.items():
        yield
        if name in with_past and health.changed_ns < since_ns:
            continue
        with_same_settings = by_settings.get(settings_digest(health.config))
        old_name = with_same_settings or by_address.get(address_digest(health.config))
        if old_name is not None and old_name != name:
            _take_over(nflog, name, orphaned[old_name], has_same_settings=with_same_settings is not None)
            followed.add(old_name)
    for name, outage in orphaned.items():
        if name in present:
            _leave_to_successor(nflog, outage, present[name], is_followed=name in followed)
        elif name in followed:
            end_outage(nflog, name)
        yield


def _take_over(
    nflog: NotificationLog, name: IntegrationName, outage: LoggedOutage, *, has_same_settings: bool
) -> None:
    logged = logged_outage(nflog, name)
    if has_same_settings:
        if outage.is_of_other_settings:
            outage = replace(outage, set_aside=None)
        write_outage(nflog, name, outage)
    elif logged is None or logged.is_of_other_settings:
        set_outage_aside(nflog, name, outage, SetAside.CHANGED)


def _leave_to_successor(
    nflog: NotificationLog, outage: LoggedOutage, successor: Health, *, is_followed: bool
) -> None:
    """The integration that has the name of a failed one is either another, or the same with new settings.

    In the second case the outage gets the new address, by which it is found after a further move.
    """
    name, config = successor.name, successor.config
    is_untouched = successor.outage == outage and outage.set_aside is SetAside.CHANGED
    if (
        not is_untouched
        or outage.settings == settings_digest(config)
        or outage.address == address_digest(config)
    ):
        return
    if is_followed or successor.has_moved:
        set_outage_aside(nflog, name, outage, SetAside.REMOVED)
    else:
        write_outage(nflog, name, replace(outage, address=address_digest(config)))


def _review_outages(
    nflog: NotificationLog,
) -> Generator[None, None, tuple[dict[IntegrationName, LoggedOutage], set[IntegrationName]]]:
    """End the outages that a page has followed, as when Alertmanager has run on the data directory meanwhile.

    Returns the other outages, and the names of all integrations for which the log has any entry.
    """
    written_ns: dict[IntegrationName, int] = {}
    paged_ns: dict[IntegrationName, int] = {}
    for entries in batches(nflog.all_entries()):
        for entry in entries:
            if fact := OUTAGES.decode(entry):
                written_ns[_integration_of(fact)] = entry.timestamp_ns
            else:
                name = entry.receiver, entry.integration, entry.idx
                paged_ns[name] = max(paged_ns.get(name, 0), entry.timestamp_ns if entry.firing else 0)
        yield
    outages = {}
    for name, at_ns in written_ns.items():
        if at_ns < paged_ns.get(name, 0):
            end_outage(nflog, name)
        elif outage := logged_outage(nflog, name):
            outages[name] = outage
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
            set_outage_aside(nflog, health.name, outage, SetAside.CUT_OFF)


def end_outage_by_entry(nflog: NotificationLog, entry: EntryFields) -> None:
    """End an outage if a peer's entry shows a later success. Alertmanager ends no outages."""
    outage = logged_outage(nflog, entry[1:4])
    # Without send_resolved, the end of a group is logged although nothing is sent. So may a muted group be.
    if (
        outage
        and (entry.firing or (entry.resolved and outage.send_resolved))
        and entry.timestamp_ns > max(outage.since_ns, outage.down_ns)
        and texts_in(entry.receiver_data).get(WARNING) != NOTHING_WRITTEN
    ):
        end_outage(nflog, entry[1:4])


def watch_outages(nflog: NotificationLog, watcher: Callable[[str], object]) -> None:
    """Call ``watcher`` with the receiver of each outage that any node writes."""
    OUTAGES.watch(nflog, lambda fact: watcher(_integration_of(fact)[0]), own_too=True)


def outages_version(nflog: NotificationLog) -> int:
    """A number that grows when any node begins or ends an outage."""
    return nflog.changes_of(standalone_key(OUTAGES.name, "", "")[1])


def _integration_of(fact: Fact[LoggedOutage]) -> IntegrationName:
    receiver, _, kind, index = subject_of(fact.entry)
    return receiver.decode(errors="replace"), kind, index
