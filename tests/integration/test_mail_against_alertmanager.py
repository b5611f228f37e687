"""A node and an Alertmanager mail two recipients, one of whom the server refuses for a while.

Debian's 0.25 is the partner unless ``AMFAST_ALERTMANAGER`` names another binary.
"""

import asyncio
import json
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

from tests.support.mail_server import MailServer, mail_server
from tests.support.reference import OurAlertmanager, ReferenceAlertmanager
from tests.support.waiting import until
from tests.support.web import ask

ANN, BOB = "ann@x.example", "bob@x.example"
GROUPS = [f"{number:02}" for number in range(20)]
CONFIG = """
route: {receiver: team, group_by: [g], group_wait: 0s}
receivers:
- name: team
  email_configs:
  - to: ann@x.example, bob@x.example
    from: am@x.example
    smarthost: 127.0.0.1:PORT
    require_tls: false
    headers: {Subject: '{{ .GroupLabels.g }}'}
"""


@asynccontextmanager
async def refusing(
    kind: type[ReferenceAlertmanager], folder: Path
) -> AsyncIterator[tuple[ReferenceAlertmanager, MailServer]]:
    """Yield a node whose groups have all had a first attempt, and the server that refuses Ann."""
    async with mail_server(refused={ANN: "450 4.2.0 try later"}) as server:
        node = await asyncio.to_thread(kind, folder, CONFIG.replace("PORT", str(server.port)))
        try:
            await asyncio.to_thread(node.post_alerts, [{"labels": {"g": one}} for one in GROUPS])
            await until(lambda: server.refusals >= len(GROUPS))
            yield node, server
        finally:
            await asyncio.to_thread(node.close)


def subjects(server: MailServer, recipient: str) -> list[str]:
    return sorted(mail.message["Subject"] for mail in server.mails if recipient in mail.recipients)


def groups_in_history(node: ReferenceAlertmanager, event: str) -> set[str]:
    answer = ask(int(node.url.rpartition(":")[2]), "GET", f"/api/v2/history?event={event}&limit=1000")
    return {entry["group"]["labels"]["g"] for entry in json.loads(answer.body)["entries"]}


def successful_attempts(node: ReferenceAlertmanager) -> float:
    failed = node.metric('alertmanager_notification_requests_failed_total{integration="email"}')
    return node.metric('alertmanager_notification_latency_seconds_count{integration="email"}') - failed


def test_the_node_mails_the_other_at_once_and_counts_as_notified_only_when_both_have_the_mail(
    tmp_path: Path,
) -> None:
    async def main() -> None:
        async with refusing(OurAlertmanager, tmp_path) as (node, server):
            await until(lambda: subjects(server, BOB) == GROUPS)
            await until(
                lambda: groups_in_history(node, "failed") | groups_in_history(node, "notified") == {*GROUPS}
            )
            assert groups_in_history(node, "notified") == set()
            server.refused = {}
            await until(lambda: groups_in_history(node, "notified") == {*GROUPS})
            assert (subjects(server, ANN), subjects(server, BOB)) == (GROUPS, GROUPS)
            assert successful_attempts(node) == len(GROUPS)

    asyncio.run(main())


def test_alertmanager_mails_nobody_until_the_server_accepts_both(tmp_path: Path) -> None:
    async def main() -> None:
        async with refusing(ReferenceAlertmanager, tmp_path) as (_, server):
            assert server.mails == []
            server.refused = {}
            await until(lambda: subjects(server, ANN) == subjects(server, BOB) == GROUPS)

    asyncio.run(main())
