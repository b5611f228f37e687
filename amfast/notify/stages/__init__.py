"""The stages that drop or mark the alerts of a flush. Begin with ``stage.py``.

``notify/pipeline.py`` lists them in order, together with the stages of acknowledgements and escalation.
"""
