"""Sends spans to an OpenTelemetry collector, as the ``tracing`` section of the configuration says.

Begin with ``manager.py``, which on a reload makes a tracer (``tracer.py``) and its exporter (``exporters.py``). Other
parts make their spans through ``runtime/tracing.py``, so they work without the SDK, which is an extra.
"""
