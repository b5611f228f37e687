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

**Plain flushes take a short way**, which is the one second path of the node. It has two parts:

* *No task.* A group of up to 100 alerts runs the stages in its timer (``Stage.at_once``), and does the peer wait as an
  entry of a heap. A stage that would have to wait says so, and the flush begins anew in a task: the *long way*.
  Receivers with a ``min_age``, routes whose labels are templates, groups with an acknowledged alert, tracing, the event
  recorder and replays always take that.
* *No rules.* A flush is *plain* if nothing in ``Flush.unusual`` or in the record's notes speaks against the prediction
  of ``decision/plain.py``. In the tests, the rules run behind every prediction and have to agree. So **a new rule that
  concerns plain flushes needs a field in** ``Unusual``, or the same comparison in the prediction.

=======  =============================================================================================================
blip     an alert that has begun and ended between two flushes
owed     an alert whose first notification waits. It is *missed* if it ends meanwhile, and *lost* if its service stays
         down for too long. The first flush that finds it over records why nobody got it (``unannounced.py``)
debt     an owed alert that a fallback or a successor has to send
pending  a muted or doubted alert that may have been sent as firing, which its group keeps for its resolution
relapse  an alert fires again after its resolution was notified. For an escalation receiver or a fallback, that counts
         only within one episode
notice   a short text of amfast's own to a channel, on a storm or an acknowledgement. It takes a permit, but nobody is
         owed it, and it writes no entry of a group
=======  =============================================================================================================
"""
