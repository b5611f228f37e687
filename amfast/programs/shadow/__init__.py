"""Watches a running cluster from outside, and says what amfast would have notified in its place.

``run.py`` polls one node again and again, and ``gossip.py`` reads the notification log without joining. What has
changed goes as events into ``observed.py`` and into a file (``journal.py``). In the end ``rehearsal.py`` plays the
alerts on a node that has no sockets, and ``compare.py`` holds the two sides against each other, and
``repeats.py`` their repeats. ``files.py`` says how the tried file differs from the cluster's, and ``advice.py`` whether
the ``verdict.py`` is enough to move on.

**What is compared is news**: that one integration was told that one firing of an alert has begun, or has ended. Whole
messages would differ all the time, as each node flushes a group at moments of its own.

**Polling does not show when an alert ends.** Say db1 is listed at 10:00:00 and gone at 10:00:15, and its group is
flushed at 10:00:08. One side may send the resolution then, and the other a ``group_interval`` later. That is the same
news. Had db1 fired for only a minute, one side might never have paged for it, and the shadow says "not known".
"""
