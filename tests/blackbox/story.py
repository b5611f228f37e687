"""Records that are written by hand, for the tests of the rules."""

import json

from tests.blackbox import notice_reader
from tests.blackbox.draws import SPARE
from tests.blackbox.plan import Alert, Detail, Outage, Outlet, Receiver, Server, Setup
from tests.blackbox.record import Outcome, Post, Record, Request
from tests.blackbox.rules import violations
from tests.blackbox.spans import Span

FLUSH_S = 110
"""Alerts are posted at 100 s unless a test says otherwise, and ``group_wait`` is 10 s."""


class Story:
    """A record that is written by hand. It has one receiver with one integration, and lasts for 1,000 s."""

    def __init__(
        self,
        kind: str = "webhook",
        *,
        withheld: tuple[Detail, ...] = (),
        send_resolved: bool = True,
        is_strict: bool = True,
        **receiver_keys: object,
    ) -> None:
        self.outlet = Outlet(Server("chat", kind, is_strict), send_resolved, withheld=withheld)
        self.record = Record(Setup(1, (Receiver("ops", "ops", (self.outlet,), **receiver_keys),)), 1000)

    def fires(
        self,
        severity: str = "warning",
        begin_s: float = 100,
        end_s: float = 9000,
        group: str = "",
        **labels: str,
    ) -> Alert:
        number = len(self.record.posts)
        alert = Alert(f"g{number}n0", group or f"g{number}", severity, **labels)
        self.fires_again(alert, begin_s, end_s)
        return alert

    def fires_again(self, alert: Alert, begin_s: float, end_s: float = 9000) -> None:
        self.record.posts += [
            Post(begin_s, alert, begin_s, 9000, (0,)),
            Post(end_s, alert, begin_s, end_s, (0,)),
        ]

    def gets(
        self,
        at_s: float,
        alert: Alert,
        status: str = "firing",
        outcome: Outcome = "accepted",
        *,
        spare: bool = False,
    ) -> None:
        firing, resolved = ((alert,), ()) if status == "firing" else ((), (alert,))
        outlet = SPARE.outlets[0] if spare else self.outlet
        self.record.requests.append(Request(at_s, 0, outlet, firing, resolved, outcome, at_s + 0.05))

    def reads(self, at_s: float, *lines: str) -> None:
        """Have the channel accept a notice with these lines below its headline."""
        text = "\n".join(["30 messages are waiting for this channel's rate limit.", *lines])
        notice = notice_reader.read(Request(at_s, 0, self.outlet, (), ()), json.dumps({"text": text}))
        notice.outcome, notice.ended_s = "accepted", at_s + 0.05
        self.record.notices.append(notice)

    def fill(self, at_s: float, count: int, severity: str = "warning") -> None:
        """Have so many other alerts fire, and arrive in time at ``at_s``."""
        for _ in range(count):
            self.gets(at_s, self.fires(severity, at_s - 10))

    def is_down(self, begin_s: float, end_s: float, retry_after_s: int = 0) -> None:
        trouble = "maintenance" if retry_after_s else "refuses"
        self.record.outages.append(Outage(self.outlet.server, Span(begin_s, end_s), trouble, retry_after_s))

    def broken(self) -> set[str]:
        self.record.posts.sort(key=lambda post: post.at_s)
        self.record.requests.sort(key=lambda request: request.at_s)
        return {violation.rule for violation in violations(self.record)}
