"""An event loop, clocks and disks on virtual time, on which replays and the simulator run whole nodes.

Begin with ``loop.py``, whose time jumps to the next timer instead of waiting for it. ``disk.py`` loses what a real disk
may lose in a power cut, and ``defects.py`` collects the log lines that show a fault of a node.
"""
