"""What all parts need to run: the clock, tasks, pauses, name lookups, TLS contexts and spans.

Begin with ``clock.py`` and ``tasks.py``. Work that would block the event loop is written in short steps
(``slices.py``), between which ``pacer.py`` lets other work run. ``work_queue.py`` does such work in the background.
"""
