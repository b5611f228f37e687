"""Keeps the latest state of every alert, and reports new ones to routing and inhibition.

Begin with ``store.py``, which stands in front of the compiled table and parser of ``_ext/alerts/``. ``episodes.py``
looks up since when an alert has fired, ``recent.py`` knows the changes that have to reach the disk at once, and
``memory/admission.py`` decides which new alerts are taken.

**A repeat makes no Python object.** Prometheus repeats every alert each minute or two, and changes only its end. So
``_ext/alerts/alert_parser.pyx`` looks up the bytes of a posted alert by their hash, and updates its row in the table.
It parses everything else, and checks the whole body before it stores any of it. Only a post of more than 1 MiB is
checked and stored read by read, while it arrives (``web/upload.py``).

**A repeated resolution does not end a later report of firing**, because replicas of Prometheus may disagree. Each row
keeps the latest end among its resolutions, which tells a repeat from a first resolution that is dated back
(``_ext/alerts/report_times.pxd``).

The table stores each label pair once, as the JSON that lists copy. It passes each report to
``_ext/sharing/reports.pyx``, whose log of changes the members pull.

===========  =========================================================================================================
row, key     an alert's slot in the table, and a number that no other label set has. Whatever is cached by the key is
             dropped with the row (``App._forget_alerts``)
hash         the digest of an alert's labels in the notification log. The *fingerprint* is that of the API
lease        the five minutes for which an alert that was read from disk fires without a repeat
unconfirmed  an alert whose state the node cannot trust, for one of the reasons in ``model/unconfirmed.py``. The
             evidence of missed reports is in ``unconfirmed.py`` and ``cut_off.py``
===========  =========================================================================================================
"""
