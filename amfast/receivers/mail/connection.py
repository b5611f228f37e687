"""One connection to a mail server: ``aiosmtplib.SMTP`` with our sockets, TLS contexts, time limits and errors."""

import asyncio
import base64
import re
import ssl
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from functools import lru_cache
from typing import Final, cast

from aiosmtplib import (
    SMTP,
    SMTPAuthenticationError,
    SMTPConnectError,
    SMTPDataError,
    SMTPHeloError,
    SMTPRecipientRefused,
    SMTPResponseException,
    SMTPSenderRefused,
    SMTPServerDisconnected,
    SMTPStatus,
)
from aiosmtplib.email import quote_address
from aiosmtplib.protocol import SMTPProtocol

from amfast.client.dial_metrics import CALLER
from amfast.client.errors import HttpError
from amfast.client.sockets import UNREAD_BYTES, SlowReaderWatch, connected_socket
from amfast.client.tls import ClientTlsContexts
from amfast.client.tokens import CredentialsRefusedError, Tokens
from amfast.config.addresses import HostPort
from amfast.config.http import OAuth2
from amfast.config.mailboxes import ascii_address
from amfast.config.receivers.email import EmailConfig
from amfast.config.tls import TlsConfig
from amfast.model.notification import ANSWER_S, MAIL_MIN_S, STEP_SHARE, NotifyError
from amfast.model.version import USER_AGENT
from amfast.receivers.default_timeout import UNHURRIED_S
from amfast.receivers.mail.client import Credentials, Format, Mail
from amfast.receivers.mail.errors import (
    HELLO_HINT,
    UnconfirmedError,
    connect_failure,
    greeting_refusal,
    message_refusal,
    recipient_refusal,
    refusal,
)
from amfast.receivers.payload import Pause
from amfast.runtime.handover import handing_over
from amfast.runtime.named_files import NAMED_FILES
from amfast.runtime.slices import STEP_BYTES
from amfast.runtime.timeouts import Timeout, Timeouts

REUSED_REPLY_S: Final = 2.0
"""A reused connection gets this long for its first reply, so that a dead one does not delay a notification."""

_IMPLICIT_TLS_PORT: Final = "465"
_LOOPBACK: Final = ("localhost", "127.0.0.1", "::1")
_NO_TLS: Final = TlsConfig()
_CREDENTIALS: Final = "the user name or the password"
_AFTER_TLS: Final = "it may offer a login only after STARTTLS: set require_tls: true"
_XOAUTH2_HINT: Final = (
    "see scopes of smtp_oauth2 in amfast.yml, and whether its client may use the mailbox of auth_username"
)
_SIZE_DIGITS_MAX: Final = 18
_LOGIN_REQUIRED: Final = 530
_RECIPIENT_ACCEPTED: Final = SMTPStatus.completed, SMTPStatus.will_forward, SMTPStatus.cannot_vrfy
"""With the last of these, the server accepts without checking."""
_ADDRESSES_REMEMBERED: Final = 100


def reply_s() -> float:
    """Return how long a server may take for a reply.

    RFC 5321 asks for five to ten minutes, but the next flush must not wait for that. The limit ends a little before
    the attempt does, so that the error can name the step.
    """
    return max(ANSWER_S.get() * STEP_SHARE, MAIL_MIN_S)


def settings_of(config: EmailConfig) -> object:
    """Return all that decides how a connection is opened, with the state of passwords and certificates in files."""
    tls = config.tls_config or _NO_TLS
    files = (config.auth_password_file, config.auth_secret_file, tls.ca_file, tls.cert_file, tls.key_file)
    return (
        (config.smarthost, config.hello, config.require_tls, config.force_implicit_tls, tls),
        (config.auth_username, config.auth_identity, config.auth_password, config.auth_secret, config.oauth2),
        [file and (file, NAMED_FILES.content(file)) for file in files],
    )


