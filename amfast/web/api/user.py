"""``/api/v2/user``, by which the web UI offers only what its user may do (docs/access.md)."""

from amfast.model.permission import Permission
from amfast.model.timestamp import Time, format_ms
from amfast.runtime.clock import Clock
from amfast.web.json_out import json_response
from amfast.web.message import Response, WebRequest


def get_user(clock: Clock, request: WebRequest) -> Response:
    """Say who is signed in, and what the rules grant them. The web UI sets its clock by this answer."""
    grants = request.grants
    name = {"name": request.user} if request.user else {}
    sign_out = {"signOutURL": grants.sign_out_url} if grants.sign_out_url else {}
    response = json_response(
        200,
        {
            **name,
            **sign_out,
            "hasRules": request.granted is not None,
            "may": [permission.value for permission in Permission if permission in grants.permissions],
            "only": list(grants.scopes) if grants.is_scoped else [],
        },
    )
    response.headers = (*response.headers, ("Amfast-Time", format_ms(Time(clock.now_ns()))))
    return response
