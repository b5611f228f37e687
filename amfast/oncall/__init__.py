"""What people decide while they are on call, and the alerts that the node raises for them.

Each decision is stored as an ordinary silence with annotations, so it reaches the disk and all members like any other,
and no node leads. There are four subjects:

* acknowledgements, which are explained below: begin with ``acknowledgements.py``;
* recurring silences, which make maintenance windows: begin with ``windows.py``;
* the node's own alerts: ``heartbeats.py`` and ``reminders.py``;
* limits on the silences that people make: ``rules.py``.

**An episode is an alert's firing, through gaps of less than five minutes** (``model/episode.py``). People work on an
outage, and an alert may resolve and fire many times in one. The table follows the episode of each alert with every
report (``alerts/episodes.py``). Escalation counts from its beginning (``notify/escalation/``).

**An acknowledgement holds for one episode of each alert that it names.** It lists their fingerprints, and mutes no
other alert. Its matchers are for Go members and karma, which cannot read that list (``coverage.py``). It stops repeats
and escalation. But a receiver that knows the alert still gets its resolution, and a *relapse* after that, so that its
last message stays true (``notify/decision/rules.py``).

**When the episode is over, the alert is released**, so that its next episode pages (``episode_ends.py``). Each node
checks that every 15 s, and also when it flushes an acknowledged alert. It first asks the other members, because they
may have had reports that it has missed. The acknowledgement ends with its last alert.

**An acknowledgement also ends at its deadline**, by default after four hours, or when somebody takes it back. Nobody
works on the alerts that still fire then, so they page again. Only one that is undone within 30 s does not count.

**The node that takes a person's request announces it** to the channels that ask for that. ``announcements.py`` has the
words, and ``daemon/announcer.py`` finds the channels.

An example. The pager has ``send_resolved``, and an escalation receiver has a ``min_age`` of 15 minutes. Each message
leaves with the group's next flush.

=====  ==============================================================================================================
10:00  db1 and db2 begin to fire, and so their episodes begin. The pager gets both.
10:05  Ann acknowledges them. One silence names the two fingerprints, and ends at 14:05.
10:15  Nothing escalates, because the time under an acknowledgement does not count towards the age.
10:20  db1 resolves, and the pager is notified of that.
10:23  db1 fires again. The gap was three minutes, so this is the same episode, and it is still acknowledged. The
       pager gets the relapse, because its last message has called db1 resolved.
10:30  db1 resolves again.
10:35  Its episode is over, and no member knows of a later report. The silence now covers only db2.
11:00  db1 fires. That is a new episode: it pages, and escalates at 11:15 unless somebody acknowledges it.
14:05  db2 still fires at the deadline, and pages again.
=====  ==============================================================================================================

Episodes are saved with the alerts, and members fetch each other's (``daemon/peer_episodes.py``). Acknowledging is
refused beside an Alertmanager, which could not end the acknowledgement (``daemon/alertmanager_members.py``).
"""
