"""Finds the URL under which people reach the node, and the path prefix of its routes.

See docs/development/alertmanager/process.md, Values of flags.
"""

from urllib.parse import urlsplit

from amfast.model.errors import AmfastError


def external_url(flag_value: str, hostname: str, port: int, *, is_https: bool = False) -> str:
    """The URL for links in notifications, without a slash at its end. Without the flag it is made from host and port.

    Raises AmfastError if it is no http or https URL.
    """
    if not flag_value:
        scheme = "https" if is_https else "http"
        return f"{scheme}://{hostname}:{port}"
    try:
        parts = urlsplit(flag_value)
    except ValueError as error:
        raise AmfastError(f"--web.external-url: {error}") from None
    if parts.scheme not in ("http", "https"):
        raise AmfastError(
            f"--web.external-url: {parts.scheme or flag_value!r} is no URL with the scheme http or https"
        )
    return flag_value.rstrip("/")


def route_prefix(flag_value: str, url: str) -> str:
    """The prefix of every route: empty, or a path that begins with a slash and does not end with one."""
    path = (flag_value or urlsplit(url).path).strip("/")
    return f"/{path}" if path else ""
