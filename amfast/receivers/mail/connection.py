"""One connection to a mail server: ``aiosmtplib.SMTP`` with our sockets, TLS contexts, time limits and errors."""

from __future__ import annotations

import asyncio
import base64
import re
import ssl
from collections.abc import AsyncIterator, Iterator, Mapping
from contextlib import asynccontextmanager, contextmanager, suppress
from typing import Final, cast

from aiosmtplib import (
    SMTP,
    SMTPAuthenticationError,
    SMTPConnectError,
    SMTPHeloError,
    SMTPRecipientRefused,
    SMTPResponseException,
    SMTPSenderRefused,
    SMTPServerDisconnected,
    SMTPStatus,
)

from amfast.client.errors import HttpError
from amfast.client.sockets import HANDSHAKE_S, connected_socket
from amfast.client.tls import Contexts
from amfast.config.addresses import HostPort
from amfast.config.receivers.email import EmailConfig
from amfast.config.tls import TlsConfig
from amfast.model.notification import ANSWER_S, NotifyError
from amfast.receivers.mail.addresses import ascii_address
from amfast.receivers.mail.client import Credentials, Mail
from amfast.receivers.mail.errors import (
    ConnectionLostError,
    connect_failure,
    is_permanent,
    quoted,
    recipient_refusal,
    refusal,
)
from amfast.runtime.handover import handing_over

REPLY_S: Final = 60.0
"""A server gets this long for a reply. Some delay unknown clients by half a minute."""
REUSED_REPLY_S: Final = 2.0
"""A reused connection gets this long for its first reply, so that a dead one does not delay a notification."""
DATA_REPLY_MIN_S: Final = 60.0
"""A server gets at least this long to accept a message, which it may scan for viruses first."""

_IMPLICIT_TLS_PORT: Final = "465"
_LOOPBACK: Final = ("localhost", "127.0.0.1", "::1")
_CREDENTIALS: Final = "the user name or the password"


def data_reply_s() -> float:
    """Return how long a server may take to accept a message.

    RFC 5321 asks for ten minutes to avoid duplicates, but then the retry would come a whole flush late.
    """
    return max(ANSWER_S.get(), DATA_REPLY_MIN_S)


