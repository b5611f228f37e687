"""The JSON of alerts in notifications and in the history.

Begin with ``message.pyx``, which writes the alerts that ``webhook.pyx`` wraps. ``changes.pyx`` and
``history_lines.pyx`` write for the history.
"""
