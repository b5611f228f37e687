"""Adds to the error of an attempt which key of the configuration mends it.

What the node has found out itself is in the error's fields ``suspect`` and ``status``. A service gives its reasons only
as text, so the error's text is searched for those that the kind declares (``model/hints.py``). An error that names its
key already gets no hint, and neither does a failure of the service itself (a status from 500), which no key mends.
"""

import re
from collections.abc import Mapping
from http import HTTPStatus
from typing import Final

from amfast.config.types import IntegrationConfig
from amfast.model.hints import Hints, Status
from amfast.model.notification import Integration, Notification, NotifyError
from amfast.model.suspects import Suspect

_NAMES_KEY: Final = re.compile(
    r"^(cannot read )?\w+(_file|_key|_secret|url|token|payload)\b|^payload|\b(tls|http)_config\b",
    re.IGNORECASE,
)
"""This finds a key in the text that the hint would be appended to."""
_BY_SUSPECT: Final[Mapping[Suspect, str]] = {
    "connection": "see {address}",
    "timeout": "see {address}{timeout}",
    "scheme": "see the scheme and the port of {address}",
    "proxy": "see proxy_url, proxy_connect_header and no_proxy in http_config",
    "redirect": "see {address}, and follow_redirects in http_config",
    "tls": "see cert_file, key_file and min_version in http_config.tls_config",
    "authority": "set tls_config.ca_file in http_config to the authority that signed it",
    "tls_server": "see the server of {address}",
    "server_name": "see {address}, or set tls_config.server_name in http_config",
    "oauth2": "see oauth2 in http_config",
    "header": "see http_headers in http_config, and {credentials}",
    "file": "see the keys with _file in http_config",
    "template": "amfast-tool check-config names the key and the line",
    "aws_login": "see sigv4",
    "transition": "see resolve_transition and reopen_transition",
    "routing": "see {api_key} and routing_key",
    "explained": "",
}
_BY_STATUS: Final = {
    404: "see {address}",
    405: "see {address}",
    410: "see {address}",
    413: "see {content}, or group by more labels in group_by",
}
_BY_REASON: Final = {
    "authError": "see {credentials}",
    "rateLimited": "fewer labels in group_by, or a longer group_interval, make fewer notifications",
    "serverError": "",
}


def hint(config: IntegrationConfig, error: NotifyError) -> str:
    """Return which keys of the configuration mend the error, or ""."""
    kind = config.hints()
    advice = _advice(kind, error)
    timeout = " and timeout" if hasattr(config, "timeout_ns") else ""
    roles = {**kind._asdict(), "timeout": timeout}
    advice = re.sub(r"\{(\w+)\}", lambda name: roles.get(name[1], name[0]), advice)

    def configured_key(key: re.Match[str]) -> str:
        return f"{key[1]}_file" if _has_file(config, key[1]) else key[1]

    return re.sub(r"\{(\w+)\}", configured_key, advice)


def _advice(kind: Hints, error: NotifyError) -> str:
    """Choose the hint, with its names still in braces."""
    if error.status >= HTTPStatus.INTERNAL_SERVER_ERROR or _NAMES_KEY.search(str(error)):
        return ""
    if suspect := _suspect(error):
        if suspect == "other_service":
            return kind.other_service
        return _BY_SUSPECT[suspect]
    for refusal, advice in kind.refusals:
        if _fits(refusal, error):
            return advice
    return _BY_STATUS.get(error.status) or _BY_REASON.get(error.reason, "see {content}")


def _suspect(error: NotifyError) -> Suspect | None:
    """Return the likely cause of an error that does not come from the service's checks, whatever words it quotes."""
    if error.status == HTTPStatus.PROXY_AUTHENTICATION_REQUIRED:
        return "proxy"
    if HTTPStatus.MULTIPLE_CHOICES <= error.status < HTTPStatus.BAD_REQUEST:
        return "redirect"
    return error.suspect


def _fits(refusal: str | Status, error: NotifyError) -> bool:
    if isinstance(refusal, Status):
        return refusal.code == error.status and _fits(refusal.words, error)
    return re.search(refusal, str(error), re.IGNORECASE) is not None


def _has_file(config: IntegrationConfig, key: str) -> bool:
    return bool(getattr(config, f"{key}_file", "")) and not getattr(config, key, None)


class Hinted:
    """Wraps an integration, and adds the hint to its errors."""

    def __init__(self, integration: Integration, config: IntegrationConfig) -> None:
        self._integration = integration
        self._config = config
        self.kind = integration.kind
        self.index = integration.index
        self.send_resolved = integration.send_resolved

    def shown_text(self, notification: Notification) -> str:
        return self._integration.shown_text(notification)

    async def notify(self, notification: Notification) -> None:
        """Make one attempt. Raises NotifyError."""
        try:
            await self._integration.notify(notification)
        except NotifyError as error:
            if advice := hint(self._config, error):
                error.args = (f"{error} ({advice})",)
            raise
