"""The base class of integrations that render templates, and the handling of their secrets."""

import contextlib
from abc import ABC, abstractmethod
from collections.abc import Iterable, Iterator
from dataclasses import fields, is_dataclass
from functools import cache, partial
from typing import Any, ClassVar

from amfast.client.redaction import parts_of, without
from amfast.config.addresses import TextWithSecrets
from amfast.config.files import NOT_UTF8, read_secret
from amfast.config.headers import Header
from amfast.config.kinds import Secret
from amfast.config.receivers.common import IntegrationBlock
from amfast.config.url import Url
from amfast.memory.messages import MessageTurn
from amfast.model.notification import Notification, NotifyError
from amfast.receivers.built import built_of
from amfast.receivers.foreign_text import Defuse, defuse_additions
from amfast.receivers.payload import Pause
from amfast.receivers.texts import Texts
from amfast.runtime.pausing import with_pauses
from amfast.template import data as template_data
from amfast.template.rendering import Renderer


class Notifier[C: IntegrationBlock](ABC):
    """One integration of one receiver. No error that it raises shows a secret of its configuration."""

    defuse: ClassVar[Defuse | None] = None
    """Makes foreign text harmless in the service's markup. Plain text needs none, and HTML templates escape it."""
    is_fitted: ClassVar[bool] = True
    """Whether the service has a limit to which its messages are cut."""

    def __init__(self, config: C, index: int, templates: Renderer, pause: Pause) -> None:
        self.config = config
        self.kind = config.kind
        self.index = index
        self.send_resolved = config.send_resolved
        self._templates = templates
        self._pause = pause
        self._file_secrets: dict[str, str] = {}
        """The secret that was last read from each file, which may have another one by the time of an error."""
        self._sent_secrets: frozenset[str] = frozenset()
        """The credentials that the client has added to the last request, such as an OAuth 2 token."""

    async def notify(self, notification: Notification) -> None:
        """Make one attempt. Raises NotifyError."""
        turns = self._templates.turns
        turn = None if turns is None else turns.turn_for(self, notification.alerts, is_fitted=self.is_fitted)
        try:
            if turn is None:
                await with_pauses(self._attempt(notification), self._pause)
            else:
                await self._attempt_in_turn(notification, turn)
        except NotifyError as error:
            raise error.reworded(hidden(str(error), self.secrets() | notification.secrets)) from None
        if notification.trouble:
            notification.trouble = hidden(notification.trouble, self.secrets() | notification.secrets)

    def shown_text(self, notification: Notification) -> str:  # noqa: ARG002 - chats override this
        """Return "", because only a chat knows what its readers see."""
        return ""

    async def _attempt(self, notification: Notification) -> None:
        await self.send(self._texts_of(notification))

    async def _attempt_in_turn(self, notification: Notification, turn: MessageTurn) -> None:
        async def attempt() -> None:
            texts = self._texts_of(notification)
            texts.keep_within(turn)
            await self.send(texts)

        async with turn:
            await with_pauses(attempt(), partial(turn.pause, self._pause), turn.end)

    def _texts_of(self, notification: Notification) -> Texts:
        data = self.data(notification)
        if defuse := type(self).defuse:
            defuse_additions(data, defuse)
        return Texts(self._templates, data, notification, defuse, built_of(notification))

    def secrets(self) -> frozenset[str]:
        """Return all secrets that a server may have got from this integration."""
        return secrets_of(self.config).union(self._file_secrets.values(), self._sent_secrets)

    def data(self, notification: Notification) -> template_data.Data:
        """Build the data that templates see."""
        return template_data.data_of(notification)

    @abstractmethod
    async def send(self, texts: Texts) -> None:
        """Deliver the notification once. Raises NotifyError."""

    def secret(self, inline: Secret | None, path: str, key: str) -> str:
        """Return the secret ``inline``, or else the content of the file that ``key`` configures. Raises NotifyError."""
        if inline is not None:
            return inline.reveal()
        text = self._file_secrets[path] = text_in_file(path, key)
        return text


def text_in_file(path: str, key: str) -> str:
    """Return the stripped content of a file. Raises NotifyError, which names the configuration's ``key``."""
    try:
        return read_secret(path)
    except OSError as error:
        text = f"cannot read {key} {path}: {error.strerror or type(error).__name__}"
        raise NotifyError(text, retry=False, cause="fileReadError") from None
    except UnicodeDecodeError:
        raise NotifyError(f"{key} {path} {NOT_UTF8}", retry=False, cause="fileReadError") from None


def hidden(text: str, secrets: Iterable[str]) -> str:
    """Mask the secrets in ``text``, however they are escaped."""
    return without(text, with_parts(secrets))


def with_parts(secrets: Iterable[str]) -> set[str]:
    """Return the secrets, and the parts of those that are URLs."""
    parts: set[str] = set()
    for secret in secrets:
        if "://" in secret:
            parts |= parts_of(secret)
        else:
            parts.add(secret)
    return parts


def secrets_of(config: object) -> frozenset[str]:
    """Return all secrets of an integration, including those in files that can be read."""
    secrets = set(_secrets(config))
    for path in files_of(config):
        with contextlib.suppress(NotifyError):
            secrets.add(text_in_file(path, ""))
    return frozenset(secrets - {""})


def files_of(value: Any) -> Iterator[str]:  # noqa: ANN401 - whatever a configuration holds
    """Yield the paths of all files that a part of the configuration takes values from."""
    if isinstance(value, tuple):
        for child in value:
            yield from files_of(child)
    else:
        for name in _field_names(value.__class__):
            child = getattr(value, name)
            if name.endswith("_file") and isinstance(child, str) and child:
                yield child
            elif isinstance(value, Header) and name == "files":
                yield from value.files
            else:
                yield from files_of(child)


def _secrets(value: Any) -> Iterator[str]:  # noqa: ANN401 - whatever a configuration holds
    """Yield all secrets in a part of the configuration."""
    if isinstance(value, Secret):
        yield value.reveal()
        yield from value.parts
    elif isinstance(value, Url):
        yield from value.secrets()
    elif isinstance(value, TextWithSecrets):
        yield from Url(value).secrets()
    elif isinstance(value, tuple):
        for child in value:
            yield from _secrets(child)
    else:
        for name in _field_names(value.__class__):
            yield from _secrets(getattr(value, name))


@cache
def _field_names(kind: type) -> tuple[str, ...]:
    """Return the fields of a data class, and none for another class. Each request asks this for every value."""
    if not is_dataclass(kind):
        return ()
    return tuple(field.name for field in fields(kind))
