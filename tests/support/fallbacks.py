"""A node whose pager has a fallback, and ways to make that pager fail."""

import email
import email.policy
from collections.abc import Mapping
from typing import Any
from urllib.parse import unquote_plus

from amfast.client.answers import Answer
from amfast.model.notification import NotifyError
from amfast.receivers.mail.client import Format, Mail
from tests.support.every_kind import ACCEPTED
from tests.support.recording_server import Reply
from tests.support.services.base import Call, as_text
from tests.support.small_cluster import DeliveryCluster, Hook
from tests.support.virtual import VirtualClock

CONFIG = """
route: {receiver: pager, group_by: [g], group_wait: 0s, group_interval: 5m, repeat_interval: 1h}
receivers:
- {name: pager, webhook_configs: [{url: 'http://pager/'}]}
- {name: sms, webhook_configs: [{url: 'http://sms/'}]}
- {name: third, webhook_configs: [{url: 'http://third/'}]}
inhibit_rules: [{source_matchers: [i=source], target_matchers: [i=a]}]
"""
EXTRA = "receivers: {pager: {fallback: sms, fallback_after: 2m}, sms: {fallback: third, fallback_after: 10s}}"
A, B = {"i": "a"}, {"i": "b"}
DOWN, REFUSED = as_text(503, "maintenance"), as_text(403, "wrong key")


class Site(DeliveryCluster):
    """A cluster whose pager is down."""

    def __init__(
        self,
        clock: VirtualClock,
        nodes: int = 1,
        interval: str = "5m",
        config: str = CONFIG,
        extra: str = EXTRA,
    ) -> None:
        self.pager, self.sms, self.third = (Hook(lambda: clock.elapsed_s) for _ in range(3))
        self.pager.outage = DOWN
        services = {"pager": self.pager, "sms": self.sms, "third": self.third}
        super().__init__(clock, config.replace("5m", interval), services, nodes, extra)

    @property
    def reason(self) -> str:
        return self.sms.arrived[0].message["routeLabels"]["amfast_fallback_reason"]


class Everything:
    """Takes the requests and mails of every kind, and keeps them as text."""

    def __init__(self) -> None:
        self.text = ""

    async def request(self, _method: str, url: str, *, body: bytes | None, **_more: Any) -> Answer:
        if url.startswith("http://pager"):
            return Answer(403, b"wrong key", {})
        self.text += unquote_plus(url + (body or b"").decode())
        accepted = (
            '{"code": 0}' if "msg_type" in self.text else ACCEPTED[2]
        )  # Feishu has a verdict of its own.
        return Answer(200, accepted.encode(), {"content-type": "application/json"})

    async def send(self, _config: object, mail: Mail) -> Mapping[str, NotifyError]:
        message = email.message_from_bytes(await mail.render(Format()), policy=email.policy.default)
        self.text += message["Subject"] + message.get_body().get_content()
        return {}


ROBOTS = ("dingtalk", "feishu", "wecom")
OTHER = {"i": "b", "g": "other"}


class Choosy(Hook):
    """Takes every message but those about the alert ``a``."""

    refusal = as_text(500, "cannot store this")

    def answer(self, call: Call) -> Reply:
        is_about_a = any(alert["labels"]["i"] == "a" for alert in call.json()["alerts"])
        return self.refusal if is_about_a else super().answer(call)


def choosy_pager(site: Site) -> Choosy:
    pager = Choosy(lambda: site.clock.elapsed_s)
    for node in site.nodes:
        node.services["pager"] = pager
    return pager


async def fail_once(site: Site, then_s: float) -> None:
    """Have an alert fire for 20 s while the pager is down, and wait until a time."""
    site.post(A)
    await site.clock.sleep(20)
    site.post(A, is_resolved=True)
    await site.clock.sleep(then_s - 20)


async def regroup(site: Site) -> None:
    site.config = site.config.replace("group_by: [g]", "group_by: [i]")
    for node in site.nodes:
        await node.coordinator.reload()
