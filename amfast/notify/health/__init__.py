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
counts from the same outage, with one exception that ``LoggedOutage.down_ns`` explains.

=======================  ==============================================================================================
``health.py``            the record, ``Health``. Begin here.
``attempt.py``           the latest attempt of one notification
``failure_log.py``       the replicated facts: an integration's outage, and the failure of one group
``outage_changes.py``    carries records and outages over reloads and network partitions
``failed_addresses.py``  the failed addresses of an integration whose templates choose the address
=======================  ==============================================================================================
"""
