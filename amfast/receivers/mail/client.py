"""The interface between the email receiver and the network, which tests and dry runs replace."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Mapping, Sequence
from typing import NamedTuple, Protocol

from amfast.config.receivers.email import EmailConfig
from amfast.model.notification import NotifyError


class Credentials(NamedTuple):
    """An account on a mail server.

    The secrets are functions, so that a file is read only when a server asks for it. They may raise NotifyError.
    """

    user: str
    identity: str
    password: Callable[[], str]
    secret: Callable[[], str]


class Mail(NamedTuple):
    """A mail to deliver."""

    sender: str
    recipients: Sequence[str]
    render: Callable[[int], Awaitable[bytes]]
    """This renders the message as lines of ASCII. Its argument is the server's size limit, or 0 if there is none."""
    credentials: Credentials | None


class MailClient(Protocol):
    """A client that delivers mails."""

    async def send(self, config: EmailConfig, mail: Mail) -> Mapping[str, NotifyError]:
        """Deliver a mail to the smarthost of ``config``, and return the error of each refused recipient.

        Raises NotifyError if the mail as a whole fails.
        """
        ...
