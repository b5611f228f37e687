"""Builds the node from its parts, and starts, reloads and stops it.

Begin with ``app.py``, which connects the parts that ``parts.py`` builds from the flags. ``process.py`` runs it on an
event loop with signals, ``coordinator.py`` builds what a reload replaces, and ``maintenance.py`` has the periodic work.
``environment.py`` lists what the simulator replaces. Most other modules connect one feature that needs several parts,
as ``on_call.py`` does for acknowledgements.

**At the start** the configuration is read before the gossip port opens, because ``web_access.py`` refuses a start that
leaves that port as a way around the rules. Silences and the log are read before the node joins the cluster, and HTTP
answers last. If peers are silent, the start goes on after three seconds and takes alerts. Readiness, silences and
notifications wait until each peer was tried, and the saved alerts are then compared with the log again
(``restoring.py``).

**A reload** builds all that can fail before it stops anything, and groups keep their timers if no file has changed.
Before the swap, the lists that clients are reading are written to their end, and other answers begin again after it
(``read_side/queries/open_lists.py``).

**At the stop**, requests and flushes end first. Then files are written, the cluster is left and events are sent, side
by side, so that one that hangs holds up no other.
"""
