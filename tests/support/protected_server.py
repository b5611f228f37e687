"""A web server that ``--web.config.file`` protects, and what its clients need."""

import base64
import ssl
from pathlib import Path

import bcrypt

from amfast.model.permission import Permission
from amfast.web.access.control import AccessControl
from amfast.web.access.guard import Guard
from amfast.web.access.origins import AllowedOrigins
from amfast.web.message import Response, WebRequest
from amfast.web.server.settings import WebSettings
from tests.support.certificates import Authority
from tests.support.web import LOG


def hashed(password: str, cost: int = 4) -> str:
    return bcrypt.hashpw(password.encode()[:72], bcrypt.gensalt(cost)).decode()


def basic(user: str, password: str) -> str:
    return f"Authorization: Basic {base64.b64encode(f'{user}:{password}'.encode()).decode()}"


def answer(request: WebRequest) -> Response:
    """Answer, and remember the handler with the head as the site does."""
    request.answers[bool(request.body)] = lambda _: Response(200, b"in")
    return Response(200, b"in")


def guarding(settings: WebSettings, handler, clock) -> Guard:
    return Guard(
        settings,
        handler,
        access=AccessControl(clock, LOG),
        permission_of=lambda _request: Permission.READ,
        origins=AllowedOrigins(),
        clock=clock,
        secret=b"x" * 32,
    )


def trusting(authority: Authority, pair: tuple[Path, Path] | None = None) -> ssl.SSLContext:
    context = authority.trusted()
    if pair is not None:
        context.load_cert_chain(*pair)
    return context
