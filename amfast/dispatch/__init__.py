"""Routes alerts into groups, and flushes each group at its times. Begin with ``group.py``.

The dispatcher (``dispatcher.py``) asks the routing tree (``route.py``) which routes take an alert. On each of them the
alert joins the group that has its values of ``group_by``. A *flush* hands a snapshot of the group's alerts to the
receiver's pipeline (``flush.py``). The group decides only when that happens. Whether anybody is notified is decided in
``notify/``, and most flushes send nothing.

**The regular flushes keep a phase** (``group_timer.py``). The first comes after ``group_wait``, or at once if the alert
has fired for that long already. The others follow at each ``group_interval``, however long a flush takes. A flush *out
of turn*, as for an alert that reaches a ``min_age``, comes between them (``group_schedule.py``).

**A flush first prepares, and then delivers.** To prepare is to take the snapshot, run the stages and do the peer wait.
A flush that still prepares delays the next one. One that delivers delays nothing: the next begins beside it, and takes
over what waits. The state of a group (``group_state.py``) is that of its latest flush:

==========  ===========================================  ========================================
state       event                                        next state
==========  ===========================================  ========================================
NEW         the dispatcher starts the group              RESTING
RESTING     the timer fires                              PREPARING
PREPARING   a notification sets out                      DELIVERING
PREPARING   the flush ends with nothing to send          RESTING
PREPARING   the timer fires                              OVERDUE
OVERDUE     the flush begins to deliver, or ends         PREPARING, for the next flush
DELIVERING  the timer fires                              PREPARING, for the next flush
DELIVERING  the flush ends                               RESTING
any         the last flush ends, and no alert is left    HALTED
any         a reload or a stop                           HALTED, or INTERRUPTED if it was OVERDUE
==========  ===========================================  ========================================

**A flood delays no other flush.** Flushes that are overdue take turns by route and name (``backlog.py``), and while
memory is short, those of a flood wait for each other (``memory/flush_gate.py``).

**Most flushes have no task.** On the *short way* a flush prepares within its timer, and its peer wait is one more
timer. It gets a task only if it has something to send. Its states are the same as on the long way. On either way, a
flush gives its task up while its message waits in line at a destination, and stays DELIVERING.

**Only a flush that has succeeded removes resolved alerts**, and it leaves those whose resolution is still pending. The
group ends with its last alert.

**A reload makes all groups anew.** If a route has not changed, its groups take over the timers of their predecessors,
and make a flush again that was cut off or has failed. If any file has changed, the groups that are past their
``group_wait`` flush at once and get a new phase, as in Alertmanager. The file of alerts keeps timers over a restart.

An example on a single node, with a ``group_wait`` of 30 s and a ``group_interval`` of 300 s.

=====  ==============================================================================================================
  0 s  The alert db1 begins to fire, and a group is made for it. Its phase is 30 s.
 30 s  The first flush notifies db1.
100 s  db2 joins the group, and waits for the next flush.
330 s  The second flush has both alerts. The receiver answers 503, so the flush retries and the group is DELIVERING.
630 s  The third flush begins on time and takes the notification over, which ends the second. Now the attempt succeeds.
700 s  Both alerts resolve, and stay in the group.
930 s  The fourth flush notifies the resolutions and removes the alerts. The group ends, and the next alert would make
       a new one, with a phase of its own.
=====  ==============================================================================================================

These are easy to overlook:

* Alerts that the routing tree cannot tell apart share a *place* (``_ext/alerts/grouping.pyx``), and only the first
  alert of a place is routed.
* A flush reads the time once, and takes its snapshot between two requests (``runtime/arrivals.py``).
* Flushes of one group may overlap. One that removes resolved alerts first has the others hold their rows.
* A *twin* is a route with the key and receiver of another, such as one for the night beside one for the day. Twins
  share their entries in the log, so the one that is outside its *shift* changes nothing there (``View.is_left``).
* The groups of an escalation receiver take the timers of the *pager*, the route that notifies without a ``min_age``.
  A *relief* is a route that takes those alerts to another escalation receiver, who is on duty at other hours.
* A sender's first post to a node moves the phase. So does a *collision*, in which two nodes notify the same group at
  the same moment.
"""
