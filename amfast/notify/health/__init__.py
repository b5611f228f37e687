"""Keeps one health record for each integration, with one definition of hanging and one of failing.

An attempt **hangs** when it has had no answer for ``HANG_US``, ten seconds (``Attempt.hangs``). A destination's queue
applies the same constant to its permits.

An integration is **failing** from the moment a notification is overdue until any node delivers one
(``Health.failing``). A notification is *overdue* when its attempt has failed or hangs. A throttled notification is only
queued, until the destination has accepted nothing for two minutes, or has throttled this notification for ten.

For example, the pager answers 401 at 03:00, and the alert resolves at 03:02. Nothing is left to send, but the pager is
still failing at noon, on every node and after a restart, because the record stores its *outage* as a replicated fact.
A delivery by any node ends the outage, and new settings set it aside. If the pager accepts other notifications and
rejects only one group's, the pager is failing for as long as that notification is overdue.

The health check, the summary, explain, ``/api/v2/receivers`` and the metrics all ask ``Health.failing``. A fallback
counts from ``Health.down_ns``, which is the start of the same outage unless the service has only rejected messages.

=======================  =====================  =======================================================================
type                     scope                  what it is
=======================  =====================  =======================================================================
``Health``               integration            the record. Begin here. ``Failing`` is its answer to ``failing()``.
``LoggedOutage``         integration            the record's replicated part, and ``SetAside`` one of its fields
``FailedAddresses``      integration            the record's failed addresses, if templates choose the address
``Attempt``              notification           its latest attempt, which ``sending/attempt_report.py`` fills in
``SeenAttempt``          notification           any node's attempt in wall time, for the API (``reading/health.py``)
``LoggedFailure``        notification           since when it fails, kept only for a fallback (``fallback/``)
``Outage``               destination            the failed attempts of one queue, which integrations may share
=======================  =====================  =======================================================================

``outage_changes.py`` carries records and outages over reloads and network partitions.
"""
