"""What the services document about their limits, and what the manual says that a node makes of them."""

from collections.abc import Mapping
from typing import Final, NamedTuple

from tests.blackbox.plan import Outlet, Receiver


class Period(NamedTuple):
    count: int
    length_s: float

    @property
    def shared(self) -> int:
        """The number of messages that is not reserved for new critical alerts."""
        return self.count * 4 // 5

    def room(self, reserves: float) -> int:
        """The number of messages that leaves so many fifths free. A part of a fifth is rounded down."""
        whole, part = divmod(reserves, 1)
        return self.count * (5 - int(whole)) // 5 - int(self.count * part / 5)


COSTLY: Final[Mapping[str, tuple[Period, ...]]] = {
    "dingtalk": (Period(20, 60),),
    "discord": (Period(30, 60),),
    "feishu": (Period(100, 60),),
    "msteams": (Period(60, 30),),
    "msteamsv2": (Period(25, 300),),
    "telegram": (Period(20, 60),),
    "wechat": (Period(30, 60), Period(1000, 3600)),
    "wecom": (Period(20, 60),),
}
"""To exceed the count of one of these periods costs a ban, a silent loss or a long pause."""
PAUSING: Final = frozenset({*COSTLY, "slack", "rocketchat", "email", "webex"})
"""A refusal of these kinds is meant for all messages. The mock of mail refuses only connections."""
CHATS: Final = frozenset({*COSTLY, "slack", "rocketchat", "mattermost", "webex"})
"""These kinds get notices."""
WITH_INCIDENTS: Final = frozenset({"pagerduty", "opsgenie", "victorops", "incidentio", "jira", "webhook"})
"""These kinds may keep an incident for each group, which is closed even while its alerts are muted."""
REFUSING: Final = frozenset({"discord", "msteams", "rocketchat", "telegram"})
"""These only refuse what exceeds their rate, so only a backlog has to leave its reserve."""
AT_ONCE: Final[Mapping[str, int]] = {"pushover": 2, "rocketchat": 2, "email": 100}
"""These kinds get only so many requests at the same time."""
_WITH_MARGIN: Final[Mapping[str, tuple[Period, ...]]] = {"dingtalk": (Period(18, 60),)}
_ANNOUNCED: Final[Mapping[str, tuple[Period, ...]]] = {"rocketchat": (Period(10, 60),)}
"""A server that enforces one of these rates says so in its answers."""


def periods_kept(receiver: Receiver, outlet: Outlet) -> tuple[Period, ...]:
    """Return the periods for which a notification may wait although the service has refused nothing."""
    kind = outlet.server.kind
    of_service = _WITH_MARGIN.get(kind) or COSTLY.get(kind, ())
    if receiver.pace == "off":
        return ()
    if receiver.pace is not None:
        own = Period(*receiver.pace)
        per_second = own.count / own.length_s
        return own, *(period for period in of_service if per_second < 1.2 * period.count / period.length_s)
    if outlet.server.is_strict and kind in _ANNOUNCED:
        return _ANNOUNCED[kind]
    return of_service
