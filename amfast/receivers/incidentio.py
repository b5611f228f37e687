"""Sends notifications to incident.io as alert events."""

import json
from collections.abc import Mapping
from copy import replace
from functools import cached_property
from typing import Final

from amfast.config.http import Authorization, HttpConfig
from amfast.config.kinds import Secret
from amfast.config.receivers.incidentio import IncidentioConfig
from amfast.model.news import news_counted
from amfast.model.notification import Notification, receiver_seen
from amfast.receivers.fallback_texts import FallbackTexts
from amfast.receivers.limits import Limit, utf8_bytes
from amfast.receivers.listing import Listings
from amfast.receivers.message import message
from amfast.receivers.pager import Pager, check_accepted
from amfast.receivers.requests import Request, address, json_body
from amfast.receivers.texts import alerts_url, omitted
from amfast.template.data import Data, data_of

_BYTES: Final = 512 << 10
_METADATA_BYTES: Final = 64 << 10
"""The values of ``metadata`` share this room, so that they leave some for alerts however JSON escapes them."""
_VERSION: Final = "1"
_NOTHING: Final = Data()
"""Only ``metadata`` has templates, so no template data is built without it."""


class Incidentio(Pager[IncidentioConfig]):
    """Posts to one alert source."""

    _authorized: tuple[str, HttpConfig] = "", HttpConfig()
    """The last token, and the HTTP settings that were built with it."""

    def data(self, notification: Notification) -> Data:
        if not self.config.metadata:
            return _NOTHING
        return data_of(notification, listing=Listings(notification).of_at_most(self.config.max_alerts))

    async def page(self, fallback: FallbackTexts) -> None:
        url, http = self._fixed_endpoint or self._endpoint()
        built = fallback.texts.built
        metadata = _metadata(self.config, fallback)
        if built is None or (body := built.body) is None:
            turn = fallback.texts.turn
            bytes_max = _BYTES if turn is None else min(_BYTES, turn.affordable_chars)
            body = await self._message(fallback.texts.notification, metadata, bytes_max)
            if built is not None:
                built.body = body
        check_accepted(await self.ask(Request(url, bytes(body), config=http)))

    @cached_property
    def _fixed_endpoint(self) -> tuple[str, HttpConfig] | None:
        """The URL and the HTTP settings, or None if they depend on files, which are read for each attempt."""
        config = self.config
        if config.url_file or config.alert_source_token_file:
            return None
        return self._endpoint()

    def _endpoint(self) -> tuple[str, HttpConfig]:
        config = self.config
        return address(config.url) or self.secret_url(None, config.url_file, "url_file"), self._with_token()

    async def _message(
        self, notification: Notification, metadata: Mapping[str, str], bytes_max: int
    ) -> bytes:
        """Write the message with as many alerts as fit, but at least one. Its status is that of all alerts."""
        listings = Listings(notification)
        listing = listings.of_at_most(self.config.max_alerts)
        full_count = len(listing.alerts)
        while True:
            count = len(listing.alerts)
            written = await message(notification, listing, _VERSION, self._pause, self._templates.turns)
            if len(written) > 2 * bytes_max and count > 1:
                listing = listings.of_at_most(max(1, count * bytes_max // len(written)))
                continue
            body = bytes(written)
            if count < full_count:
                body = _with_note(body, notification, count)
            if metadata:
                body = b'%b,"metadata":%b}\n' % (body.removesuffix(b"}\n"), json_body(metadata).rstrip())
            if len(body) <= bytes_max or count == 1:
                return body
            listing = listings.of_at_most(max(1, count * bytes_max // len(body)))

    def _with_token(self) -> HttpConfig:
        """Return the HTTP settings with the token. Basic authentication and OAuth 2 take precedence over it."""
        config = self.config
        http = self._http_config
        if http.oauth2 or not (config.alert_source_token or config.alert_source_token_file):
            return http
        token = self.secret(
            config.alert_source_token, config.alert_source_token_file, "alert_source_token_file"
        )
        if self._authorized[0] != token:
            self._authorized = token, replace(http, authorization=Authorization(credentials=Secret(token)))
        return self._authorized[1]


def _metadata(config: IncidentioConfig, fallback: FallbackTexts) -> Mapping[str, str]:
    if not config.metadata:
        return {}
    limit = Limit(_METADATA_BYTES // len(config.metadata), utf8_bytes)
    return {name: fallback.fitted(template, limit) for name, template in sorted(config.metadata)}


def _with_note(body: bytes, notification: Notification, shown: int) -> bytes:
    """Add an annotation that says how many alerts are left out, to the group and to its first alert."""
    total = len(notification.alerts)
    url = alerts_url(notification.external_url, receiver_seen(notification.receiver))
    words = omitted(news_counted(notification), total - shown, total)
    note = b'"amfast_omitted":' + json.dumps(f"{words}: {url}").encode()
    for start in (b'"annotations":{', b'"commonAnnotations":{'):  # Within a text the quotes would be escaped.
        before, _, after = body.partition(start)
        comma = b"" if after.startswith(b"}") else b","
        body = b"".join((before, start, note, comma, after))
    return body
