"""A checker that judges whole nodes from outside, as the people whom they notify would.

A run has four steps, and only the second touches a node:

1. ``scenarios.py``, ``situations.py``, ``storms.py`` and ``on_call.py`` draw a ``Plan`` from a seed: a configuration,
   alerts, what people do, and what goes wrong.
2. ``play.py`` runs the daemon's own application on virtual time. Its integrations reach the mocks of the services
   through ``wire.py``. The result is a ``Record`` of what was posted, what people did and what the services got.
3. ``facts.py`` works out when each alert fired, ``flushes.py`` when Alertmanager would have sent it, and ``debts.py``
   what each integration was owed from when until when. ``destination.py`` says when a service could have taken it,
   ``episodes.py`` when an alert was acknowledged or old enough to escalate, and ``notice_truth.py`` how the alerts
   stood when a channel got a notice, whose words ``notice_reader.py`` reads.
4. Each function of ``rules.py``, ``on_call_rules.py`` and ``notice_rules.py`` holds the record to one sentence.
   ``every_outage.py`` has some scenarios together with their rules.

An example: a warning is posted at 100 s, and ``group_wait`` is 10 s. From 110 s a channel is owed the news that it
fires. If the channel is up and its period has room, the rule ``prompt`` wants the message by 111 s. If not, ``flows``
wants some message to arrive whenever there is room, and ``order`` wants none that matters less to go first. Should the
warning resolve at 200 s without having arrived, ``true`` forbids to announce it as firing, and the channel is owed the
news that it is over.

``edits.py`` draws plans in which the configuration changes. For these ``readers.py`` works out what each node's files
meant for a destination at each time, and the rules are those of ``edit_rules.py``.

``health_check_truth.py`` asks the nodes while a plan runs, and holds what they say to the record.
``kept_plans.py`` reads and writes the plans that once showed a fault.

Alertmanager cannot run on virtual time, so ``test_go_member.py`` makes a record with real processes.

Steps 3 and 4 import nothing of amfast. Their numbers come from the manual and from the documents of the services.
"""
