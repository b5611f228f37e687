"""The notification that an integration gets, and the error by which it reports a failed attempt."""

import re
from collections.abc import Mapping, Sequence
from contextvars import ContextVar
from dataclasses import dataclass, field
from enum import IntEnum
from functools import lru_cache
from typing import Final, Literal, Protocol

from amfast.model.flush_alerts import Alerts
from amfast.model.labels import Labels
from amfast.model.notice import Notice
from amfast.model.rate import Rate
from amfast.model.suspects import Suspect

FailureReason = Literal[
    "other",
    "clientError",
    "serverError",
    "contextCanceled",
    "contextDeadlineExceeded",
    "authError",
    "rateLimited",
]
FailureCause = Literal[
    "templateError",
    "fileReadError",
    "configError",
    "encodingError",
    "requestError",
    "missingContext",
    "contextDeadlineExceeded",
]
"""What is behind a failure with the reason ``other``. Only the metrics show it, and it decides nothing."""
ESCALATION_LABEL: Final = "amfast_escalated_after"
"""The notifications of a receiver with ``min_age`` have that duration in this route label, such as ``15m``."""


class Need(IntEnum):
    """How much an alert needs the attention of whoever reads a message. Lower comes first."""

    UNANSWERED = 0
    REMINDED = 1
    """Its acknowledgement has ended, so somebody has known of it."""
    REFIRING = 2
    """It is acknowledged, but was last sent as resolved."""
    MISSED = 3
    """It is sent as firing, but has ended before anybody was notified of it."""
    PAGED = 4
    """The message is for a fallback, and the receiver that fails has got this alert before."""
    ACKNOWLEDGED = 5


@dataclass(slots=True, eq=False)
class Notification:
    """One flush of one group to one integration. All attempts get the same object, and leave notes in it."""

    receiver: str
    group_key: str
    group_labels: Labels
    route_labels: Labels
    alerts: Alerts
    reason: str
    external_url: str
    now_ns: int
    """The time of the flush."""
    kept: dict[str, str] = field(default_factory=dict)
    """What the integration stores in the notification log for the group's next notification."""
    known_firing: Sequence[int] = ()
    """The hashes of the alerts that the integration's last message had as firing."""
    known_resolved: Sequence[int] = ()
    """The hashes of the alerts that were resolved in that message already."""
    is_repeat_due: bool = False
    """Whether the last message that listed all alerts is older than the repeat interval."""
    must_be_noticed: bool = False
    """Whether it pages somebody on call, so that it must not be the silent edit of an earlier message."""
    needs: Mapping[int, Need] = field(default_factory=dict)
    """By their hashes, the needs of the group's alerts. A firing one that is missing here is unanswered."""
    aggregation: str = ""
    """See :attr:`amfast.dispatch.route.Route.aggregation`."""
    done: set[str] = field(default_factory=set)
    """What earlier attempts have achieved, such as recipients reached, so that a retry does only the rest."""
    secrets: set[str] = field(default_factory=set, repr=False)
    """Secrets that templates have rendered, which errors must not show."""
    trouble: str = ""
    """A warning for the log about an attempt that has succeeded nevertheless. It shows no secret."""
    wrote_nothing: bool = False
    """Whether the service had nothing that a resolution could end, so that only a search was made."""
    announced_rate: Rate | None = None
    """The rate limit that the service has named in its answer. Its period is 0 if the answer does not show it."""
    listed: frozenset[int] | None = None
    """The hashes of its alerts, if the message has listed only changes. It is then no repeat of the others."""
    is_cut: bool = False
    """Whether the message had no room for all its alerts, and has only counted some."""
    whole_group: Alerts | None = None
    """All alerts, if ``alerts`` has only those that have changed."""
    is_edited: bool = False
    """Whether an attempt has changed the earlier message, so that a retry has only the reply left to post."""
    notice: Notice | None = None
    """If this is set, it is sent in place of the alerts, which then only choose the address."""
    lines_shown: int = 0
    """How many lines of the notice the message has had room for."""
    built: object | None = field(default=None, init=False, repr=False)
    """What an attempt has built at some cost, for the next one. It may be dropped at any time."""

    def need_of(self, alert_hash: int) -> Need:
        return self.needs.get(alert_hash, Need.UNANSWERED)

    @property
    def group_alerts(self) -> Alerts:
        """The alerts that decide the status of the message, whether it lists them or not."""
        return self.alerts if self.whole_group is None else self.whole_group

    @property
    def lists_only_recoveries(self) -> bool:
        """Whether the group fires, although no alert of the message does."""
        return self.whole_group is not None and bool(self.whole_group.firing) and not self.alerts.firing


