"""Routes alerts into groups, and flushes each group at its times. Begin with ``group.py``.

The dispatcher (``dispatcher.py``) asks the routing tree (``route.py``) which routes take an alert. On each of them the
alert joins the group that has its values of ``group_by``. A *flush* hands a snapshot of the group's alerts to the
receiver's pipeline (``flush.py``), and is then over. docs/development/delivery.md follows the alerts from there.

**The regular flushes keep a phase** (``group_timer.py``). The first comes after ``group_wait``, or at once if the alert
has fired for that long already. The others follow at each ``group_interval``, and *extra flushes* may come between them
(``group_schedule.py``). After a flush that finds nothing firing, the next alert gets ``group_wait`` and a new phase.

**A flush and its peer wait delay the next flush. A notification delays none.** The *consumers* that have taken a
flush's alerts say when its resolved alerts may go. The group ends when it has neither alerts nor consumers.

**A flood delays no other flush.** Overdue flushes take turns by route and name (``backlog.py``). Under memory pressure,
those of a flood wait for each other (``memory/flush_gate.py``).

**A reload makes all groups anew.** If a route has not changed, its groups take over the timers of their predecessors,
and repeat a flush that has left something undelivered. If any file has changed, the groups that are past their
``group_wait`` flush at once and get a new phase, as in Alertmanager. The file of alerts keeps timers over a restart.

An example on a single node, with a ``group_wait`` of 30 s and a ``group_interval`` of 300 s:

=====  ==============================================================================================================
  0 s  The alert db1 begins to fire, and a group is made for it. Its phase is 30 s.
 30 s  The first flush has db1, which is notified.
100 s  db2 joins the group, and waits for the next flush.
330 s  The second flush has both alerts. The receiver answers 503, so a consumer stays with the group and retries.
630 s  The third flush begins on time, and offers its alerts to that consumer. The attempt succeeds.
700 s  Both alerts resolve, and stay in the group.
930 s  The fourth flush has the resolutions. Once they are notified, the alerts are removed and the group ends.
=====  ==============================================================================================================

These are easy to overlook:

* Alerts that the routing tree cannot tell apart share a *place* (``_ext/alerts/grouping.pyx``), and only the first
  alert of a place is routed.
* A flush reads the time once, and takes its snapshot between two requests (``runtime/arrivals.py``).
* *Sibling routes* have the same key and receiver, such as one for the night and one for the day. They share their
  entries in the notification log.
* A sender's first post to a node moves the phase. So does a *collision*, in which two nodes notify the same group at
  the same moment.
"""
