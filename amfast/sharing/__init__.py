"""Shares alerts between the amfast members of a cluster, so that it is enough to post an alert to one of them.

Begin with ``link.py``. ``sharing.py`` keeps a link to each member that ``policy.py`` accepts, which by default are
those with the same configuration. ``source.py`` answers their requests. The format of the messages is in
docs/development/gossip.md, Shared alerts.

**Alerts are pulled, never pushed.** Each node logs the alerts that begin, end, are shortened, or are prolonged by more
than five minutes (``_ext/sharing/reports.pyx``). There are five requests (``messages.py``):

* *compare* asks one member whether the last changes were posted to it too (``ring.py``);
* *announce* says only that this log has grown;
* *pull* gets the records of the log from a position on. A record has the key and the times of an alert;
* *fetch* gets the labels and annotations for a record that has won, if the node lacks them;
* *renew* asks whether alerts that have a quarter of their time left end later at the member.

An ordinary repeat is not logged. So where Prometheus sends to all nodes, repeats cause no request, and a batch of
changes costs each node one comparison, whatever the size of the cluster. After a comparison that finds a difference, as
behind a load balancer, a node announces its changes to all members at once, until a comparison finds none.

**Of two reports the later end holds, unless the alert was resolved or shortened after that end was reported**
(``conflicts.py``). A single node that had received both would come to the same result. Records carry the ages of
reports by monotonic time, so a wrong clock does not change their order. An alert that was only read from disk loses
against nearly any report. A resolution that Prometheus repeats counts from its first post (``report_times.pxd`` in
``_ext/alerts/``).

**A scan repairs what the log has missed.** It pulls all records of a member. A node scans each process that it meets,
and at its own start its flushes wait for that, for a limited time. Every 15 s it also compares a digest of its firing
alerts with that of one member, and scans if the two differ twice in a row. That number doubles with each such scan, up
to 64, until they agree. The digest is the XOR of the alerts' keys, so it does not show differing ends.
A node also scans when its renewals fail or pile up, when it falls behind the log, and when the member stops. After
a forward step of its wall clock it scans all members, and its flushes wait for that for up to a second.

An example. A load balancer stands before the nodes A and B. Prometheus gives each report an end four minutes ahead.

=====  ==============================================================================================================
  0 s  A gets a new alert that ends at 240 s. It logs it, and announces that. B waits 5 ms, in case its own copy is on
       the way, and pulls the record. It does not know the key, so it fetches the alert, and routes it.
120 s  A gets a repeat with the end 360 s. It tells nobody, and B's copy still ends at 240 s.
180 s  B's copy has a quarter of its time left, so B asks to renew it, and takes the end 360 s.
200 s  B gets the resolution, and announces it. A pulls a record with the end 200 s. Its own end is later, but was
       reported at 120 s, before the resolution. So A takes the resolution.
=====  ==============================================================================================================

Had a third node been cut off from 190 s to 250 s, it would come back with the end 360 s. That too was reported before
the resolution, so it revives the alert nowhere.
"""
