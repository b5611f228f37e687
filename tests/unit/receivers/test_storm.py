"""2,000 alerts in 100 groups go through all kinds on two nodes, to mocks that enforce limits and rates."""

from collections import Counter
from collections.abc import Mapping
from email import message_from_bytes, policy
from pathlib import Path

import pytest

from amfast.config.receivers.email import EmailConfig
from amfast.model.notification import NotifyError
from amfast.receivers.mail.client import Format, Mail
from tests.support.aws import environment
from tests.support.nodes import Nodes
from tests.support.services import storm
from tests.support.services.hosts import Host
from tests.unit.notify.destinations import metrics

MAIL_BYTES = 200_000


class Mailbox:
    """Stands for a mail server with a limit, because sockets do not run on virtual time."""

    def __init__(self) -> None:
        self.subjects: list[str] = []
        self.largest = 0

    async def send(self, _config: EmailConfig, mail: Mail) -> Mapping[str, NotifyError]:
        content = await mail.render(Format(MAIL_BYTES))
        self.largest = max(self.largest, len(content))
        head = content.partition(b"\r\n\r\n")[0]
        self.subjects.append(message_from_bytes(head, policy=policy.default)["Subject"])
        return {}


def test_every_group_arrives_once_in_every_kind(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    for name, value in environment(tmp_path).items():
        monkeypatch.setenv(name, value)
    ports = {kind: 1000 + number for number, kind in enumerate(storm.KINDS)}
    config, extra = storm.files(ports)
    for kind, port in ports.items():
        config, extra = (text.replace(f"127.0.0.1:{port}", f"{kind}:80") for text in (config, extra))
    mailbox = Mailbox()

    nodes = Nodes(config, 2, extra=extra)
    nodes.mail = mailbox
    services = storm.services(lambda: nodes.elapsed_s)
    nodes.hosts |= {kind: Host(service, service.now_s) for kind, service in services.items()}
    nodes.hosts["api.pushover.net"] = nodes.hosts["pushover"]
    with nodes:
        lasting = {"startsAt": "2027-01-15T08:00:30Z", "endsAt": "2100-01-01T00:00:00Z"}
        alerts = [alert | lasting for alert in storm.alerts()]
        for node in range(2):
            assert nodes.request("POST", "/alerts", alerts, node)[0] == 200
        nodes.pass_s(1700)  # Teams needs six periods for the messages and their notice.
        assert metrics(nodes, "amfast_notifications_waiting") == [0] * 2
    texts = {kind: [one.text for one in service.arrived] for kind, service in services.items()}
    texts["email"] = mailbox.subjects
    assert (len(texts), sum(storm.SIZES)) == (21, 2000)
    once = Counter(range(100))
    found = {kind: storm.arrivals(some) for kind, some in texts.items()}
    assert {kind: (once - some, some - once) for kind, some in found.items() if some != once} == {}
    assert 90_000 < mailbox.largest < 100_000
    # Where a refusal costs only a retry, the node finds the limit by being refused.
    refused = {kind: set(service.causes) for kind, service in services.items() if service.refused}
    assert refused == {kind: {"rate"} for kind in refused}
    assert refused.keys() <= {"discord", "feishu", "jira", "msteams", "rocketchat", "slack", "telegram"}
    assert max(len(service.refused) for service in services.values()) < 120
    assert len(services["wechat"].calls) == 102, "one request for a token, and one notice"