class SmtpConnection:
    """Sends mails to one smarthost, one after the other."""

    def __init__(self, config: EmailConfig, settings: object) -> None:
        """Raises NotifyError if the configuration has a name that cannot be sent."""
        self.config = config
        self.settings = settings
        self.opened_s = asyncio.get_running_loop().time()
        self.is_reusable = False
        """This is true if the server accepted the last mail promptly and for all recipients."""
        self._server = config.smarthost or HostPort("localhost", "25")
        self._tls = config.tls_config or _NO_TLS
        self._extensions: Mapping[str, str] = {}
        """This outlives the library's copy, which is cleared when the server disconnects."""
        self._timeouts = Timeouts()
        self._login_hint = ""
        """This says how to log in, if the server may want that and nobody has."""
        if not re.fullmatch("[!-~]*", config.hello):
            raise NotifyError("hello has to be a host name", retry=False)
        with self._host_name_checked():
            self._smtp = SMTP(
                hostname=self._tls.server_name or self._server.host or "localhost",
                local_hostname=config.hello or "localhost",
                start_tls=False,
                timeout=None,  # The library's time limit would close gracefully, and so complete an abandoned message.
            )

    async def open(
        self, credentials: Credentials | None, contexts: ClientTlsContexts, tokens: Tokens | None
    ) -> None:
        """Connect, start TLS and log in, as far as the configuration asks for it. Raises NotifyError."""
        is_implicit = self.config.force_implicit_tls
        if is_implicit is None:
            is_implicit = self._server.port == _IMPLICIT_TLS_PORT
        uses_tls = is_implicit or self.config.require_tls
        try:
            context = await contexts.for_dialling(self._tls) if uses_tls else None
        except HttpError as error:
            raise NotifyError(str(error), retry=error.retry) from None
        with self._host_name_checked():
            await self._connect(context if is_implicit else None)
            await self._hello(needs_extensions=context is not None and not is_implicit)
            if context is not None and not is_implicit:
                await self._start_tls(context)
                await self._hello(needs_extensions=False)
        self._extensions = self._smtp.esmtp_extensions
        if credentials is not None and self._smtp.server_auth_methods:
            oauth2 = self.config.oauth2
            if oauth2 is not None and tokens is not None and "xoauth2" in self._smtp.server_auth_methods:
                await self._log_in_by_token(
                    credentials.user, oauth2, tokens, is_encrypted=context is not None
                )
            else:
                await self._log_in(credentials, is_encrypted=context is not None)
        elif self._smtp.server_auth_methods:
            self._login_hint = "nobody has logged in, see auth_username"
        elif credentials is not None and context is None and "starttls" in self._extensions:
            self._login_hint = _AFTER_TLS

    async def send(self, mail: Mail) -> Mapping[str, NotifyError]:
        """Deliver a mail, and return the error of each refused recipient.

        A reused connection sends nothing if a recipient is refused, because a new connection may accept them all.
        Raises UnconfirmedError if the server may have the mail, and otherwise NotifyError.
        """
        is_reused, self.is_reusable = self.is_reusable, False
        addresses = [_ascii_if_possible(address) for address in (mail.sender, *mail.recipients)]
        has_utf8 = "smtputf8" in self._extensions and not "".join(addresses).isascii()
        announced_size = self._extensions.get("size", "")[:_SIZE_DIGITS_MAX]
        size_max = int(announced_size) if announced_size.isdecimal() else 0
        message = await mail.render(Format(size_max, has_utf8))
        loop = asyncio.get_running_loop()
        started_s = loop.time()
        first_reply_s = REUSED_REPLY_S if is_reused else reply_s()
        refused = await self._send_envelope(mail, addresses, first_reply_s, has_utf8=has_utf8)
        is_prompt = loop.time() - started_s < REUSED_REPLY_S / 2
        if not refused or (len(refused) < len(mail.recipients) and not is_reused):
            await self._send_message(message, mail.pause)
        self.is_reusable = is_prompt and not refused
        return refused

    async def quit(self) -> None:
        """Send QUIT if the connection is still open. A failure does not matter, as no mail depends on it."""
        with suppress(NotifyError), self._step("QUIT", REUSED_REPLY_S):
            await self._smtp.quit()

    def close(self) -> None:
        """Close the connection without QUIT."""
        self._smtp.close()
        self._timeouts.close()

    async def _connect(self, context: ssl.SSLContext | None) -> None:
        """Connect, with implicit TLS if there is a context, and read the greeting."""
        server = self._server
        try:
            sock = await connected_socket(server.host or "localhost", server.port)
        except OSError as error:
            raise connect_failure(server, error) from None
        hint = "see smarthost" if context else "if it begins with TLS, set force_implicit_tls: true"
        try:
            with handing_over(sock):
                async with asyncio.timeout(reply_s()):
                    await self._smtp.connect(sock=sock, use_tls=context is not None, tls_context=context)
        except SMTPResponseException as reply:
            raise greeting_refusal(server, reply) from None
        except (SMTPConnectError, TimeoutError) as error:
            cause = error.__cause__
            if isinstance(cause, OSError) and not isinstance(cause, SMTPServerDisconnected):
                raise connect_failure(server, cause) from None
            raise NotifyError(f"{server} does not greet: {hint}", retry=True) from None

    async def _hello(self, *, needs_extensions: bool) -> None:
        """Send EHLO, or HELO to a server that refuses it."""
        with self._step("EHLO", reply_s(), HELLO_HINT):
            try:
                await self._smtp.ehlo()
            except SMTPHeloError as reply:
                is_unknown = reply.code in (
                    SMTPStatus.unrecognized_command,
                    SMTPStatus.command_not_implemented,
                )
                if not self._smtp.is_connected or (needs_extensions and not is_unknown):
                    raise
        if self._smtp.is_ehlo_or_helo_needed:
            with self._step("HELO", reply_s(), HELLO_HINT):
                await self._smtp.helo()

    async def _start_tls(self, context: ssl.SSLContext) -> None:
        if not self._smtp.supports_extension("starttls"):
            raise NotifyError(
                f"{self._server} offers no STARTTLS: for a server in your own network set require_tls: false, "
                f"for one that begins with TLS (port {_IMPLICIT_TLS_PORT}) force_implicit_tls: true",
                retry=True,
            )
        with self._step("STARTTLS", reply_s(), "see require_tls"):
            await self._smtp.starttls(tls_context=context)

    async def _log_in(self, credentials: Credentials, *, is_encrypted: bool) -> None:
        """Authenticate with the first mechanism in the server's list for which there is a secret.

        ``SMTP.login`` would use its own order, and repeat a wrong password with each mechanism.
        """
        user = credentials.user
        mechanisms = self._smtp.server_auth_methods
        for mechanism in mechanisms:
            if mechanism == "cram-md5" and (secret := credentials.secret()):
                with self._step(_CREDENTIALS, reply_s(), "see auth_username and auth_secret"):
                    await self._smtp.auth_crammd5(_bytes(user), _bytes(secret))
                return
            if mechanism == "plain" and (password := credentials.password()):
                self._refuse_clear_text("password", is_encrypted=is_encrypted)
                await self._authenticate(
                    b"AUTH PLAIN " + _base64(f"{credentials.identity}\0{user}\0{password}")
                )
                return
            if mechanism == "login" and (password := credentials.password()):
                await self._authenticate(b"AUTH LOGIN", _base64(user), _base64(password))
                return
        advice = self._login_advice(is_encrypted=is_encrypted)
        text = f"{self._server} authenticates by {', '.join(mechanisms).upper()}: {advice}"
        raise NotifyError(text, retry=False, reason="authError")

    async def _log_in_by_token(
        self, user: str, oauth2: OAuth2, tokens: Tokens, *, is_encrypted: bool
    ) -> None:
        """Authenticate by XOAUTH2. The token has a line of its own, as it may be too long for that of a command."""
        self._refuse_clear_text("token", is_encrypted=is_encrypted)
        CALLER.set(self.config.kind)
        try:
            header = await tokens.authorization(oauth2, USER_AGENT)
        except HttpError as error:
            is_transient = error.retry and not isinstance(error, CredentialsRefusedError)
            raise NotifyError(
                f"{error} (see smtp_oauth2 in amfast.yml)",
                retry=error.retry,
                reason="serverError" if is_transient else "authError",
            ) from None
        token = header.partition(" ")[2]
        response = _base64(f"user={user}\1auth=Bearer {token}\1\1")
        with self._step("the token", reply_s()):
            reply = await self._smtp.execute_command(b"AUTH XOAUTH2")
            for line in (response, b""):  # A server sends the details of a refusal as one more challenge.
                if reply.code == SMTPStatus.auth_continue:
                    reply = await self._smtp.execute_command(line)
        if reply.code != SMTPStatus.auth_successful:
            reply_text = _without_responses(reply.message, [response]).replace(token, "<secret>")
            failure = refusal(
                self._server, "the token", SMTPAuthenticationError(reply.code, reply_text), _XOAUTH2_HINT
            )
            if failure.after_s and tokens.refused(oauth2, [header]):
                failure.after_s = 0.0  # The token may have been revoked, so a new one is tried soon.
            raise failure

    def _refuse_clear_text(self, secret_kind: str, *, is_encrypted: bool) -> None:
        if not is_encrypted and self._server.host not in _LOOPBACK:
            text = f"the {secret_kind} would go to {self._server} in the clear: set require_tls: true"
            raise NotifyError(text, retry=False, reason="authError")

    def _login_advice(self, *, is_encrypted: bool) -> str:
        """Say what to set if there is no secret for any mechanism of the server."""
        mechanisms = self._smtp.server_auth_methods
        takes_password = "plain" in mechanisms or "login" in mechanisms
        if not is_encrypted and "starttls" in self._extensions and (self.config.oauth2 or not takes_password):
            return "it may offer more only after STARTTLS: set require_tls: true"
        if takes_password:
            also = "smtp_oauth2 needs XOAUTH2, and " if self.config.oauth2 else ""
            return f"{also}PLAIN and LOGIN need auth_password"
        if "cram-md5" in mechanisms:
            return "CRAM-MD5 needs auth_secret"
        if "xoauth2" in mechanisms:
            return "XOAUTH2 needs smtp_oauth2 in amfast.yml"
        return "none of these is supported: leave out auth_username, or set smarthost to another port"

    async def _authenticate(self, *lines: bytes) -> None:
        """Send one line after the other while the server asks for more.

        ``SMTP.auth_plain`` cannot send ``auth_identity``. ``SMTP.auth_login`` puts the user name into the command,
        which Alertmanager does not do and not every server expects.
        """
        with self._step(_CREDENTIALS, reply_s(), "see auth_username and auth_password"):
            for line in lines:
                reply = await self._smtp.execute_command(line)
                if reply.code != SMTPStatus.auth_continue:
                    break
            if reply.code != SMTPStatus.auth_successful:
                raise SMTPAuthenticationError(reply.code, _without_responses(reply.message, lines))

    async def _send_envelope(
        self, mail: Mail, addresses: Sequence[str], first_reply_s: float, *, has_utf8: bool
    ) -> dict[str, NotifyError]:
        """Send MAIL and RCPT, and return the error of each refused recipient. ``addresses`` has SMTP's spelling."""
        sender, *recipients = addresses
        encoding, options = ("utf-8", [b"SMTPUTF8"]) if has_utf8 else ("ascii", [])
        step_name = f"the sender {mail.sender}"
        with self._step(step_name, first_reply_s):
            try:
                await self._name_sender(sender, encoding, options)
            except SMTPSenderRefused as reply:
                raise refusal(self._server, step_name, reply, self._address_hint(reply, "from")) from None
            except ValueError as error:
                raise refusal(self._server, step_name, _unsendable(error), "see from") from None
        refused = {}
        for recipient, address in zip(mail.recipients, recipients, strict=True):
            step_name = f"the recipient {recipient}"
            with self._step(step_name, reply_s()):
                try:
                    await self._name_recipient(address, encoding)
                except SMTPRecipientRefused as reply:
                    if reply.code == SMTPStatus.domain_unavailable:
                        raise
                    hint = self._address_hint(reply, mail.recipients[recipient])
                    refused[recipient] = recipient_refusal(self._server, step_name, reply, hint)
                except ValueError as error:
                    hint = f"see {mail.recipients[recipient]}"
                    refused[recipient] = refusal(self._server, step_name, _unsendable(error), hint)
        return refused

    async def _name_sender(self, address: str, encoding: str, options: Sequence[bytes]) -> None:
        reply = await self._smtp.execute_command(b"MAIL", b"FROM:" + _quoted(address, encoding), *options)
        if reply.code != SMTPStatus.completed:
            raise SMTPSenderRefused(reply.code, reply.message, address)

    async def _name_recipient(self, address: str, encoding: str) -> None:
        reply = await self._smtp.execute_command(b"RCPT", b"TO:" + _quoted(address, encoding))
        if reply.code not in _RECIPIENT_ACCEPTED:
            raise SMTPRecipientRefused(reply.code, reply.message, address)

    async def _send_message(self, message: bytes, pause: Pause) -> None:
        """Send DATA and the message, in steps. ``SMTP.data`` would keep the event loop for 17 ms per megabyte."""
        with self._step("the mail", reply_s(), "see from and to"):
            reply = await self._smtp.execute_command(b"DATA")
            if reply.code != SMTPStatus.start_input:
                raise SMTPDataError(reply.code, reply.message)
        # A repeat from here on is a second mail, so the server gets all the time that there is.
        with self._step("the mail", max(reply_s(), (UNHURRIED_S.get() or 0) * STEP_SHARE), may_deliver=True):
            if (protocol := self._smtp.protocol) is None or (transport := self._smtp.transport) is None:
                raise SMTPServerDisconnected("")
            watch = SlowReaderWatch(transport) if len(message) > UNREAD_BYTES else None
            # Most mails are written in the first step, which then takes no iteration of the event loop.
            writing = asyncio.create_task(_write(protocol, message, pause), eager_start=True)
            try:
                reply = await protocol.read_response()  # A server may refuse before it has read all.
                if reply.code != SMTPStatus.completed or not writing.done():
                    raise SMTPDataError(reply.code, reply.message)
            finally:
                writing.cancel()
                if watch is not None:
                    watch.close()

    def _address_hint(self, reply: SMTPResponseException, key: str) -> str:
        """Return the hint for a refused address, which may only lack a login."""
        if reply.message.startswith(("5.1.", "5.2.")):
            return f"see {key}"
        if self._login_hint:
            return self._login_hint
        if reply.code == _LOGIN_REQUIRED:
            return "see require_tls, auth_username and auth_password"
        if "relay" in reply.message.lower():
            return "this server does not relay for this host: see smarthost and auth_username"
        return f"see {key}"

    @contextmanager
    def _step(
        self, step_name: str, timeout_s: float, hint: str = "", *, may_deliver: bool = False
    ) -> Iterator[None]:
        """Limit the time of one step of the conversation, and turn the library's errors into NotifyError.

        ``hint`` is added to a permanent refusal. ``may_deliver`` marks the step after which the server may have the
        mail although its reply is lost.
        """
        server = self._server
        transport = cast("asyncio.Transport | None", self._smtp.transport)
        error_class = UnconfirmedError if may_deliver else NotifyError
        is_in_order = False
        try:
            with Timeout(self._timeouts, timeout_s):
                yield
            is_in_order = True
        except NotifyError:
            is_in_order = True
            raise
        except SMTPResponseException as reply:
            is_in_order = reply.code >= SMTPStatus.domain_unavailable and not may_deliver
            if may_deliver:
                raise message_refusal(server, reply) from None
            raise refusal(server, step_name, reply, hint) from None
        except TimeoutError:
            raise error_class(f"{server} does not answer to {step_name}", retry=True) from None
        except SMTPServerDisconnected:
            raise error_class(f"{server} closed the connection on {step_name}", retry=True) from None
        except OSError as error:
            # Some versions of the library wrap the error of a handshake, which alone says what is wrong.
            cause = error.__cause__ if isinstance(error.__cause__, ssl.SSLError) else error
            raise error_class(str(connect_failure(server, cause)), retry=True) from None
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


