"""Finds the integrations that post to a service which its vendor has switched off, for ``check-config``.

learn.microsoft.com, Create Incoming Webhooks: the Office 365 connectors of Teams were retired from 18 to 22 May 2026.
A workflow answers 202 to the cards of ``msteams_configs``. That Microsoft's stock workflow then fails to post them is
inferred from the reports on Jenkins' plug-in, which sends the same kind of card, so the note only advises.
"""

import re
from collections import Counter
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Final

from amfast.config.files import read_secret
from amfast.config.kinds import Secret
from amfast.config.types import Config, IntegrationConfig

_URL_KEYS: Final = ("webhook_url", "url", "api_url")
_CONNECTOR: Final = re.compile(
    r"(?i)https?://(?:[\w.-]+\.webhook\.office\.com(?::\d+)?/|outlook\.office(?:365)?\.com(?::\d+)?/webhook)"
)


def retirement_notes(config: Config) -> Iterator[str]:
    """Yield a line for each such integration. It has no part of the URL, which is a secret."""
    for receiver in config.receivers:
        counts = Counter[str]()
        for integration in receiver.integrations:
            kind = integration.kind
            if any(map(_CONNECTOR.match, _urls(integration))):
                yield (
                    f"{receiver.name}/{kind}[{counts[kind]}] posts to an Office 365 connector of Teams, and Microsoft "
                    "retired those in May 2026: make a workflow in Teams, and put its URL into msteamsv2_configs"
                )
            elif kind == "msteams":
                yield (
                    f"{receiver.name}/{kind}[{counts[kind]}] sends the cards of the retired connectors. A workflow "
                    "accepts those, but may never post them: msteamsv2_configs sends the cards that it expects"
                )
            counts[kind] += 1


def _urls(integration: IntegrationConfig) -> Iterator[str]:
    for key in _URL_KEYS:
        if isinstance(url := getattr(integration, key, None), Secret):
            yield url.reveal()
        # The file need not be on this machine. A pipe is left alone, as its content is meant for the node.
        with suppress(OSError, UnicodeDecodeError):
            if (file := getattr(integration, f"{key}_file", "")) and Path(file).is_file():
                yield read_secret(file)
