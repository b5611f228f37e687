"""Lists, summaries, counts and searches over the table of alerts.

Begin with ``listing.pyx``. The other modules use its ``Listing`` to filter alerts, and to count the effort after
which they return so that the event loop can run. Only ``silence_list.pyx`` stands alone, and lists silences.
"""
