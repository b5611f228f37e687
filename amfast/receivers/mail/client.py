"""The interface between the email receiver and the network, which tests and dry runs replace."""

from collections.abc import Awaitable, Callable, Mapping
from typing import NamedTuple, Protocol

from amfast.config.receivers.email import EmailConfig
from amfast.model.notification import NotifyError
from amfast.receivers.payload import Pause


class Credentials(NamedTuple):
    """An account on a mail server.

    The secrets are functions, so that a file is read only when a server asks for it. They may raise NotifyError.
    """

    user: str
    identity: str
    password: Callable[[], str]
    secret: Callable[[], str]


class Format(NamedTuple):
    """What a server accepts in a message."""

    size_max: int = 0
    """This is 0 if the server names no limit."""
    has_utf8: bool = False
    """If this is true, addresses in headers may be UTF-8 (RFC 6532). All else is ASCII."""


class Mail(NamedTuple):
    """A mail to deliver."""

    sender: str
    recipients: Mapping[str, str]
    """Each address is mapped to the key of the configuration that names it."""
    render: Callable[[Format], Awaitable[bytes]]
    """This renders the message as short lines, each of which ends with CRLF."""
    credentials: Credentials | None
    pause: Pause


class MailClient(Protocol):
    """A client that delivers mails."""

    async def send(self, config: EmailConfig, mail: Mail) -> Mapping[str, NotifyError]:
        """Deliver a mail to the smarthost of ``config``, and return the error of each refused recipient.

        Raises NotifyError if the mail as a whole fails.
        """
        ...
