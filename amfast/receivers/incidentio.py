"""Alert events of incident.io."""

from __future__ import annotations

from dataclasses import replace
from functools import cached_property
from typing import Final

from amfast.config.http import Authorization, HttpConfig
from amfast.config.kinds import Secret
from amfast.config.receivers.incidentio import IncidentioConfig
from amfast.model.notification import Notification
from amfast.receivers.message import message
from amfast.receivers.pager import check
from amfast.receivers.requests import Request, address
from amfast.receivers.sender import Sender
from amfast.receivers.texts import Texts
from amfast.template.data import Data

_BYTES: Final = 512 << 10
_VERSION: Final = "1"
_NOTHING: Final = Data()
"""There are no templates that could ask for more."""


class Incidentio(Sender[IncidentioConfig]):
    """One alert source."""

    _authorized: tuple[str, HttpConfig] = "", HttpConfig()
    """The last token, and how to send with it."""

    async def data(self, _notification: Notification) -> Data:
        return _NOTHING

    async def send(self, texts: Texts) -> None:
        url, how = self._place or self._place_in_files()
        body = await self._message(texts.notification)
        check(await self.ask(Request(url, body, config=how)))

    @cached_property
    def _place(self) -> tuple[str, HttpConfig] | None:
        """Where and how to send, if no file says so."""
        config = self.config
        return None if config.url_file or config.alert_source_token_file else self._place_in_files()

    def _place_in_files(self) -> tuple[str, HttpConfig]:
        config = self.config
        return address(config.url) or self.secret_url(None, config.url_file, "url_file"), self._with_token()

    async def _message(self, notification: Notification) -> bytes:
        """Of as many alerts as incident.io takes, but at least one. It is over when all alerts are."""
        told = notification.alerts
        if self.config.max_alerts:
            told = told.first(self.config.max_alerts)
        firing = notification.alerts.firing
        while True:
            body = await message(notification, told, firing, _VERSION, self._pause)
            if len(body) <= _BYTES or len(told) == 1:
                return body
            told = told.first(max(1, len(told) * _BYTES // len(body)))

    def _with_token(self) -> HttpConfig:
        """How to send, with the token. A name and a password count more, and so does OAuth 2."""
        config, how = self.config, self._http_config
        if how.oauth2 or not (config.alert_source_token or config.alert_source_token_file):
            return how
        token = self.secret(
            config.alert_source_token, config.alert_source_token_file, "alert_source_token_file"
        )
        if self._authorized[0] != token:
            self._authorized = token, replace(how, authorization=Authorization(credentials=Secret(token)))
        return self._authorized[1]
