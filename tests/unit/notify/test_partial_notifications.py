"""Whole nodes that mail two recipients, one of whom the server refuses for longer than a flush lasts."""

import re
from collections import defaultdict
from collections.abc import Mapping

import pytest
from aiosmtplib import SMTPResponseException

from amfast.config.receivers.email import EmailConfig
from amfast.daemon import app
from amfast.model.notification import NotifyError
from amfast.receivers.mail.client import Format, Mail
from amfast.receivers.mail.errors import UnconfirmedError, refusal
from tests.support.nodes import Nodes
from tests.support.notification_log import LogKey

ANN, BOB = "ann@x.example", "bob@x.example"
CONFIG = f"""
route: {{receiver: team, group_by: [team], group_wait: 10s, group_interval: 5m, repeat_interval: 4h}}
receivers:
- name: team
  email_configs:
  - to: {ANN}, {BOB}
    from: am@x.example
    smarthost: mail.invalid:25
    send_resolved: true
    html: ''
    headers: {{Subject: '{{{{ range .Alerts }}}}{{{{ .Labels.n }}}} {{{{ .Status }}}};{{{{ end }}}}'}}
"""
KEY = LogKey(b'{}:{team="a"}', "team", "email", 0)
ONE, TWO = {"team": "a", "n": "1"}, {"team": "a", "n": "2"}
FLUSHES_S = 1000
"""Time for three flushes."""


class Mailboxes:
    """A mail client that keeps the subjects for each recipient, unless the mailbox is full."""

    def __init__(self) -> None:
        self.full = {ANN}
        self.subjects: defaultdict[str, list[str]] = defaultdict(list)

    async def send(self, config: EmailConfig, mail: Mail) -> Mapping[str, NotifyError]:
        assert mail.recipients, "servers refuse a mail to nobody"
        subject = re.findall("Subject: (.*);", (await mail.render(Format())).decode())[0]
        for one in set(mail.recipients) - self.full:
            self.subjects[one].append(subject)
        error = refusal(config.smarthost, "the recipient", SMTPResponseException(450, "4.2.2 mailbox full"))
        return {one: error for one in mail.recipients if one in self.full}


@pytest.fixture
def boxes(monkeypatch: pytest.MonkeyPatch) -> Mailboxes:
    made = Mailboxes()
    monkeypatch.setattr(app, "SmtpPool", lambda _tokens: made)
    return made


def fire(nodes: Nodes, *alerts: Mapping[str, str]) -> None:
    nodes.post(*alerts, ends_in_s=1_000_000)
    nodes.pass_s(FLUSHES_S)


def resolve(nodes: Nodes, *alerts: Mapping[str, str]) -> None:
    nodes.post(*alerts, ends_in_s=0, began_s=FLUSHES_S)
    nodes.pass_s(FLUSHES_S)


def test_each_recipient_gets_one_mail_and_the_log_is_written_when_all_have_it(boxes: Mailboxes) -> None:
    with Nodes(CONFIG) as nodes:
        log = nodes.nodes[0].app.nflog
        fire(nodes, ONE)
        assert (boxes.subjects, log.peek(KEY)) == ({BOB: ["1 firing"]}, None)
        boxes.full.clear()
        nodes.pass_s(FLUSHES_S)
        assert boxes.subjects == {ANN: ["1 firing"], BOB: ["1 firing"]}
        assert log.peek(KEY) is not None


def test_the_others_are_notified_of_every_change_meanwhile(boxes: Mailboxes) -> None:
    with Nodes(CONFIG) as nodes:
        fire(nodes, ONE)
        fire(nodes, TWO)
        resolve(nodes, ONE)
        resolve(nodes, TWO)
        fire(nodes, ONE)
        assert boxes.subjects[BOB] == [
            "1 firing",
            "1 firing;2 firing",
            "1 resolved;2 firing",
            "1 resolved;2 resolved",
            "1 firing;2 resolved",
        ]
        boxes.full.clear()
        nodes.pass_s(FLUSHES_S)
        assert (boxes.subjects[ANN], len(boxes.subjects[BOB])) == (["1 firing;2 resolved"], 5)


