"""The notification log: Alertmanager's entries, as files and peers have them. Begin with ``nflog.py``.

**One record, one decision.** The alerts of a group that an integration was notified of, and those still undelivered,
are one frozen value (``record.py``): Alertmanager's entry, plus notes on the alerts that the entry does not cover. Only
``formats.py`` knows how the notes are stored.

**A record belongs to a destination identity**, such as a channel or a routing key. Each entry carries a digest of that
identity, and a node files the entry under the position that the identity has in its own configuration
(``identities.py``). A record that an edit has left without a group is flushed once more, when its alerts have ended
(``daemon/former_groups.py``). The manual says *destination* both for an identity and for what a service counts a rate
for. The code distinguishes them, as two threads behind one webhook are two identities with one rate.

**Whatever else has to survive restarts and reach peers is a typed fact** (``facts.py``), which travels in an entry of
its own. Each kind is declared beside the code that uses it. ``conversion.py`` reads the forms of earlier releases.
"""