class SmtpConnection:
    """Sends mails to the smarthost of one configuration, one after the other."""

    def __init__(self, config: EmailConfig) -> None:
        """Raises NotifyError if the configuration has a name that cannot be sent."""
        self.config = config
        self.is_reusable = False
        """This is true if the server accepted the last mail promptly and for all recipients."""
        self._server = config.smarthost or HostPort("localhost", "25")
        self._tls = config.tls_config or TlsConfig()
        self._extensions: Mapping[str, str] = {}
        """This outlives the library's copy, which is cleared when the server disconnects."""
        self._lacks_login = False
        if not re.fullmatch("[!-~]*", config.hello):
            raise NotifyError("hello has to be a host name", retry=False)
        with self._host_name_checked():
            self._smtp = SMTP(
                hostname=self._tls.server_name or self._server.host or "localhost",
                local_hostname=config.hello or "localhost",
                start_tls=False,
                timeout=None,  # The library's time limit would close gracefully, and so complete an abandoned message.
            )

    async def open(self, credentials: Credentials | None, contexts: Contexts) -> None:
        """Connect, start TLS and log in, as far as the configuration asks for it. Raises NotifyError."""
        is_implicit = self.config.force_implicit_tls
        if is_implicit is None:
            is_implicit = self._server.port == _IMPLICIT_TLS_PORT
        try:
            context = contexts.get(self._tls) if is_implicit or self.config.require_tls else None
        except HttpError as error:
            raise NotifyError(str(error), retry=error.retry) from None
        with self._host_name_checked():
            await self._connect(context if is_implicit else None)
            await self._hello()
            if context is not None and not is_implicit:
                await self._start_tls(context)
                await self._hello()
        self._extensions = self._smtp.esmtp_extensions
        self._lacks_login = credentials is None and bool(self._smtp.server_auth_methods)
        if credentials is not None and self._smtp.server_auth_methods:
            await self._log_in(credentials, is_encrypted=context is not None)

    async def send(self, mail: Mail) -> Mapping[str, NotifyError]:
        """Deliver a mail, and return the error of each refused recipient.

        Raises ConnectionLostError if another connection may send the mail at once, and otherwise NotifyError.
        """
        first_reply_s = REUSED_REPLY_S if self.is_reusable else REPLY_S
        self.is_reusable = False
        size_max = self._extensions.get("size", "")
        message = await mail.render(int(size_max) if size_max.isdecimal() else 0)
        loop = asyncio.get_running_loop()
        started_s = loop.time()
        refused = await self._send_envelope(mail, first_reply_s)
        is_prompt = loop.time() - started_s < REUSED_REPLY_S / 2
        if len(refused) < len(mail.recipients):
            async with self._step("the mail", data_reply_s(), may_deliver=True):
                await self._smtp.data(message)
        self.is_reusable = is_prompt and not refused
        return refused

    async def quit(self) -> None:
        """Send QUIT if the connection is still open. A failure does not matter, as no mail depends on it."""
        with suppress(NotifyError):
            async with self._step("QUIT", REUSED_REPLY_S):
                await self._smtp.quit()

    def close(self) -> None:
        """Close the connection without QUIT."""
        self._smtp.close()

    async def _connect(self, context: ssl.SSLContext | None) -> None:
        """Connect, with implicit TLS if there is a context, and read the greeting."""
        server = self._server
        try:
            sock = await connected_socket(server.host or "localhost", server.port)
        except OSError as error:
            raise connect_failure(server, error) from None
        hint = "" if context else ": if it begins with TLS, set force_implicit_tls: true"
        try:
            with handing_over(sock):
                async with asyncio.timeout(REPLY_S), self._handshake_limited():
                    await self._smtp.connect(sock=sock, use_tls=context is not None, tls_context=context)
        except SMTPResponseException as reply:
            # Even a code from 500 is retried soon, because another address of the host may accept connections.
            raise NotifyError(f"{server} refuses connections: {quoted(reply)}", retry=True) from None
        except (SMTPConnectError, TimeoutError) as error:
            cause = error.__cause__
            if isinstance(cause, OSError) and not isinstance(cause, SMTPServerDisconnected):
                raise connect_failure(server, cause) from None
            raise NotifyError(f"{server} does not greet{hint}", retry=True) from None

    @asynccontextmanager
    async def _handshake_limited(self) -> AsyncIterator[None]:
        """Limit the TLS handshake alone. The library does it in one call with the greeting, which may take longer."""
        try:
            async with asyncio.timeout(None) as limit:
                timer = asyncio.get_running_loop().call_later(
                    HANDSHAKE_S, lambda: None if self._smtp.is_connected else limit.reschedule(0)
                )
                try:
                    yield
                finally:
                    timer.cancel()
        except TimeoutError:
            raise connect_failure(self._server, ConnectionAbortedError()) from None

    async def _hello(self) -> None:
        """Send EHLO, or HELO to a server that refuses it."""
        async with self._step("EHLO", REPLY_S):
            try:
                await self._smtp.ehlo()
            except SMTPHeloError:
                if not self._smtp.is_connected:
                    raise
        if self._smtp.is_ehlo_or_helo_needed:
            async with self._step("HELO", REPLY_S):
                await self._smtp.helo()

    async def _start_tls(self, context: ssl.SSLContext) -> None:
        if not self._smtp.supports_extension("starttls"):
            raise NotifyError(
                f"{self._server} offers no STARTTLS: for a server in your own network set require_tls: false, "
                f"for one that begins with TLS (port {_IMPLICIT_TLS_PORT}) force_implicit_tls: true",
                retry=True,
            )
        async with self._step("STARTTLS", REPLY_S):
            await self._smtp.starttls(tls_context=context)

    async def _log_in(self, credentials: Credentials, *, is_encrypted: bool) -> None:
        """Authenticate with the first mechanism in the server's list for which there is a secret.

        ``SMTP.login`` would use its own order, and repeat a wrong password with each mechanism.
        """
        user, mechanisms = credentials.user, self._smtp.server_auth_methods
        for mechanism in mechanisms:
            if mechanism == "cram-md5" and (secret := credentials.secret()):
                async with self._step(_CREDENTIALS, REPLY_S):
                    await self._smtp.auth_crammd5(_bytes(user), _bytes(secret))
                return
            if mechanism == "plain" and (password := credentials.password()):
                if not is_encrypted and self._server.host not in _LOOPBACK:
                    text = f"the password would go to {self._server} in the clear: set require_tls: true"
                    raise NotifyError(text, retry=False, reason="authError")
                await self._authenticate(
                    b"AUTH PLAIN " + _base64(f"{credentials.identity}\0{user}\0{password}")
                )
                return
            if mechanism == "login" and (password := credentials.password()):
                await self._authenticate(b"AUTH LOGIN", _base64(user), _base64(password))
                return
        raise NotifyError(
            f"{self._server} authenticates by {', '.join(mechanisms).upper()}: CRAM-MD5 needs auth_secret, PLAIN "
            "and LOGIN need auth_password",
            retry=False,
            reason="authError",
        )

    async def _authenticate(self, *lines: bytes) -> None:
        """Send one line after the other while the server asks for more.

        ``SMTP.auth_plain`` cannot send ``auth_identity``. ``SMTP.auth_login`` puts the user name into the command,
        which Alertmanager does not do and not every server expects.
        """
        async with self._step(_CREDENTIALS, REPLY_S):
            for line in lines:
                reply = await self._smtp.execute_command(line)
                if reply.code != SMTPStatus.auth_continue:
                    break
            if reply.code != SMTPStatus.auth_successful:
                raise SMTPAuthenticationError(reply.code, reply.message)

    async def _send_envelope(self, mail: Mail, first_reply_s: float) -> dict[str, NotifyError]:
        """Send MAIL and RCPT, and return the error of each refused recipient."""
        sender, *recipients = [_ascii_if_possible(one) for one in (mail.sender, *mail.recipients)]
        is_utf8 = "smtputf8" in self._extensions and not "".join([sender, *recipients]).isascii()
        encoding, options = ("utf-8", ["SMTPUTF8"]) if is_utf8 else ("ascii", [])
        what = f"the sender {mail.sender}"
        async with self._step(what, first_reply_s):
            try:
                await self._smtp.mail(sender, options=options, encoding=encoding)
            except SMTPSenderRefused as reply:
                raise refusal(self._server, what, reply, self._login_hint(reply)) from None
            except ValueError as error:
                raise refusal(self._server, what, _unsendable(error)) from None
        refused = {}
        for recipient, address in zip(mail.recipients, recipients, strict=True):
            what = f"the recipient {recipient}"
            async with self._step(what, REPLY_S):
                try:
                    await self._smtp.rcpt(address, encoding=encoding)
                except SMTPRecipientRefused as reply:
                    if reply.code == SMTPStatus.domain_unavailable:
                        raise
                    if reply.code != SMTPStatus.cannot_vrfy:  # With 252 the server accepts without checking.
                        refused[recipient] = recipient_refusal(
                            self._server, what, reply, self._login_hint(reply)
                        )
                except ValueError as error:
                    refused[recipient] = refusal(self._server, what, _unsendable(error))
        return refused

    def _login_hint(self, reply: SMTPResponseException) -> str:
        """Return a hint if an address may have been refused only because the client has not logged in."""
        is_about_address = reply.message.startswith("5.1.")
        is_likely = self._lacks_login and is_permanent(reply) and not is_about_address
        return "nobody has logged in, see auth_username" if is_likely else ""

    @asynccontextmanager
    async def _step(self, what: str, timeout_s: float, *, may_deliver: bool = False) -> AsyncIterator[None]:
        """Limit the time of one step of the conversation, and turn the library's errors into NotifyError.

        ``may_deliver`` marks the step after which the server may have the mail although its reply is lost.
        """
        server, transport = self._server, cast("asyncio.Transport | None", self._smtp.transport)
        lost = NotifyError if may_deliver else ConnectionLostError
        is_in_order = False
        try:
            async with asyncio.timeout(timeout_s):
                yield
            is_in_order = True
        except NotifyError:
            is_in_order = True
            raise
        except SMTPResponseException as reply:
            is_in_order = reply.code > 0 and not may_deliver
            raise refusal(server, what, reply) from None
        except TimeoutError:
            raise lost(f"{server} does not answer to {what}", retry=True) from None
        except SMTPServerDisconnected:
            raise lost(f"{server} closed the connection on {what}", retry=True) from None
        except OSError as error:
            raise connect_failure(server, error) from None
        finally:
            if not is_in_order and transport is not None:
                transport.abort()  # A graceful close would send the rest of the message, and so deliver it.

    @contextmanager
    def _host_name_checked(self) -> Iterator[None]:
        """Turn the ValueError with which the resolver, TLS or the library rejects a host name into NotifyError."""
        try:
            yield
        except ValueError:
            raise NotifyError(f"smarthost {self._server}: the host name is malformed", retry=False) from None


def _unsendable(error: ValueError) -> SMTPResponseException:
    """Return a permanent refusal for an address that the library does not send."""
    if isinstance(error, UnicodeEncodeError) and error.encoding == "ascii":
        return SMTPResponseException(550, "it accepts only ASCII in addresses")
    return SMTPResponseException(553, "the address has a character that SMTP does not allow")


def _ascii_if_possible(address: str) -> str:
    try:
        return ascii_address(address)
    except ValueError:
        return address


def _bytes(text: str) -> bytes:
    return text.encode("utf-8", "surrogateescape")


def _base64(text: str) -> bytes:
    return base64.b64encode(_bytes(text))
