"""Estimates the memory that making one message takes, for the node's guard to plan with."""

from __future__ import annotations

from typing import Final

from amfast.config.receivers.rocketchat import RocketchatConfig
from amfast.config.receivers.webhook import WebhookConfig
from amfast.config.types import IntegrationConfig
from amfast.receivers.message import WHOLE_BYTES_MAX
from amfast.template.meter import OUTPUT_MAX

_FRAME_BYTES: Final = 64 << 10
"""Any message may take this much, however short its alerts are."""
_PER_TEXT_BYTE: Final = 10
"""The objects of alerts and the texts made of them take up to so many bytes for each byte of the alerts."""
_FITTED_BYTES_MAX: Final = 16 << 20
"""A message that is fitted to a service's limit takes no more, as it keeps few objects and stops its renderings."""
_ROCKETCHAT_BYTES_MAX: Final = 4 * OUTPUT_MAX
"""Rocket.Chat's text has no limit but that of templates, and is held in pieces, joined, and encoded."""
BYTES_PER_CHAR: Final = 10
"""A payload or a mail takes up to so many bytes for each character: in pieces, joined and encoded, with an emoji."""


def message_bytes(config: IntegrationConfig, text_bytes: int) -> int:
    """Return an upper estimate for alerts whose labels, annotations and URLs are ``text_bytes`` of JSON in all.

    A payload or a mail takes more if the memory is free, and else lists fewer alerts (``Texts.make_room_for_all``).
    """
    if isinstance(config, WebhookConfig) and config.payload is None:
        # The status, the times and the names of the fields are added, and the pieces are joined.
        return _FRAME_BYTES + min(4 * text_bytes, 2 * WHOLE_BYTES_MAX)
    most = _ROCKETCHAT_BYTES_MAX if isinstance(config, RocketchatConfig) else _FITTED_BYTES_MAX
    return _FRAME_BYTES + min(_PER_TEXT_BYTE * text_bytes, most)
