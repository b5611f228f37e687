"""Lets the tool find out whether a file names the same files as the configuration of a node.

A node prints some names with its own folder in front. So the printed ``/etc/secrets/key`` does not show whether its
file has ``secrets/key`` or ``key``.
"""

import hashlib
import json
import posixpath
from collections.abc import Iterator
from copy import replace
from typing import Final

from amfast.config.kinds import JoinedName
from amfast.config.receivers.email import EmailConfig
from amfast.config.remembered import remembered
from amfast.config.schema import Block, rows_of
from amfast.config.types import Config, IntegrationConfig, Receiver

FILE_NAMES: Final = "fileNames"
_DIGEST_BYTES: Final = 8


def file_names_digest(config: Config) -> str:
    """The digest of the names that the first file has for notifications, as written; empty if it has none."""
    names = [*files_in(config.templates, is_file=True), *files_in(config.global_)]
    for receiver in config.receivers:
        names.extend(
            files_in(receiver.integrations[: len(receiver.integrations) - len(receiver.extra.robots)])
        )
    if not names:
        return ""
    written = {posixpath.normpath(_as_written(name)) for name in names}
    return hashlib.sha256(json.dumps(sorted(written)).encode()).digest()[:_DIGEST_BYTES].hex()


def _as_written(name: str) -> str:
    return name.written if isinstance(name, JoinedName) else name


def files_in(value: object, *, is_file: bool = False) -> Iterator[str]:
    """The names of the files that a part of a configuration has, as the node opens them."""
    if isinstance(value, str) and value and is_file:
        yield value
    elif isinstance(value, Block):
        yield from _files_in_block(value)
    elif isinstance(value, tuple):
        for item in value:
            yield from files_in(item, is_file=is_file)


@remembered
def _files_in_block(block: Block) -> tuple[str, ...]:
    return tuple(
        name
        for row in rows_of(type(block))
        if row.kind is not None and (value := getattr(block, row.field))
        for name in files_in(value, is_file=row.name.endswith(("_file", "files")))
    )


def files_of(config: IntegrationConfig, receiver: Receiver) -> Iterator[str]:
    """The files that an integration reads. A mail inherits the global password also if it does not sign in."""
    if not isinstance(config, EmailConfig):
        return files_in(config)
    if not config.auth_username:
        config = replace(config, auth_password_file="", auth_secret_file="")
    return files_in((config, receiver.extra.smtp_oauth2))
