"""Posts silences to a node."""

import os
from collections.abc import Iterator, Mapping
from contextlib import contextmanager, suppress
from typing import Any, Final

from amfast.model.error_code import ErrorCode
from amfast.model.errors import AmfastError
from amfast.model.timestamp import parse_rfc3339
from amfast.programs.tool import formats
from amfast.programs.tool.api import Api, ApiError
from amfast.programs.tool.call import Call

_FORBIDDEN: Final = 403
_NOT_FOUND: Final = 404
_POSTED: Final = ("id", "annotations", "comment", "createdBy", "endsAt", "matchers", "startsAt")
"""The fields of a silence that are posted. The node computes the others."""


def post(api: Api, silence: Mapping[str, Any], seen: str = "") -> str:
    """Add or change a silence. Gives the ID that it has then. Raises AmfastError."""
    fields = {name: value for name, value in silence.items() if name in _POSTED}
    with formats.expected():
        return str(api.post("/silences", fields, seen)["silenceID"])


def post_edit(api: Api, edited: Mapping[str, Any]) -> str:
    """Post a silence that was read from the node, unless somebody has changed it since. Raises AmfastError."""
    with formats.expected():
        state = edited["status"]["state"]
        seen = f"{edited['id']}@{parse_rfc3339(edited['updatedAt']).ns}/{state}"
    try:
        # Whoever names one that has ended asks for a copy, which overwrites nothing.
        return post(api, edited, "" if state == "expired" else seen)
    except ApiError as error:
        if error.code == ErrorCode.CHANGED:
            raise AmfastError(f"{error}: look at it with silence query, and repeat the command") from None
        raise


def author(call: Call, named: str) -> str:
    """Who is named, or else who is signed in, or else the user of this machine. Raises AmfastError."""
    if named:
        warn_of_other_authors(call, {named})
    return named or _signed_in_user(call) or _user()


def warn_of_other_authors(call: Call, names: set[str]) -> None:
    """If the access rules replace these authors by the user, say so. Raises AmfastError."""
    user = _signed_in_user(call)
    if user and (replaced := sorted(names - {user, ""})):
        # The warning is a courtesy, and a proxy may refuse this path.
        with suppress(ApiError), formats.expected():
            if (
                "name_author" not in (permissions := call.api.get("/user")["may"])
                and "silence" in permissions
            ):
                call.warning(
                    f"{user} becomes the author in place of {', '.join(replaced)} in every new silence, "
                    "as no rule grants name_author"
                )


def is_scoped(call: Call) -> bool:
    """Whether the access rules let the user silence only some alerts."""
    with suppress(ApiError), formats.expected():
        return bool(_signed_in_user(call) and call.api.get("/user")["only"])
    return False


def _signed_in_user(call: Call) -> str:
    if call.token or call.common.http_config_file or "@" in call.common.alertmanager_url:
        with suppress(ApiError), formats.expected():
            return str(call.api.status.get("user", ""))
    return ""


def _user() -> str:
    try:
        import pwd  # noqa: PLC0415 - only this needs it, and Windows has none

        return pwd.getpwuid(os.getuid()).pw_name
    except ImportError, KeyError:
        return os.environ.get("USER") or os.environ.get("USERNAME", "")


@contextmanager
def naming_missing(name: str) -> Iterator[None]:
    """Add the ID of the silence to the error if the node does not know it."""
    try:
        yield
    except ApiError as error:
        if error.status == _NOT_FOUND:
            raise AmfastError(f"there is no silence {name}") from None
        raise


@contextmanager
def naming_refused(name: str) -> Iterator[None]:
    """Say at which of several silences the access rules have stopped a command."""
    try:
        yield
    except ApiError as error:
        if error.status == _FORBIDDEN:
            raise AmfastError(f"stopped at {name}: {error}") from None
        raise
