"""An event loop, clocks and disks on virtual time, on which replays and the simulator run whole nodes.

Begin with ``loop.py``, whose time jumps to the next timer instead of waiting for it. ``disk.py`` keeps a data folder in
memory, and ``defects.py`` collects the log lines that show a fault of a node.
"""
