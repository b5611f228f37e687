"""``amfast-load outage`` plays an outage, and says whether everybody was notified, once and in time.

Begin with ``command.py``. ``preparation.py`` checks the nodes, ``play.py`` sends the alerts phase by phase, and
``receiver.py`` is the webhook. ``ledger.py`` judges what arrives there by the arithmetic of ``alerts.py``, which shares
no code with a node.

With the user's files, ``workload.py`` has others: ``safe_config.py`` makes a configuration that reaches nobody, and
``routed_alerts.py`` works out its groups. These use the node's reader of files and its matchers, but not its routing.
"""