async def _write(protocol: SMTPProtocol, message: bytes, pause: Pause) -> None:
    """Write a message with its leading dots doubled, and the line that ends it."""
    start = 0
    with suppress(SMTPServerDisconnected):  # The reader of the reply gets the same error.
        while start < len(message):
            if start:
                await pause()
            newline = message.find(b"\n", start + STEP_BYTES)
            end = len(message) if newline < 0 else newline + 1
            lines = (b"\n" + message[start:end]).replace(b"\n.", b"\n..")[1:]
            protocol.write(lines if end < len(message) else lines + b".\r\n")
            start = end


def _without_responses(reply: str, lines: Sequence[bytes]) -> str:
    """Mask the last line of a login, which has the secret in Base64, in a reply that repeats it."""
    return reply.replace(lines[-1].rpartition(b" ")[2].decode(), "<secret>")


def _unsendable(error: ValueError) -> SMTPResponseException:
    """Return a permanent refusal for an address that the library does not send."""
    if isinstance(error, UnicodeEncodeError) and error.encoding == "ascii":
        return SMTPResponseException(550, "it accepts only ASCII in addresses")
    return SMTPResponseException(553, "the address has a character that SMTP does not allow")


@lru_cache(_ADDRESSES_REMEMBERED)
def _quoted(address: str, encoding: str) -> bytes:
    """Spell an address for a command. ``SMTP.mail`` and ``SMTP.rcpt`` would parse it each time. Raises ValueError."""
    return quote_address(address).encode(encoding)


def _ascii_if_possible(address: str) -> str:
    try:
        return ascii_address(address)
    except ValueError:
        return address


def _bytes(text: str) -> bytes:
    return text.encode("utf-8", "surrogateescape")


def _base64(text: str) -> bytes:
    return base64.b64encode(_bytes(text))
