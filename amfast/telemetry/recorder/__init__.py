"""Records what happens in the node to the outputs of ``event_recorder`` (docs/reference/events.md).

Begin with ``recorder.py``, which queues the events of ``amfast/events.py`` and hands them to the outputs: files and
standard output (``outputs.py``), ``webhook.py`` and ``kafka.py``. ``event_format.py`` defines and fills their messages,
which ``protobuf_json.py`` encodes.
"""
