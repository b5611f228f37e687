"""Lets the tool find out whether a file has the secrets that a node has, which the node never shows.

Whoever knows a digest can test guesses against it. So it is made like a stored password, with a salt and slowly, and
there is only one for each file: all secrets of the file have to be guessed at once.

A secret counts as it is written, with ``${NAME}`` in place of a value. A reload keeps the environment of the node, so
the same text is the same secret, and the tool needs no variable.
"""

import hashlib
import json
from collections.abc import Iterator, Mapping
from typing import Final

from amfast.config.addresses import TextWithSecrets
from amfast.config.empty_lists import empty_lists
from amfast.config.file_names import FILE_NAMES, file_names_digest
from amfast.config.kinds import Secret
from amfast.config.schema import Block, rows_of
from amfast.config.types import Config
from amfast.config.url import Url
from amfast.config.variables import names_in

FIRST_FILE: Final = "original"
EXTRA_FILE: Final = "extra"
"""These two name the files as the status API does."""
VARIABLES_OF: Final = {FIRST_FILE: "originalVariables", EXTRA_FILE: "extraVariables"}
EMPTY_LISTS: Final = "emptyLists"
_ROUNDS: Final = 600_000
_DIGEST_BYTES: Final = 8


def secrets_in(value: object, path: str = "") -> Iterator[tuple[str, Secret]]:
    """The secrets in a value of the configuration, each with a path that the order of a map does not affect."""
    match value:
        case Secret() if value.reveal():
            yield path, value
        case Url() if hidden := value.secrets():
            yield path, Secret("&".join(hidden))
        case TextWithSecrets():
            yield from secrets_in(Url(value), path)
        case Block():
            for row in rows_of(type(value)):
                if row.kind is not None:
                    yield from secrets_in(getattr(value, row.field), f"{path}.{row.name}")
        case tuple():
            for index, item in enumerate(value):
                match item:
                    case (str(name), named):
                        yield from secrets_in(named, f"{path}.{name}")
                    case _:
                        yield from secrets_in(item, f"{path}[{index}]")


def secrets_by_file(config: Config) -> dict[str, dict[str, Secret]]:
    """The secrets that notifications may use, by file and path."""
    first = dict(secrets_in(config.global_, "global"))
    for receiver in config.receivers:
        in_first_file = receiver.integrations[: len(receiver.integrations) - len(receiver.extra.robots)]
        first.update(secrets_in(in_first_file, f"receivers.{receiver.name}"))
    return {FIRST_FILE: first, EXTRA_FILE: dict(secrets_in(config.extra))}


def as_written(secret: Secret) -> str:
    """The text that stands in the file."""
    return secret.written or secret.reveal()


def variables_digest(secrets: Mapping[str, Secret]) -> str:
    """The digest of which secrets name which variables; empty if none does. Names are no secrets, so it is quick."""
    names = sorted((path, names) for path, secret in secrets.items() if (names := names_in(secret.written)))
    if not names:
        return ""
    return hashlib.sha256(json.dumps(names).encode()).digest()[:_DIGEST_BYTES].hex()


def digest(secrets: Mapping[str, Secret], salt: str) -> str:
    """The digest of the secrets of one file; empty if it has none. This takes a part of a second."""
    if not secrets:
        return ""
    text = json.dumps(sorted((path, as_written(secret)) for path, secret in secrets.items()))
    return hashlib.pbkdf2_hmac("sha256", text.encode(), salt.encode(), _ROUNDS, _DIGEST_BYTES).hex()


def digests(config: Config) -> dict[str, str]:
    """All digests, the ``salt``, which is the hash of the files, and the lists that are not printed."""
    answer = {"salt": f"{config.hash_of_both:012x}", EMPTY_LISTS: " ".join(empty_lists(config))}
    answer[FILE_NAMES] = file_names_digest(config)
    for file, secrets in secrets_by_file(config).items():
        answer |= {file: digest(secrets, answer["salt"]), VARIABLES_OF[file]: variables_digest(secrets)}
    return answer


def is_first_file(config: Config, answer: Mapping[str, str]) -> bool:
    """Whether the first file has the secrets and empty lists of the node that gave these :func:`digests`."""
    has_secrets = digest(secrets_by_file(config)[FIRST_FILE], answer["salt"]) == answer[FIRST_FILE]
    return has_secrets and " ".join(empty_lists(config)) == answer[EMPTY_LISTS]
