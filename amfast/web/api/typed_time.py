"""``/api/v2/time``, by which the web UI reads a typed time just as ``amfast-tool`` does."""

from amfast.model.errors import AmfastError
from amfast.model.timestamp import Time, format_ms, parse_rfc3339
from amfast.model.typed_times import Tense, parse_time
from amfast.runtime.clock import Clock
from amfast.web.api.filters import BadParameter
from amfast.web.json_out import json_response
from amfast.web.message import Response, WebRequest
from amfast.web.params import Params, params_of


def get_time(clock: Clock, request: WebRequest) -> Response:
    """Return the time that a text names, or why it names none. That is no error, as most texts are half typed."""
    params = params_of(request.target.query)
    try:
        tense = _tense(params)
        now_ns = _time_ns(params, "now", clock.now_ns())
        from_ns = _time_ns(params, "from", now_ns)
    except BadParameter as error:
        return json_response(400, str(error))
    zone = params.last("zone") or "UTC"
    try:
        time = parse_time(params.last("text"), tense, now_ns, from_ns=from_ns, zone=zone)
    except AmfastError as error:
        return json_response(200, {"problem": str(error)})
    return json_response(200, {"time": format_ms(Time(time.ns))})


def _tense(params: Params) -> Tense:
    try:
        return Tense(params.last("tense") or Tense.FUTURE)
    except ValueError:
        raise BadParameter(f"tense must be one of {', '.join(tense.value for tense in Tense)}") from None


def _time_ns(params: Params, name: str, default_ns: int) -> int:
    text = params.last(name)
    try:
        return parse_rfc3339(text).ns if text else default_ns
    except ValueError:
        raise BadParameter(f"{name} must be a time such as 2026-12-18T22:03:35Z") from None
