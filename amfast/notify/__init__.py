"""Takes the alerts of a flush to people: what is due, when it may be sent, and what happens if it cannot.

=============  =======================================================================================================
``view/``      The stages give each alert of a flush its standing, such as muted or too young.
``log/``       The *record* says what one integration has got of one group, and what it is owed.
``decision/``  Two pure functions say from view and record what is due, and take in the answer. **The rules are here.**
               ``plain.py`` predicts what they say of most flushes.
``sending/``   Makes attempts until one succeeds. The entry that is then written tells the peers that they need not.
``queue/``     Says when an attempt may begin.
``health/``    Keeps how attempts have ended.
``reading/``   Tells the rest of the node who has got what, and what would be sent next.
=============  =======================================================================================================

**There is one place to wait: the queue of the destination.** Whatever keeps an attempt from beginning is a time in that
queue. ``queue/__init__.py`` explains each limit and the order of the line, with examples.

**There is one sender** (``sending/outgoing.py``). A message that gets its permit at once and is accepted costs one
attempt and nothing else. ``sending/progress.py`` has the states of a message that has to wait, and their invariants.

**Waiting holds up nothing else.** The group flushes again on time, and that flush takes the message over, with its
place in line (``sending/outbox.py``). Resolved alerts stay in the group until every integration has got them. A message
that waits has no task, and in a long line no body, so that it takes a few kilobytes.

**A storm is named at once** (``sending/storm.py``). If more messages wait for a channel than one period of its rate
takes, one permit goes to a notice that counts its alerts by name. It may replace messages that are long over.

**An alert can end before anybody was notified of it.** It is then sent last, as firing. If the service stays down for
longer than Alertmanager would retry, the alert goes to the history and the fallback (``sending/fallback.py``).
"""
