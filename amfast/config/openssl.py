"""Calls OpenSSL for settings that Python's ``ssl`` lacks.

Before Python 3.15, ``ssl`` can set one curve but not several. It cannot accept client certificates without checking
them.
"""

import _ssl
import ctypes
import ssl
from collections.abc import Sequence
from functools import cache
from typing import Final

from amfast.model.errors import AmfastError

_SET_GROUPS_LIST: Final = 92
"""``SSL_CTRL_SET_GROUPS_LIST`` of ``openssl/ssl.h``."""
_VERIFY_PEER: Final = 0x01
_FAIL_WITHOUT: Final = 0x02

_Verify = ctypes.CFUNCTYPE(ctypes.c_int, ctypes.c_int, ctypes.c_void_p)


def set_curves(context: ssl.SSLContext, names: Sequence[str]) -> None:
    """Allow these curves only. Raises AmfastError."""
    library = _library("curve_preferences")
    control = library.SSL_CTX_ctrl
    control.argtypes = (ctypes.c_void_p, ctypes.c_int, ctypes.c_long, ctypes.c_char_p)
    control.restype = ctypes.c_long
    if not control(_pointer(context), _SET_GROUPS_LIST, 0, ":".join(names).encode()):
        raise AmfastError("curve_preferences: OpenSSL does not take these curves here")


def take_any_certificate(context: ssl.SSLContext) -> None:
    """Accept every client that shows a certificate, whoever signed it. Raises AmfastError."""
    verify = _library("client_auth_type").SSL_CTX_set_verify
    verify.argtypes = (ctypes.c_void_p, ctypes.c_int, _Verify)
    verify.restype = None
    verify(_pointer(context), _VERIFY_PEER | _FAIL_WITHOUT, _accept_any())


@cache
def _accept_any() -> object:
    """The callback that accepts every certificate. It lives as long as the process, because contexts keep its address.

    It is made at its first use, as it needs executable memory, which a hardened service may be denied.
    """
    return _Verify(lambda _is_good, _store: 1)


def _library(key: str) -> ctypes.CDLL:
    """The OpenSSL library that ``ssl`` uses."""
    try:
        library = ctypes.CDLL(getattr(_ssl, "__file__", None))
        library.SSL_CTX_ctrl  # noqa: B018 - to see whether it is there
    except OSError, AttributeError:
        raise AmfastError(
            f"{key}: the OpenSSL inside this Python cannot be reached; the Python of a Linux distribution can do this"
        ) from None
    return library


def _pointer(context: ssl.SSLContext) -> int:
    """The address of the ``SSL_CTX``, which is the first field of a context in CPython."""
    return ctypes.c_void_p.from_address(id(context) + object.__basicsize__).value or 0