def test_a_recipient_who_got_the_resolution_is_notified_when_the_alert_fires_again(boxes: Mailboxes) -> None:
    with Nodes(CONFIG) as nodes:
        boxes.full.clear()
        fire(nodes, ONE)
        boxes.full.add(ANN)
        resolve(nodes, ONE)
        fire(nodes, ONE)
        assert boxes.subjects[BOB] == ["1 firing", "1 resolved", "1 firing"]


def test_an_alert_that_fires_again_is_mailed_again_without_send_resolved(boxes: Mailboxes) -> None:
    with Nodes(CONFIG.replace("send_resolved: true", "send_resolved: false")) as nodes:
        fire(nodes, ONE, TWO)
        resolve(nodes, TWO)
        resolve(nodes, ONE)
        fire(nodes, ONE)
        assert boxes.subjects[BOB] == ["1 firing;2 firing", "1 firing"]


def test_an_alert_that_ends_while_it_is_silenced_is_resolved_for_the_others_afterwards(
    boxes: Mailboxes,
) -> None:
    with Nodes(CONFIG) as nodes:
        fire(nodes, ONE)
        nodes.silence('n="1"', for_s=2 * FLUSHES_S)
        resolve(nodes, ONE)
        assert boxes.subjects[BOB] == ["1 firing"]
        nodes.pass_s(2 * FLUSHES_S)
        assert boxes.subjects[BOB] == ["1 firing", "1 resolved"]


def test_the_others_get_repeats_of_what_fires_and_none_of_what_is_resolved(boxes: Mailboxes) -> None:
    with Nodes(CONFIG.replace("4h", "30m")) as nodes:
        fire(nodes, ONE)
        nodes.pass_s(3600)
        resolve(nodes, ONE)
        nodes.pass_s(3600)
        assert boxes.subjects[BOB] == ["1 firing"] * 3 + ["1 resolved"]


def test_a_reload_sends_no_copy_and_one_that_drops_the_recipient_ends_the_attempts(boxes: Mailboxes) -> None:
    with Nodes(CONFIG) as nodes:
        fire(nodes, ONE)
        nodes.reload()
        nodes.pass_s(FLUSHES_S)
        assert boxes.subjects == {BOB: ["1 firing"]}
        nodes.config = CONFIG.replace(f"{ANN}, ", "")
        nodes.reload()
        nodes.pass_s(FLUSHES_S)
        assert boxes.subjects == {BOB: ["1 firing"] * 2}, "other recipients are another destination"
        assert nodes.nodes[0].app.nflog.peek(KEY) is not None


def test_a_cluster_mails_the_others_once(boxes: Mailboxes) -> None:
    with Nodes(CONFIG, nodes=3) as nodes:
        fire(nodes, ONE)
        boxes.full.clear()
        nodes.pass_s(FLUSHES_S)
        assert boxes.subjects == {ANN: ["1 firing"], BOB: ["1 firing"]}


def test_a_partial_notification_of_a_group_that_is_gone_is_forgotten_in_the_end(boxes: Mailboxes) -> None:
    with Nodes(CONFIG) as nodes:
        log = nodes.nodes[0].app.nflog
        fire(nodes, ONE)
        nodes.config = CONFIG.replace("group_by: [team]", "group_by: [n]")
        boxes.full.add(BOB)
        nodes.reload()
        resolve(nodes, ONE)
        assert log.record_of(KEY).partial is not None
        nodes.pass_s(86_400)
        assert log.record_of(KEY).partial is None


def spread(nodes: Nodes, hosts: int) -> None:
    """Let one host after the other fail, 20 s apart."""
    for host in range(hosts):
        nodes.post({"team": "a", "n": str(host)}, ends_in_s=1_000_000)
        nodes.pass_s(20)


def test_the_others_get_changes_at_the_flushes_as_if_nobody_were_refused(boxes: Mailboxes) -> None:
    with Nodes(CONFIG, nodes=1) as nodes:
        spread(nodes, 4)
        assert boxes.subjects == {BOB: ["0 firing"]}
        nodes.pass_s(FLUSHES_S)
        assert boxes.subjects == {BOB: ["0 firing", "0 firing;1 firing;2 firing;3 firing"]}


