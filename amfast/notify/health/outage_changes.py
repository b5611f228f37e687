"""What becomes of an outage (``failing.py``) when the configuration changes, or after its node was cut off.

An outage is stored under a name: a receiver, a kind and an index. It belongs to the integration with the
settings that have failed, and follows that to another name.
"""

from collections.abc import Generator, Mapping, Sequence
from copy import replace

from amfast.config.integration_digests import address_digest, settings_digest
from amfast.notify.health.attempts import TrackedIntegration
from amfast.notify.health.failing import named_integrations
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
from amfast.notify.log.log_keys import IntegrationName, Key, key_of_integration
from amfast.notify.log.nflog import NotificationLog
from amfast.runtime.slices import batches


def follow_configuration(
    nflog: NotificationLog,
    receiver: str,
    integrations: Sequence[TrackedIntegration],
    before: Sequence[TrackedIntegration],
) -> None:
    """Set the outages of the integrations that have changed aside. One that has only moved takes its outage along.

    They are not ended, because other nodes may keep the old settings, and this one may go back to them.
    """
    configs = {
        key_of_integration(name): config for name, config, _ in named_integrations(receiver, integrations)
    }
    # After a restart the earlier list is not known, but the last one may have moved up by one index.
    keys = configs.keys() | {(*key[:3], key[3] + 1) for key in configs}
    keys |= {key_of_integration(name) for name, _, _ in named_integrations(receiver, before)}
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


def follow_moves(
    nflog: NotificationLog, used: Mapping[str, Sequence[TrackedIntegration]], since_ns: int
) -> Generator[None]:
    """Give an integration that is new since a time the outage that it had under another name.

    If only its address is the same as there, the outage is set aside.
    """
    present = {
        name: (config, attempts)
        for receiver, integrations in used.items()
        for name, config, attempts in named_integrations(receiver, integrations)
    }
    outages, with_past = yield from _review_outages(nflog)
    orphaned = [
        (name, outage)
        for name, outage in outages.items()
        if outage.is_of_other_settings or name not in present
    ]
    if not orphaned:
        return
    by_settings = {outage.settings: (name, outage) for name, outage in orphaned}
    by_address = {outage.address: (name, outage) for name, outage in orphaned}
    followed = set()
    for name, (config, attempts) in present.items():
        yield
        if name in with_past and attempts.changed_ns < since_ns:
            continue
        with_same_settings = by_settings.get(settings_digest(config))
        if (predecessor := with_same_settings or by_address.get(address_digest(config))) is None:
            continue
        old_name, outage = predecessor
        if old_name != name:
            _take_over(
                nflog, key_of_integration(name), outage, has_same_settings=with_same_settings is not None
            )
            followed.add(old_name)
    for name, outage in orphaned:
        if name in present:
            _leave_to_successor(
                nflog, key_of_integration(name), outage, present[name], is_followed=name in followed
            )
        elif name in followed:
            end_outage(nflog, key_of_integration(name))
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
    nflog: NotificationLog,
    key: Key,
    outage: LoggedOutage,
    successor: TrackedIntegration,
    *,
    is_followed: bool,
) -> None:
    """The integration that has the name of one that has failed is either another, or the same with new settings.

    The latter lends the outage its address, by which it is found after a further move.
    """
    config, attempts = successor
    is_untouched = logged_outage(nflog, key) == outage and outage.set_aside is SetAside.CHANGED
    if (
        not is_untouched
        or outage.settings == settings_digest(config)
        or outage.address == address_digest(config)
    ):
        return
    if is_followed or attempts.has_moved:
        set_outage_aside(nflog, key, outage, SetAside.REMOVED)
    else:
        write_outage(nflog, key, replace(outage, address=address_digest(config)))


def _review_outages(
    nflog: NotificationLog,
) -> Generator[None, None, tuple[dict[IntegrationName, LoggedOutage], set[IntegrationName]]]:
    """End the outages that a page has followed, as when Alertmanager has run on the data folder meanwhile.

    Returns the other outages, and the names of all integrations of which the log has any entry.
    """
    written_ns: dict[IntegrationName, int] = {}
    paged_ns: dict[IntegrationName, int] = {}
    for entries in batches(nflog.all_entries()):
        for entry in entries:
            if fact := OUTAGES.decode(entry):
                written_ns[integration_of(fact)] = entry.timestamp_ns
            else:
                page_ns = entry.timestamp_ns if entry.firing else 0
                paged_ns[entry[1:4]] = max(paged_ns.get(entry[1:4], 0), page_ns)
        yield
    outages = {}
    for name, at_ns in written_ns.items():
        if at_ns < paged_ns.get(name, 0):
            end_outage(nflog, key_of_integration(name))
        elif outage := logged_outage(nflog, key_of_integration(name)):
            outages[name] = outage
        yield
    return outages, written_ns.keys() | paged_ns.keys()


def excuse_unreached(
    nflog: NotificationLog, receiver: str, integrations: Sequence[TrackedIntegration], since_ns: int
) -> None:
    """Set aside the outages that this node has begun since it was cut off, unless the service has answered it."""
    for name, _, attempts in named_integrations(receiver, integrations):
        outage = logged_outage(nflog, key_of_integration(name))
        if outage is None or outage.set_aside or outage.is_of_peer or attempts.last is None:
            continue
        is_unreached = outage.is_unreached and attempts.last.is_unreached
        if is_unreached and (outage.overdue_ns or outage.since_ns) >= since_ns:
            set_outage_aside(nflog, key_of_integration(name), outage, SetAside.CUT_OFF)
