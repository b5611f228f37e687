"""Names the likely cause of a failed attempt, which ``receivers/hints.py`` turns into keys of the configuration."""

from typing import Literal

RequestSuspect = Literal[
    "connection",
    "timeout",
    "scheme",
    "proxy",
    "redirect",
    "tls",
    "authority",
    "tls_server",
    "server_name",
    "oauth2",
    "header",
    "file",
]
"""The likely cause when a request gets no answer from the service."""

Suspect = (
    RequestSuspect | Literal["template", "other_service", "aws_login", "transition", "routing", "explained"]
)
"""With ``other_service``, the answer is not in the service's format. An ``explained`` error needs no hint."""
