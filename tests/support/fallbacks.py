"""Nodes whose pager has a fallback, and the texts that a receiver of any kind gets."""

import email
import email.policy
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from urllib.parse import unquote_plus

from amfast.config.receivers.robots import ROBOTS
from amfast.model.notification import NotifyError
from amfast.receivers.mail.client import Format, Mail
from tests.support.every_kind import ACCEPTED, entry
from tests.support.nodes import Nodes
from tests.support.recording_server import Reply
from tests.support.services.base import Call, Service, as_text
from tests.support.services.hook import Hook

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
OTHER = {"i": "b", "g": "other"}
DOWN, REFUSED = as_text(503, "maintenance"), as_text(403, "wrong key")


@contextmanager
def with_pager_down(nodes: Nodes) -> Iterator[tuple[Nodes, Hook, Hook]]:
    """Start nodes, and give them with the mocks of their pager, which is down, and of its fallback."""
    pager, sms, _ = (nodes.serve(host, Hook) for host in ("pager", "sms", "third"))
    pager.outage = DOWN
    with nodes:
        yield nodes, pager, sms


def pager_down(size: int = 1, interval: str = "5m", config: str = CONFIG, extra: str = EXTRA):
    return with_pager_down(Nodes(config.replace("5m", interval), size, extra=extra))


def reason(sms: Hook) -> str:
    return sms.arrived[0].message["routeLabels"]["amfast_fallback_reason"]


def fail_only_a(nodes: Nodes) -> None:
    """Have the pager accept every message but those about the alert ``a``."""
    nodes.hosts["pager"].service.outage = None
    nodes.hosts["pager"].respond(as_text(500, "cannot store this"), containing='"i":"a"')


def fail_once(nodes: Nodes, then_s: float) -> None:
    """Have an alert fire for 20 s while the pager is down, and wait until so long after its start."""
    nodes.post(A)
    nodes.pass_s(20)
    nodes.post(A, ends_in_s=0)
    nodes.pass_s(then_s - 20)


def regroup(nodes: Nodes) -> None:
    nodes.config = nodes.config.replace("group_by: [g]", "group_by: [i]")
    nodes.reload()


class Everything(Service):
    """Accepts the requests and mails of every kind, and keeps them as text."""

    text = ""

    def answer(self, call: Call) -> Reply:
        self.text += " ".join(call.query.values()) + unquote_plus(call.body.decode())
        is_feishu = "msg_type" in self.text
        return 200, {"Content-Type": "application/json"}, '{"code": 0}' if is_feishu else ACCEPTED[2]

    async def send(self, _config: object, mail: Mail) -> Mapping[str, NotifyError]:
        message = email.message_from_bytes(await mail.render(Format()), policy=email.policy.default)
        self.text += message["Subject"] + message.get_body().get_content()
        return {}


@contextmanager
def of_kind(
    kind: str, receiver: str, keys: str = "", extra: str = "", config: str = CONFIG
) -> Iterator[tuple[Nodes, Everything]]:
    """A node on which ``pager`` or ``sms`` is of this kind. For ``sms``, the pager rejects all and falls back to it.

    ``keys`` are for the integration, and ``extra`` is for its receiver in ``amfast.yml``.
    """
    own = ""
    if kind in ROBOTS:
        extra = f"{kind}_configs: [{{url: 'http://robot/'}}]"
    else:
        address = "token: t0k3n, user_key: us3r" if kind == "pushover" else entry(kind, 1, "")
        own = f"{kind}_configs: [{{{address.replace('127.0.0.1', 'service')}, {keys}}}]"
    fallback = "pager: {fallback: sms}, " if receiver == "sms" else ""
    config = config.replace(f"webhook_configs: [{{url: 'http://{receiver}/'}}]", own).replace(": 5m", ": 5s")
    nodes = Nodes(config, extra=f"receivers: {{{fallback}{receiver}: {{{extra}}}}}")
    everything = nodes.mail = nodes.serve("service", Everything)
    nodes.hosts["robot"] = nodes.hosts["api.pushover.net"] = nodes.hosts["service"]
    nodes.serve("pager", Hook).outage = REFUSED
    with nodes:
        yield nodes, everything
