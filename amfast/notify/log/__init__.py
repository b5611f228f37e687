"""The notification log: Alertmanager's entries as files and peers have them. Begin with ``nflog.py``.

**One record, one decision.** What an integration has got of a group, and what it is owed, is one frozen value
(``record.py``): Alertmanager's entry, and notes on the alerts of which that says too little. ``formats.py`` alone knows
how the notes are stored.

**A record belongs to its audience**, which is whoever reads the integration's messages. Each entry has a stamp that
names it, and a node files the entry under the position that this audience has in its own configuration
(``identities.py``). A record that an edit has left without a group is flushed once more, when its alerts have ended
(``daemon/former_groups.py``). The manual says *destination* both for the audience and for what a service counts a rate
for. The code has to tell them apart, as two threads behind one webhook are two audiences with one rate.

**Whatever else has to survive restarts and reach peers is a typed fact** (``facts.py``), which travels in an entry of
its own. Each kind is declared beside the code that uses it. ``conversion.py`` reads the forms of earlier releases.

=================  ====================================================================  =======================
"""
