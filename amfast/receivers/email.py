"""The email receiver: it sends a notification as a mail, and tracks which recipients have it."""

from collections.abc import Mapping
from contextlib import nullcontext
from typing import Final

from amfast.config.kinds import Secret
from amfast.config.mailboxes import mailboxes, sender_problem
from amfast.config.receivers.email import COPY_HEADERS, EmailConfig
from amfast.model.notification import NotifyError
from amfast.receivers.built import once
from amfast.receivers.fallback_texts import FallbackTexts
from amfast.receivers.mail.client import Credentials, Format, Mail, MailClient
from amfast.receivers.mail.content import Content
from amfast.receivers.mail.errors import RecipientLimitError, TooLargeError
from amfast.receivers.notifier import Notifier, hidden, secrets_of
from amfast.receivers.payload import Pause
from amfast.receivers.requests import cut_to_chars
from amfast.receivers.texts import Texts
from amfast.runtime.pausing import steps_of
from amfast.runtime.slices import in_steps
from amfast.template.rendering import Renderer

_SIZE_MIN: Final = 2000
"""A mail is not cut below this size. If a server refuses even that as too large, the size is not the cause."""
_TROUBLE_CHARS: Final = 2000


class Email(Notifier[EmailConfig]):
    """Sends mails to the recipients of one entry of ``email_configs``."""

    is_fitted = False

    def __init__(
        self, config: EmailConfig, index: int, mail: MailClient, templates: Renderer, pause: Pause
    ) -> None:
        super().__init__(config, index, templates, pause)
        self._mail = mail

    async def send(self, texts: Texts) -> None:
        """Deliver the mail to the recipients who do not have it yet.

        A temporary refusal of a recipient fails the attempt. A permanent one does so only if nobody has the mail.
        """
        config = self.config
        delivered = texts.notification.done
        sender, recipients, problems = envelope(config, texts)
        draft = _Draft(config, self.index, texts, sender, self._pause)
        refused: dict[str, NotifyError] = {}
        waiting = {address: key for address, key in recipients.items() if address not in delivered}
        while waiting:
            mail = Mail(sender, waiting, draft.render, self._credentials(sender), self._pause)
            try:
                rejected = await self._mail.send(config, mail)
            except TooLargeError:
                if draft.halve():
                    continue
                raise
            delivered.update(address for address in waiting if address not in rejected)
            refused = {
                address: error
                for address, error in {**refused, **rejected}.items()
                if address not in delivered
            }
            if len(rejected) == len(waiting):
                break  # The server accepted nobody, so the number of recipients was not the cause.
            waiting = {
                address: waiting[address]
                for address, error in rejected.items()
                if isinstance(error, RecipientLimitError)
            }

        trouble = "; ".join(dict.fromkeys([*map(str, refused.values()), *draft.errors, *problems]))
        if trouble:
            trouble = cut_to_chars(hidden(trouble, secrets_of(config)), _TROUBLE_CHARS)
        if refused:
            soonest = min(refused.values(), key=lambda error: error.after_s)
            if len(refused) == len(recipients):
                raise soonest
            if not soonest.after_s:
                text = f"{len(recipients) - len(refused)} of {len(recipients)} recipients got the mail: {trouble}"
                failure = NotifyError(text, retry=True, reason=soonest.reason)
                failure.is_partial = True
                raise failure
        texts.notification.trouble = trouble

    def _credentials(self, sender: str) -> Credentials | None:
        config = self.config
        if not (config.auth_username or config.oauth2):
            return None
        return Credentials(
            config.auth_username or sender, config.auth_identity, self._password, self._auth_secret
        )

    def _password(self) -> str:
        config = self.config
        return self._optional_secret(config.auth_password, config.auth_password_file, "auth_password_file")

    def _auth_secret(self) -> str:
        config = self.config
        return self._optional_secret(config.auth_secret, config.auth_secret_file, "auth_secret_file")

    def _optional_secret(self, inline: Secret | None, path: str, key: str) -> str:
        """Return a secret, or "" if none is configured. A file takes precedence over an inline value."""
        if path:
            return self.secret(None, path, key)
        return self.secret(inline, path, key) if inline else ""


class _Draft:
    """Renders the message of one attempt, and makes it shorter for a server that has refused its size."""

    def __init__(self, config: EmailConfig, index: int, texts: Texts, sender: str, pause: Pause) -> None:
        self._config = config
        self._index = index
        self._pause = pause
        self._texts = texts
        self._sender = sender
        self._size = 0
        self._size_max = 0
        self.errors: list[str] = []
        """The errors of the last rendering."""

    async def render(self, form: Format) -> bytes:
        """Render the message, in steps."""
        if self._size_max:
            form = form._replace(size_max=min(form.size_max or self._size_max, self._size_max))

        def write() -> tuple[bytes, list[str]]:
            self._texts.make_room_for_all()
            content = Content(self._config, self._texts, self._index, self._sender, form)
            return content.message(), content.errors

        mails = self._texts.built.mails if self._texts.built else None
        if mails and form not in mails:
            mails.clear()  # One mail at most is held.
        async with self._texts.turn or nullcontext():
            message, self.errors = await in_steps(steps_of(lambda: once(mails, form, write)), self._pause)
        self._size = min(len(message), form.size_max or len(message))
        return message

    def halve(self) -> bool:
        """Give the next message half the size of the last one, and return whether that is worth sending."""
        self._size_max = self._size // 2
        return self._size_max >= _SIZE_MIN


def envelope(config: EmailConfig, texts: Texts) -> tuple[str, Mapping[str, str], list[str]]:
    """Return the sender, each recipient with the key that names it, and the errors of entries. Raises NotifyError."""
    sender, error = texts.as_far_as_it_goes(config.sender)
    if problem := error or sender_problem(sender):
        raise NotifyError(f"from has to be one address: {problem}", retry=False)
    lists = {"to": config.to} | {
        f"headers.{name}": text for name, text in config.headers if name in COPY_HEADERS
    }
    recipients: dict[str, str] = {}
    problems: list[str] = []
    for key, template in lists.items():
        fallback = FallbackTexts(texts)
        boxes, malformed = mailboxes(fallback.word(template))
        problems += [f"{key}: {problem}" for problem in (*fallback.errors, *malformed)]
        for box in boxes:
            recipients.setdefault(box.address, key)
    if not recipients:
        raise NotifyError(problems[0] if problems else "to: no address", retry=False)
    return mailboxes(sender)[0][0].address, recipients, problems