def test_everybody_has_all_alerts_soon_after_the_refusal_ends(boxes: Mailboxes) -> None:
    with Nodes(CONFIG, nodes=1) as nodes:
        spread(nodes, 3)
        boxes.full.clear()
        nodes.pass_s(100)
        everything = "0 firing;1 firing;2 firing"
        assert boxes.subjects == {ANN: [everything], BOB: ["0 firing", everything]}
        nodes.pass_s(FLUSHES_S)
        assert boxes.subjects == {ANN: [everything], BOB: ["0 firing", everything]}


def test_a_mail_that_only_some_have_got_counts_against_a_pace(boxes: Mailboxes) -> None:
    with Nodes(CONFIG, extra="receivers: {team: {pace: 5/1m}}") as nodes:
        nodes.post(*[{"team": str(team), "n": "1"} for team in range(20)], ends_in_s=1_000_000)
        nodes.pass_s(60)
        assert len(boxes.subjects[BOB]) == 4
        nodes.pass_s(FLUSHES_S)
        assert len(boxes.subjects[BOB]) == 20


def test_a_recipient_who_got_the_resolution_hears_of_the_relapse_of_an_acknowledged_alert(
    boxes: Mailboxes,
) -> None:
    with Nodes(CONFIG) as nodes:
        boxes.full.clear()
        nodes.post(ONE)
        nodes.until(100)
        assert nodes.request("POST", "/acknowledgements?filter=n%3D1", {"createdBy": "bob"})[0] == 200
        boxes.full.add(ANN)
        nodes.until(300)
        nodes.post(ONE, ends_in_s=0)
        nodes.until(400)
        fire(nodes, ONE)
        resolve(nodes, ONE)
        assert boxes.subjects[BOB] == ["1 firing", "1 resolved", "1 firing", "1 resolved"]


def test_a_relapse_is_mailed_after_a_resolution_that_the_server_has_not_confirmed(boxes: Mailboxes) -> None:
    async def send_unconfirmed(config: EmailConfig, mail: Mail) -> None:
        await Mailboxes.send(boxes, config, mail)
        raise UnconfirmedError("the server closed the connection", retry=True)

    with Nodes(CONFIG) as nodes:
        boxes.full.clear()
        nodes.post(ONE)
        nodes.until(300)
        boxes.send = send_unconfirmed
        nodes.post(ONE, ends_in_s=0)
        nodes.until(400)
        del boxes.send
        fire(nodes, ONE)
        assert boxes.subjects[BOB][-2:] == ["1 resolved", "1 firing"]


def test_without_send_resolved_the_others_hear_of_the_next_episode_of_an_alert(boxes: Mailboxes) -> None:
    with Nodes(CONFIG.replace("send_resolved: true", "send_resolved: false")) as nodes:
        fire(nodes, ONE, TWO)
        resolve(nodes, ONE)
        fire(nodes, ONE)
        assert boxes.subjects[BOB] == ["1 firing;2 firing"] * 2


def test_the_others_are_paged_at_the_deadline_of_one_of_two_alerts(boxes: Mailboxes) -> None:
    with Nodes(CONFIG) as nodes:
        fire(nodes, ONE, TWO)
        nodes.request("POST", "/acknowledgements?filter=n%3D1", {"createdBy": "bob", "atMost": "10m"})
        nodes.pass_s(2 * FLUSHES_S)
        assert boxes.subjects[BOB] == ["1 firing;2 firing"] * 2


def test_the_others_get_their_repeats(boxes: Mailboxes) -> None:
    with Nodes(CONFIG.replace("repeat_interval: 4h", "repeat_interval: 12m")) as nodes:
        nodes.post(ONE)
        nodes.pass_s(2000)
        assert boxes.subjects[BOB] == ["1 firing"] * 3


def test_an_acknowledged_alert_is_not_repeated_beside_a_resolution_that_one_recipient_lacks(
    boxes: Mailboxes,
) -> None:
    with Nodes(CONFIG.replace("repeat_interval: 4h", "repeat_interval: 12m")) as nodes:
        nodes.post(ONE, TWO)
        nodes.until(100)
        nodes.request("POST", "/acknowledgements?filter=n%3D1", {"createdBy": "bob"})
        nodes.post(TWO, ends_in_s=0)
        nodes.until(2000)
        assert boxes.subjects[BOB] == ["1 firing;2 firing", "1 firing;2 resolved"]
