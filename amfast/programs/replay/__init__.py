"""Replays past alerts with another configuration, through the node's own code on virtual time.

Begin with ``compare.py``, which plays the past (``sources.py``) on a node that sends nothing (``node.py``).
``verdict.py`` weighs the differences with what no replay can show: changed keys (``settings.py``), alerts that have
not fired (``untried.py``) and gaps of the history (``gaps.py``).
"""
