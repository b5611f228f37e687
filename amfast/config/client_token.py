"""Finds the bearer token with which ``amfast-tool`` and ``amfast-load`` sign in.

No flag takes the token itself, as every user of a machine can see the flags of a process.
"""

import os
import re
from typing import Final

from amfast.config.files import NOT_UTF8, read_secret
from amfast.model.errors import AmfastError

_VARIABLE: Final = "AMFAST_TOKEN"
_FITS_A_HEADER: Final = re.compile(r"[!-~]+")


def client_token(token_file: str) -> str:
    """Return the token in the file of ``--token-file``, or else that of the environment, which may have none.

    Raises AmfastError, which does not name the file, as somebody may have written the token in its place.
    """
    if not token_file:
        token = os.environ.get(_VARIABLE, "").strip()
        return _checked(token, _VARIABLE) if token else ""
    try:
        # A shell expands no tilde behind the equals sign of a flag, nor in the file of defaults.
        token = read_secret(os.path.expanduser(token_file), may_wait=True)  # noqa: PTH111 - Path raises for unknown users
    except OSError as error:
        raise AmfastError(f"cannot read the file of --token-file: {error.strerror}") from None
    except UnicodeDecodeError:
        raise AmfastError(f"--token-file {token_file} {NOT_UTF8}") from None
    except ValueError:
        token = ""
    return _checked(token, "the file of --token-file")


def _checked(token: str, source: str) -> str:
    if not _FITS_A_HEADER.fullmatch(token):
        raise AmfastError(f"{source} must have one token, of ASCII characters without spaces")
    return token
