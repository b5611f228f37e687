"""Sends a notification through the email receiver."""

import asyncio

import pytest

from amfast.config.addresses import HostPort
from amfast.config.receivers.email import EmailConfig
from amfast.model.notification import Notification, NotifyError
from amfast.receivers.email import Email
from amfast.receivers.mail import connection, pool
from amfast.receivers.mail.pool import SmtpPool
from tests.support.alerts import alert
from tests.support.http import at_once, notification
from tests.support.mail_server import Mail, MailServer, mail_server
from tests.support.templates import renderer
from tests.support.waiting import PATIENCE_S


@pytest.fixture(autouse=True)
def has_patience(monkeypatch: pytest.MonkeyPatch) -> None:
    """Keep connections reusable, even if the machine is busy for seconds."""
    for module, name in ((connection, "REUSED_REPLY_S"), (pool, "IDLE_S")):
        monkeypatch.setattr(module, name, PATIENCE_S)


def email(server: MailServer, **config: object) -> Email:
    values = {"to": "a@x.example", "sender": "am@x.example", "require_tls": False} | config
    values.setdefault("smarthost", HostPort("127.0.0.1", str(server.port)))
    return Email(EmailConfig(**values), 0, SmtpPool(), renderer(), at_once)


def mailed(notified: Notification | None = None, *, config: dict | None = None, **server: object) -> Mail:
    """Notify once, and return the one mail that the server accepted."""

    async def main() -> Mail:
        async with mail_server(**server) as there:
            await email(there, **(config or {})).notify(notified or notification(alert(alertname="X")))
            assert len(there.mails) == 1
            return there.mails[0]

    return asyncio.run(main())


def refused(*, config: dict | None = None, **server: object) -> NotifyError:
    with pytest.raises(NotifyError) as caught:
        mailed(config=config, **server)
    return caught.value
