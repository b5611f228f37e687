"""What all parts need to run: the clock, tasks, pauses, name lookups, TLS contexts and spans.

Begin with ``clock.py`` and ``tasks.py``. Work that would block the event loop is written in short steps
(``slices.py``), between which ``pacer.py`` lets other work run. ``work_queue.py`` does such work in the background.

``await clock.pause()`` returns at once until long work has had 2 ms of an iteration of the event loop, and then waits
in a queue. Flushes have a queue of their own, so that no request waits behind them, and so has each scrape of
``/metrics``. A new task gets a budget without waiting, so one that only continues long work calls ``clock.queue_up()``.
Renderings are plain functions, and pause on a stack of their own (``pausing.py``).

Code that cannot await gives a thread a moment (``patience.py``), and then goes on: with what a secret's file last had
(``named_files.py``), or with the log's line in a queue (``daemon/error_stream.py``).
"""
