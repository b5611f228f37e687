"""Words that the history has in the reasons and errors of notifications, and by which its readers know them.

Stored entries and other members have these words, so they never change.
"""

from typing import Final

NEVER_ARRIVED: Final = "never arrived, and the alerts have resolved meanwhile"
NEVER_CONFIRMED: Final = "never arrived as far as the node knows, and the alerts have resolved meanwhile"
"""The same after an attempt without an answer."""
WAITED_FOR_PERMIT: Final = "it waited for its turn"
"""This stands in place of an error if an alert was lost after a day in line."""
ENDED_IN_QUEUE: Final = ", late for alerts that have ended meanwhile"
"""The history has this after the reason of a notification, and explain looks for it."""
AS_FALLBACK: Final = ", as the fallback of "
"""The same for a notification of a fallback. The name of the receiver that has failed follows."""
CUT: Final = ", cut to fit"
"""The same, at the very end, for a message that has only counted some of its alerts."""
