"""The codes by which a client tells apart errors that have the same status (docs/reference/api.md, Error codes)."""

from enum import StrEnum
from typing import Final

ERROR_HEADER: Final = "Amfast-Error"
"""The code travels in a header, because the bodies of errors have to stay as Alertmanager's are."""


class ErrorCode(StrEnum):
    """The values never change, while the wording of an error may."""

    UNKNOWN_PATH = "unknownPath"
    UNKNOWN_RECURRING_SILENCE = "unknownSeries"
    NO_ALERT = "noAlert"
    ONLY_MUTED = "onlyMuted"
    ALERTMANAGER_MEMBER = "alertmanagerMember"
    BAD_MATCHERS = "badMatchers"
    BAD_REPETITION = "badRepetition"
    BAD_TIME_ZONE = "badTimeZone"
    BAD_LAST_DAY = "badLastDay"
    CHANGED = "changed"
    EXISTS = "exists"
    BEHIND = "behind"
