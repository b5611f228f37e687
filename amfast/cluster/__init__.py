"""Makes the node a member of a cluster, by the protocol of memberlist that Alertmanager speaks.

Begin with ``peer.py``, which the rest of the node uses. The compiled core in ``_ext/gossip/`` decides who is alive, and
has neither sockets nor timers. The ``Driver`` there gives it packets and the time, and carries out its decisions.

* Members: ``node.py`` handles the core's events, ``roster.py`` has the live members, and ``peers.py`` those that are
  gone, which ``joining.py`` retries.
* Silences and the notification log travel as bytes through ``channels.py``. Between amfast members, a burst of
  updates goes through ``batches.py`` instead.
* amfast members ask each other through ``questions.py``, on top of ``requests.py``.
* ``exchanges.py`` dials TCP streams and ``streams.py`` answers them. Both use the interface of ``network.py``, which
  ``transport.py`` implements with plain sockets and ``tls/`` with TLS.

docs/development/gossip.md describes the protocol.

A *Go member* is an Alertmanager in the cluster. A cluster has *settled* when its members have stopped changing after a
start.
"""
