"""The notification log: Alertmanager's entries as files and peers have them. Begin with ``nflog.py``.

**One record, one decision.** What an integration has got of a group, and what it is owed, is one frozen value
(``record.py``): Alertmanager's entry, and notes on the alerts of which that says too little. ``formats.py`` alone knows
how the notes are stored.

**A record belongs to its audience**, which is whoever reads the integration's messages. Each entry has a stamp that
names it, and a node files the entry under the position that this audience has in its own configuration
(``audiences.py``). A record that an edit has left without a group is flushed once more, when its alerts have ended
(``daemon/former_groups.py``). The manual says *destination* both for the audience and for what a service counts a rate
for. The code has to tell them apart, as two threads behind one webhook are two audiences with one rate.

**What else has to survive restarts and reach peers** is an entry under a name that no receiver has (``log_keys.py``).
``boss`` and ``pager`` stand for names of receivers:

========================  =========================================================  =================================
``boss (ages)``           how old muted alerts were                                  ``view/ages.py``
``pager (recovered)``     with five more, the notes of a record that peers need      ``formats.py``
``pager (outage)``        since when an integration has failed                       ``health/failure_log.py``
``pager (failing)``       since when one group of it has failed                      ``health/failure_log.py``
``pager (last told)``     when muted alerts were notified                            ``told_log.py``
``0c2d15ff (addresses)``  the failed addresses that templates of this digest choose  ``health/failed_addresses.py``
``(rate)``                how much of a destination's rate a process has used, and   ``queue/rate_log.py``,
                          what the last notice of a storm has named                  ``storm_log.py``
``(refused)``             until when alerts fire that a node has refused for lack    ``refusal_log.py``,
                          of memory, and when it has lost whole posts                ``lost_post_log.py``
``(heartbeats)``          the last report of each heartbeat                          ``heartbeat_log.py``
========================  =========================================================  =================================
"""
