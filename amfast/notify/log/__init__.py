"""The notification log: Alertmanager's entries as files and peers have them. Begin with ``nflog.py``.

**One record, one decision.** What an integration has got of a group, and what it is owed, is one frozen value
(``record.py``): Alertmanager's entry, and notes on the alerts of which that says too little. ``formats.py`` alone knows
how the notes are stored.

**A record belongs to its audience**, which is whoever reads the integration's messages. Each entry has a stamp that
names it, and a node files the entry under the position that this audience has in its own configuration
(``audiences.py``). A record that an edit has left without a group is flushed once more, when its alerts have ended
(``daemon/former_groups.py``). The manual says *destination* both for the audience and for what a service counts a rate
for. The code has to tell them apart, as two threads behind one webhook are two audiences with one rate.

**Whatever else has to survive restarts and reach peers is a typed fact** (``facts.py``), which travels in an entry of
its own. Each kind is declared beside the code that uses it. ``conversion.py`` reads the forms of earlier releases.

=================  ====================================================================  ==============================
``ended``          with five more, the notes of a record that peers need                 ``formats.py``
``last notified``  when muted alerts were notified                                       ``told_log.py``
``ages``           how old muted alerts were                                             ``view/ages.py``
``outage``         since when an integration has failed                                  ``health/failure_log.py``
``failure``        since when one group of an integration has failed                     ``health/failure_log.py``
``addresses``      the failed addresses that templates have chosen                       ``health/failed_addresses.py``
``loss``           the last group of an integration whose alerts never arrived           ``loss_log.py``
``rate use``       how much of a destination's rate a process has used                   ``queue/rate_log.py``
``notice``         what the last notice of a storm has named                             ``storm_log.py``
``refusal``        until when alerts fire that a node has rejected for lack of memory    ``refusal_log.py``
``lost posts``     when a node has lost whole posts                                      ``lost_post_log.py``
``heartbeat``      the last report of a heartbeat                                        ``heartbeat_log.py``
=================  ====================================================================  ==============================
"""
