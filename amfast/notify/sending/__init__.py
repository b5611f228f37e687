"""Makes attempts until one succeeds, and then writes the notification log. Begin with ``reconciler.py``.

docs/development/delivery.md has the design. The destination's queue (``notify/queue/``) says when an attempt may begin.

=======================  =============================================================================================
``reconciler.py``        brings one integration up to date with one group, from the peer wait to the log entry
``delivery.py``          is one integration of a receiver, for all groups: it asks the rules, and writes the log
``outgoing.py``          is one notification, with its ticket in the queue and its attempts
``place.py``             is the position in the queue, which outlives the notification
``outbox.py``            has what the reconcilers of a node share: timers, tasks, queues and places
``inheritance.py``       passes undelivered alerts on to a group with a new key, or to a peer
``delivery_context.py``  has the parts of the node that all deliveries use
``attempt_report.py``    reports attempts to the health record, the log, the metrics and the history
``losses.py``            reports the alerts that were given up
``message.py``           builds the notification that the integration and its templates get
``back_off.py``          says how long a notification waits after a failed attempt
``partial_mail.py``      chooses the recipients of a retry, if only some have got a mail
``notices.py``           makes an attempt for a notice, which is a text of amfast's own to a channel
``storm.py``             sends a notice when many notifications are queued for a channel's rate limit
``storm_draft.py``       decides what that notice says; ``storm_text.py`` has its words
``replies.py``           sends the notice that says who has acknowledged an alert
=======================  =============================================================================================
"""
