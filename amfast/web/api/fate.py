"""``/api/v2/alerts/groups/fate``: what has become of the alerts of a group that may be gone."""

import re
from typing import Final

from amfast.history.query import HistoryQuery
from amfast.matching.matcher import MatcherMode
from amfast.web.api.filters import OF_FILTER, BadParameter, parse_filter, receiver_pattern
from amfast.web.json_out import json_response
from amfast.web.message import Response, WebRequest
from amfast.web.params import params_of
from amfast.web.ports import GroupFates

NAMED_MAX: Final = 100
_FINGERPRINT: Final = re.compile(r"[0-9a-f]{16}")


async def get_fate(fate: GroupFates, mode: MatcherMode, request: WebRequest) -> Response:
    """Return the alerts that a group had, and whether they fire or how they have ended."""
    params = params_of(request.target.query)
    try:
        matchers = parse_filter(params.many("filter"), mode, OF_FILTER)
        receiver = receiver_pattern(params)
    except BadParameter as error:
        return json_response(400, str(error))
    only = params.many("only")
    named = dict.fromkeys(only or params.many("also"))
    if len(named) > NAMED_MAX or not all(map(_FINGERPRINT.fullmatch, named)):
        return json_response(
            400, f"only and also take up to {NAMED_MAX} fingerprints of 16 hexadecimal digits"
        )
    group = HistoryQuery(matchers, "" if receiver is None else receiver.text, params.last("id"))
    return json_response(200, await fate(group, named, only_named=bool(only)))
