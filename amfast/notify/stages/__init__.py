"""Gives each alert of a flush its standing, such as muted, too young or doubted. Begin with ``stages.py``.

A stage may ask the group for an *extra flush* between its regular ones, as ``MinAge`` does for an escalation. The
*cold start* is the first two minutes of a process, in which inhibiting alerts may be missing that were not saved or
have run out (``AwaitInhibitors``).

Explain runs these stages for flushes to come. A stage therefore takes the time from the flush, and changes only the
flush's group and its pipeline's notification log.
"""
