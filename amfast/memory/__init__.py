"""Keeps the node within its limit of memory, and never by being silent.

Three things take memory, and each gives way in a manner of its own:

* **Alerts** stay. Each is promised what its flush will need, and a new one is refused if it is part of a flood
  (``admission.py``).
* **Flushes** last for as long as their receiver is down. Those of a flood of small groups take turns
  (``flush_gate.py``). All others begin on time.
* **Work** is brief: a message, an answer, a peer's state. It may take half of what is spare, and does less if it
  needs more (``budget.py``). A message lists fewer alerts, down to the count and the worst one (``messages.py``), and
  so does an answer. The log takes the entries of the node's own groups, and others only well
  above ``WATCH_LINE`` (``log_capacity.py``).

A *line* is a part of the limit that is free, after what is promised. Above ``WATCH_LINE`` the node keeps no accounts.
Below it, each new alert is charged to an *account*, which is usually its ``alertname``. Below ``FLOOD_LINE``, **an
account may hold half of the reserve that the others have left**, and one that wants more is a *flood* (``shares.py``).

An example with 256 MiB, where the reserve is 20 MiB. The rule SlowRequests adds 38 MiB between the two lines, so its
further alerts are refused. DiskFull then fires on 3,000 hosts, and takes 4 of the 10 MiB that it may. NodeDown could
still take 8 MiB, and critical alerts have a reserve of their own.

The node measures what it has (``limit.py``), and estimates only what it will need (``estimates.py``, ``groups.py``).
A flush seldom takes its estimate, so what is promised to flushes may reach down to ``HELD_LINE``. ``guard.py`` connects
the parts. The estimates are measured prices; these are the thresholds, which were chosen:
"""

from typing import Final

# fmt: off
# Lines
WATCH_LINE: Final = 0.35         # Accounts are kept, so that they show in time whose alerts fill the node.
FLOOD_LINE: Final = 0.20         # New alerts of a flood are refused, and its flushes take turns.
HELD_LINE: Final = 0.12          # A flood's stored alerts cannot grow. Messages and connections are the least.
LAST_LINE: Final = 0.05          # Work does the least that it can.
MARGIN: Final = 0.02             # A small step beside a line, as by which critical alerts are refused later.

# Accounts
RESERVE: Final = 0.08            # The part of the limit that names share below FLOOD_LINE.
FIRST_RESERVE: Final = 0.02      # The part for the first alerts of all names.
CRITICAL_FACTOR: Final = 1.5     # The reserves of critical alerts are so much larger.
FIRST_BYTES: Final = 8 << 10     # The first alerts of a name have this much, which is some six.
SAMPLE_ALERTS: Final = 64        # A flood's usual labels are worked out from each so many alerts.

# What is little
SMALL_GROUP_ALERTS: Final = 350  # A larger group never waits for its flush.
FEW_FLUSHES: Final = 200         # Each route may always have so many under way.
FEW_ENTRIES: Final = 2000        # Each receiver may always have so many in the notification log.
FEW_TARGETS: Final = 5000        # The inhibition rules may always remember so many verdicts.
FEW_CHARS: Final = 32 << 10      # A message about alerts with no more text is made unasked.
LEAST_CHARS: Final = 4 << 10     # A text of a larger one may always be so long, or list one alert.
LEAST_BYTES: Final = 2 << 20     # A request may always take so much, so that a full node still answers.

# Times
MEASURED_BYTES: Final = 256 << 10  # While accounts are kept, memory is measured after so much of new alerts.
LIMIT_HOLDS_S: Final = 1         # The limit is read again after this time.
CLAIM_S: Final = 5               # Work has taken what it has claimed after this time, so a measurement shows it.
TURN_S: Final = 0.05             # Flushes that wait are looked at this often.
RELIEF_S: Final = 10             # At FLOOD_LINE, resolved alerts are removed this often.
LONG_WAIT_S: Final = 30          # The health check warns of flushes that have waited this long.
# fmt: on
