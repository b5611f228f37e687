"""Says which inhibition rules, time intervals and silences mute an alert. Begin with ``recorded.py``.

A muted alert is stored and grouped like any other. Each flush asks anew, and drops the alerts that are muted then
(``notify/stages/mutes.py``). ``recorded.py`` answers for rules and silences, and tells the history what has muted an
alert. Time intervals mute a whole route, and do not look at alerts (``intervals.py``).

There may be ten thousand silences and rules, and the same alerts are asked about again and again. So each question has
two parts. **What the labels match is cached** under the alert's key, because it does not depend on the time. **The time
is compared at each question**, so no timer has to fire when a mute begins or ends. A flush does not ask at all about an
alert without a *mark*, which is a bit on each label pair that some silence or rule asks for.

**Silences** (``silences.py``). The cache has the ids of the silences that match an alert, active or not, and how many
silences had come by then (``match_cache.py``). If a few have come since, only those are tried. A change stores a new
value of the silence, and the latest value wins on every node. An acknowledgement is a silence that mutes only the
alerts which it names (``silence_kinds.py``). A silence is kept as its encoded record, from which the API writes its
lists. What a question decodes or compiles beyond that is freed by the garbage collection.

**Inhibition** (``inhibition.py``). An alert that inhibits is a *source*, and one that may be inhibited is a *target*.
The store reports each alert that may be a source when it begins to fire or is resolved. Sources and targets are filed
by the sides of the rules that they match (``rule_sides.py``), and by their values of the ``equal`` labels
(``inhibition_buckets.py``). So a target finds its sources by a look-up, and only their ends have to be checked.
The *verdict* names only the first rule that applies, whose ``name`` may be empty. A flush asks once for each
*cohort*, the alerts that no rule can tell apart, and again after each wait. Lists and explain ask too, so muted
alerts are counted in ``notify/pipeline.py`` and not here.

**A group remembers its mutes** (``model/mutes_found.py``). While its alerts are the same, a flush asks the silences
again only if one has changed, or one that matches has begun or ended. Of the rules it asks only whether each cohort
still has the same source.

**In doubt an alert is not muted.** A match that exceeds its budget goes on in a thread. A flush waits 10 s for it, and
then notifies.

**Past mutes are kept as spans of time**, because the age of an alert for ``min_age`` leaves them out.

An example. A rule lets ``HostDown`` inhibit the warnings with the same ``host``. The group of the warning
``DiskFull{host="db1"}`` is flushed every five minutes. The node has had 100 silences, and none matches that alert.

=====  ==============================================================================================================
10:00  ``HostDown{host="db1"}`` begins to fire, with the end 10:04. It is filed as a source under ``("db1",)``.
10:01  A flush asks about the warning. It is a target under ``("db1",)``, and the source there has not ended. The flush
       drops it, and does not get as far as the silences.
10:03  Somebody silences ``host="db1"`` until 10:10. That is silence 101.
10:04  ``HostDown`` was not repeated, and expires. Nobody has to be told.
10:06  The next flush finds no source that fires. The index proposes silence 101, which matches and is active. The
       cache now says "101 matches, of 101 seen".
10:08  Silence 102 is made, for another host.
10:11  The flush tries only silence 102. Silence 101 still matches, but has ended, so the warning is notified.
=====  ==============================================================================================================
"""
