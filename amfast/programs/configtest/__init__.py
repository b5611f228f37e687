"""Runs the tests that people write for a configuration, on the node of a replay (docs/testing.md).

Begin with ``run.py``, which plays a test of ``file.py`` and has ``verdict.py`` hold the notifications against what it
expects. ``messages.py`` renders their texts with the real integrations, and ``pace.py`` applies the rate limits.
"""
