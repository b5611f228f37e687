"""Carries out what the rules have found due: makes attempts until one succeeds, and then writes the notification log.

Two words are used throughout. A *delivery* is all that one flush does for one integration. Its *message* is what it
sends there, in one attempt or in many. Read ``progress.py`` first, then ``delivery.py`` and ``outgoing.py``.

======================  ==============================================================================================
``progress.py``         draws the states of a message, and has what a message remembers while it waits
``delivery.py``         asks the rules what is due for one integration, has it sent, and writes the log
``side_by_side.py``     runs the deliveries of a flush to several integrations, so that none waits for another
``message.py``          builds the notification that the integration and its templates get
``outgoing.py``         moves a message along: wait for a permit, refresh the alerts, make an attempt, retry
``outgoing_state.py``   has the fields of that message, and says whether it hangs, fails or is a backlog
``back_off.py``         says how long a message waits after a failed attempt
``partial_mail.py``     chooses the recipients of a retry, if only some have got a mail
``outbox.py``           holds all messages and queues of the node, and shares the rates with the peers
``fallback.py``         notifies another receiver when a message does not arrive
``fallback_clock.py``   says when that fallback is due
``fallback_debts.py``   keeps for the fallback the alerts that have ended before they arrived
``notices.py``          makes an attempt for a notice, which is a text of amfast's own to a channel
``storm.py``            sends a notice when many messages wait for a channel's rate
``storm_draft.py``      decides what that notice says; ``storm_text.py`` has its words
``replies.py``          sends the notice that says who has acknowledged an alert
======================  ==============================================================================================

When an attempt may begin is not decided here, but by the queue of its destination (``notify/queue/``).

A flush that waits there returns a ``FinishFlush`` to its group, which calls that when the queue answers (``Outcome`` in
``dispatch/flush.py``). Only a fallback's watch and tracing keep their task. After a wait the alerts are taken anew, and
the rules are asked again. If nothing has changed, a retry uses the body of the last attempt.
"""