@lru_cache(1_000)
def receiver_seen(name: str) -> str:
    """The name of a receiver in notifications, quoted as Go's ``regexp.QuoteMeta`` quotes it."""
    return re.sub(r"[\\.+*?()|\[\]{}^$]", r"\\\g<0>", name)


ANSWER_S: Final[ContextVar[float]] = ContextVar("answer_s", default=60.0)
"""How long a server may take in this attempt to answer, where the configuration sets no limit."""
STEP_SHARE: Final = 0.9
"""One step may take this share of an attempt's time, so that the attempt can end with what the step has found."""
MAIL_MIN_S: Final = 60.0
"""A mail server gets this long however near the next flush is. It may delay unknown clients, or scan for viruses."""


class NotifyError(Exception):
    """An attempt that failed. ``retry`` says whether trying again can help; the text shows no secret.

    ``after_s`` is how long the server asks us to wait before a retry. ``is_unanswered`` says that the request has
    left the node, so that the service may have taken the message. ``may_have_arrived`` also holds if a gateway has
    answered that it got no answer.
    """

    def __init__(
        self,
        text: str,
        *,
        retry: bool,
        reason: FailureReason = "other",
        after_s: float = 0.0,
        is_unanswered: bool = False,
        suspect: Suspect | None = None,
        cause: FailureCause | None = None,
    ) -> None:
        super().__init__(text)
        self.retry = retry
        self.reason = reason
        self.cause = cause
        self.after_s = after_s
        self.suspect = suspect
        self.status = 0
        """The HTTP status, if that is what the error reports."""
        self.is_unanswered = self.may_have_arrived = is_unanswered
        self.is_ambiguous = reason == "serverError"
        """Whether a server has failed, as with 500 or 502, without saying that it has done nothing with the message."""
        self.is_too_large = False
        self.is_misdirected = reason == "authError"
        """Whether the credentials or the address were refused, which says nothing against the message."""
        self.is_of_credentials = reason == "authError"
        """Whether the credentials were refused as such, and not only for this address, as they may be with 403."""
        self.is_crowded = False
        """Whether the server takes no more connections than the node has open."""
        self.is_partial = False
        """Whether other recipients have the message, so that the service works."""

    def reworded(self, text: str) -> NotifyError:
        """The same failure with another text."""
        error = NotifyError(text, retry=self.retry)
        vars(error).update(vars(self))
        return error

    @property
    def is_unreached(self) -> bool:
        """Whether the service has given no answer, so that the cause may be the node's own network."""
        return self.retry and self.reason in ("other", "contextCanceled", "contextDeadlineExceeded")

    @property
    def is_too_many(self) -> bool:
        """Whether the service works, and asks the node to slow down."""
        return self.retry and self.reason == "rateLimited"


class Integration(Protocol):
    """One destination of a receiver, such as its first webhook."""

    @property
    def kind(self) -> str:
        """``webhook``, ``email`` …: the integration's name in the log, the metrics and log entries."""
        ...

    @property
    def index(self) -> int:
        """Position within the receiver's list of this kind."""
        ...

    @property
    def send_resolved(self) -> bool: ...

    async def notify(self, notification: Notification) -> None:
        """Make one attempt. Raises NotifyError."""
        ...

    def shown_text(self, notification: Notification) -> str:
        """Return the texts and links that readers of a channel would see of this message, or "" if they are unknown.

        Nothing is sent, and the notification stays as it is.
        """
        ...
