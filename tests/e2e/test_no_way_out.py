"""A node with receivers of every kind, on a machine that loses its network and gets it back."""

import json
import re
import ssl
from collections import Counter
from contextlib import ExitStack
from pathlib import Path
from typing import TYPE_CHECKING

import pytest

from amfast.config.receivers import BUILT
from tests.support.certificates import Authority
from tests.support.every_kind import Friendly
from tests.support.mail_server import RecordingMailServer
from tests.support.name_server import ASKING_IT, NameServer
from tests.support.ports import free_port
from tests.support.recording_server import Neighbourhood
from tests.support.seclusion import dialled, seclude
from tests.support.waiting import eventually

from .api import alert, in_seconds
from .node import Place, RestartableNode
from .settings import RSS_GROWTH_MAX_KIB

if TYPE_CHECKING:
    from tests.support.programs import Programs
    from tests.support.sink import Sink

ENTRIES = {
    "webhook": "url: 'https://hooks.example/'",
    "email": "to: a@b.example, from: c@d.example, smarthost: 'smtp.example:587', require_tls: false",
    "pagerduty": "routing_key: k",
    "opsgenie": "api_key: k",
    "wechat": "api_secret: s, corp_id: c, agent_id: a, to_user: u",
    "slack": "api_url: 'https://hooks.slack.com/services/T/B/X'",
    "victorops": "api_key: k, routing_key: r",
    "pushover": "token: t, user_key: u",
    "sns": "topic_arn: 'arn:aws:sns:us-east-1:1:t', sigv4: {region: us-east-1, access_key: a, secret_key: s}",
    "telegram": "bot_token: t, chat_id: 1",
    "discord": "webhook_url: 'https://discord.com/api/webhooks/1/T'",
    "webex": "room_id: r, http_config: {authorization: {credentials: c}}",
    "msteams": "webhook_url: 'https://x.webhook.office.com/1'",
    "msteamsv2": "webhook_url: 'https://x.logic.azure.com/1'",
    "jira": "project: P, issue_type: Bug, api_url: 'https://x.atlassian.net/rest/api/2'",
    "incidentio": "url: 'https://api.incident.io/v2/alert_events/alertmanager/1', alert_source_token: t",
    "rocketchat": "token: t, token_id: i, channel: c",
    "mattermost": "webhook_url: 'https://mattermost.example/hooks/1'",
}
"""Each kind at its own address if it has one. They are used only where nothing leads to them."""
ROUTE = "route: {receiver: all, group_by: [case], group_wait: 0s, group_interval: 1s, repeat_interval: 1s}"
GROUPS = "alertmanager_dispatcher_aggregation_groups"


def config_of(near: str) -> str:
    """A configuration with one receiver that has every kind of integration."""
    lines = [ROUTE, "receivers:", "- name: all"]
    for kind in sorted(BUILT):
        close = f"{{url: '{near}'}}, " if kind == "webhook" else ""
        lines.append(f"  {kind}_configs: [{close}{{send_resolved: true, {ENTRIES[kind]}}}]")
    return "\n".join(lines)


def footprint(node: RestartableNode) -> tuple[int, int]:
    """Memory in KiB, and open files."""
    return node.resident_kib(), len(list(Path(f"/proc/{node.program.pid}/fd").iterdir()))


class FarAway:
    """All places that were asked for, found at last."""

    def __init__(self, names: NameServer, authority: Authority) -> None:
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(*authority.sign("outside", dns=tuple(names.asked)))
        self._web, self._mail = Friendly(tls=tls, tls_port=443), RecordingMailServer(port=587)
        self.close = Neighbourhood([self._web, self._mail]).close
        names.answers = True

    def notified_of(self, case: str) -> set[str]:
        """The hosts that were notified of a case."""
        notified = {dict(event["headers"])["host"] for event in self._web.seen if case in json.dumps(event)}
        return notified | {"smtp.example" for event in self._mail.seen if case in event["body"]}


def test_without_a_network_the_local_receiver_is_notified_of_everything_and_all_others_once_it_is_back(
    programs: Programs, sink: Sink, tmp_path: Path
) -> None:
    if reason := seclude():
        pytest.skip(f"a network without a way out {reason}")
    authority = Authority(tmp_path)
    resolver = tmp_path / "resolv.conf"
    resolver.write_text("nameserver 127.0.0.1\n")
    trust = ("env", f"SSL_CERT_FILE={authority.file}", "AWS_EC2_METADATA_DISABLED=true")
    place = Place("127.0.0.1", free_port(), free_port(), (*ASKING_IT, str(resolver), *trust))
    config = config_of(sink.url().replace("127.0.0.1", "localhost"))
    node = RestartableNode(programs, "node", "amfast", config, place=place)
    with ExitStack() as stack:
        names = NameServer()
        stack.callback(names.close)

        node.start([])
        node.wait_ready(1)
        node.api.post_alerts(alert("lasting"), alert("passing"))
        sink.wait_for("passing")
        sink.wait_for("lasting", 2)
        memory_kib, files = footprint(node)
        node.api.post_alerts({**alert("passing"), "endsAt": in_seconds(0)})
        eventually(lambda: sink.statuses("passing")[-1] == "resolved", "the near one gets the resolution")
        sink.wait_for("lasting", 4, within_s=60)  # A flush that waits for a destination may take 20 s.
        assert footprint(node)[0] < memory_kib + RSS_GROWTH_MAX_KIB
        assert footprint(node)[1] < files + len(BUILT)

        node.terminate()
        notified = len(sink.of("lasting"))
        node.start()
        node.wait_ready(1)
        node.api.post_alerts(alert("lasting"))
        sink.wait_for("lasting", notified + 1)
        log = node.program.log_file.read_text()
        complaints = Counter(re.findall(r'msg="([^"]*)".* integration=(\S+) aggrGroup=(\S+)', log))
        flushes = (
            len(re.findall("Flush failed.*lasting", log)) + 2
        )  # one was cut off by the stop, one is under way
        assert max(complaints.values()) <= flushes, "each flush complains once of each integration"

        far = FarAway(names, authority)
        stack.callback(far.close)
        eventually(
            lambda: far.notified_of("lasting") == names.asked, "all others are notified of what still fires"
        )
        node.api.post_alerts({**alert("lasting"), "endsAt": in_seconds(0)})
        eventually(lambda: node.api.metric(GROUPS) == 0, "everybody got the resolution")
        assert sink.statuses("lasting")[-1] == "resolved"
        node.terminate()
    assert dialled() == sorted(f"the name {name}" for name in names.asked)
