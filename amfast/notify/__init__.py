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

**There is one place to wait: the queue of the destination** (``destination_queue.py``). A destination is what a service
counts requests for, such as a Slack channel. Whatever keeps an attempt from beginning is a time in that queue: a rate,
a pause that the service has asked for, the back-off after a failure, too many connections, a peer that is working
there. The queue hands out turns in order (``urgency.py``, ``line.py``). After every wait the notification takes its
group's alerts anew and passes them through the stages again, so a new alert joins it and a muted one leaves.

**There is one sender** (``outgoing.py``). A message that finds a free turn and is taken has an attempt and nothing
else. What a wait or a failure needs is made when that begins. ``progress.py`` has its states and their invariants.

**Waiting holds up nothing else.** The group flushes again on time, and that flush takes the notification over, with its
position in line (``outbox.py``). Resolved alerts stay in the group until every integration has got them. A message
that waits has no task, and in a long line no body, so that it takes a few kilobytes.

**A storm is named at once** (``storm.py``). If more messages wait for a chat's rate than a window has turns, one turn
goes to a notice that names their alerts. Those that are long over by then need no messages of their own.

**An alert can end before anybody was notified of it.** It is then sent last, as firing. If the service stays down for
longer than Alertmanager would retry, it goes to the history and the fallback (``fallback.py``).

An example. A Teams workflow takes 25 messages in 300 s and drops the rest without an error, so its rate is kept in
advance, and 5 of the 25 are reserved. Three nodes get the same alerts.

=====  ==============================================================================================================
  0 s  30 groups of warnings flush. The first node sends 20, and tells its peers when it did (``rate_log.py``). The
       other 10 wait for the time 300 s.
  5 s  A critical alert flushes. It may use the reserve, and is sent at once.
 17 s  The second node has done its peer wait, and finds 10 notifications due. It could send them at 300 s, and adds its
       peer wait to that: 315 s.
 60 s  One of the 10 alerts is silenced, and another one resolves.
300 s  The first node gives out turns. The silenced notification has nothing left to say, and ends. The resolved one
       gives its turn back and goes to the end of the line. Eight cards are sent, then that of the alert that is over.
301 s  The entries of these nine reach the second node, whose notifications look again and end. Had the first node died,
       the second would have sent them at 315 s.
=====  ==============================================================================================================
"""
