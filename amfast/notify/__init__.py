"""Takes the alerts of a flush to people: what is due, when it may be sent, and what happens if it cannot be.

Begin with docs/development/delivery.md, which maps Alertmanager's stages to these files, and then with ``pipeline.py``.

=======================  =============================================================================================
``pipeline.py``          runs the stages on a flush, and offers the result to each integration
``stages/``              drop the muted alerts, and mark others for the decision
``decision/``            says what is due for an integration, in pure functions. **The rules are here.**
``sending/``             has the reconciler, which makes attempts until one succeeds and then writes the log
``queue/``               says when an attempt may begin
``log/``                 is the notification log, with each integration's record of a group and the replicated facts
``health/``              says whether an integration is failing
``trust/``               has the evidence on whether the node can trust the state that it has of an alert
``acknowledgements.py``  keeps acknowledged alerts in notifications, and notifies them when the acknowledgement ends
``escalation/``          notifies a receiver with a ``min_age`` of the alerts that are old enough
``fallback/``            notifies another receiver when a notification does not arrive
``reading/``             tells the rest of the node who was notified of what, and what would be sent next
=======================  =============================================================================================

These terms have no counterpart in Alertmanager:

===========  =========================================================================================================
undelivered  an alert whose first notification is due and has had to wait. It is *missed* if it ends meanwhile, and is
             still sent as firing. It is *lost* if its service stays down for longer than Alertmanager would retry.
pending      a muted or unconfirmed alert that may have been sent as firing, which its group keeps for its resolution
unannounced  an alert that has ended without any notification. The history records why (``unannounced.py``).
notice       a short text of amfast's own to a channel, on a storm or an acknowledgement. It takes a permit, but
             writes no entry for a group.
===========  =========================================================================================================
"""
