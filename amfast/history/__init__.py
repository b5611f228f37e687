"""Records in a database what fired, who was notified, what failed and what was muted, and answers for the cluster.

Each node writes what it sees into an SQLite file of its own. No file is copied to a peer: the records are merged only
when somebody asks. Begin with ``history.py`` for writing, and with ``answers.py`` for reading.

**Writing holds up nothing else.** Notifications, mutes and changes of silences come as events, and wait in a list.
Starts and ends of alerts are found by a scan of the alert table, once a second. Every 5 s, and before each query, all
of this goes as one *batch* to the history's thread (``store.py``, ``database.py``). If the disk fails or too much
waits, events are dropped.

**An entry is one event, and a row of the file holds many entries** (``rows.py``, ``schema.py``). An entry names its
alerts by their hashes. Labels and annotations are stored once for each firing, in a second table. The oldest rows go
when they leave the retention or room is short (``pruning.py``). A damaged file is set aside, and its whole rows are
taken over (``salvage.py``). Only ``conversion.py`` knows the files of earlier releases.

``model/entry_kinds.py`` declares the kinds of entries, and says how to add one. Some are about nodes, such as
"joined" and "lost", which ``read_side/answers/members.py`` reports.

**A file knows what it lacks.** Each write moves on its *extent*, the times for which it has all that happened
(``extent.py``). A write that does not continue where the last one ended leaves a *gap*. The extents of all nodes make
the *coverage* of an answer. Only within that does a missing entry show that nothing happened.

**An answer is made of look-ups**, which the node's own file and its peers serve alike (``lookups.py``). It selects
entries at each node, merges them, and then fetches the labels of the alerts that it shows. Three rules make one
event appear once:

1. All nodes record a notification or the change of a silence under the time of the node that acted. These records
   get the same *position* (``selection.py``), and that of the node that acted is shown.
2. Each node sees a start, an end or a mute at its own time. These *sightings* are paired alert by alert, and the
   earliest is shown (``sightings.py``).
3. A start or an end that a node has only inferred, because it was away, is left out (``own_views.py``).

For people, retries and repeats can be joined into *runs* as well (``runs.py``).

An example with the nodes am-0 and am-1, and a ``group_wait`` of 30 s:

========  ===========================================================================================================
03:00:00  An alert reaches am-0, and one second later am-1. Each records "fired".
03:00:30  am-0 notifies, and records "notified". am-1 learns of it from the notification log, and records it under
          the same time.
03:02:00  am-1 is stopped. Its extent ends here.
03:10:00  The sender resolves the alert. am-0 records "ended", and then the notification of the resolution.
04:00:00  am-1 starts, and its first write leaves a gap from 03:02 to 04:00. It restores the alert as firing, but does
          not record the start again (``last_process.py``). Nobody repeats the alert, so it expires and am-1 records
          "ended" too.
05:00:00  Somebody asks either node. The answer has the start of 03:00:00 (rule 2), each notification once (rule 1)
          and only the end of 03:10:00 (rule 3). Its coverage has no gap, because am-0 recorded while am-1 was down.
========  ===========================================================================================================
"""
