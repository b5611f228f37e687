"""Records what happens in the node to the outputs of ``event_recorder`` (docs/reference/events.md).

Begin with ``recorder.py``, which queues the events of ``amfast/events.py`` and hands them to the outputs: files and
standard output (``outputs.py``), ``webhook.py`` and ``kafka.py``. ``event_format.py`` fills their messages in one
of the forms of ``event_forms.py``, and ``event_schema.py`` describes them to protobuf.
"""
