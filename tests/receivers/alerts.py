"""Alerts that receivers are compared on.

An entry of ``ALERTS`` is a list of steps: what is posted first, and what is posted after its notifications have come.
All alerts of an entry have the same ``alertname`` or none, so that they are one group.
"""

from collections.abc import Mapping
from typing import Any, Final

Alert = dict[str, Any]
_START, _END = "2026-03-04T05:06:07.089Z", "2026-03-04T06:07:08.091Z"
_SOURCE = "http://prometheus.example/graph?g0.expr=up+%3D%3D+0&g0.tab=1"


def alert(labels: Mapping[str, str], annotations: Mapping[str, str] | None = None, **more: str) -> Alert:
    """A firing alert."""
    return {
        "labels": {"alertname": "InstanceDown", **labels},
        "annotations": dict(annotations or {}),
        "startsAt": _START,
        "generatorURL": _SOURCE,
        **more,
    }


def ended(one: Alert) -> Alert:
    """The same alert, resolved."""
    return {**one, "endsAt": _END}


_PLAIN = alert(
    {"severity": "critical", "instance": "db-1:9100", "job": "node"},
    {
        "summary": "db-1 is down",
        "description": "It has been down for 5 minutes.",
        "runbook_url": "http://r.example/1",
    },
)
_SEVERAL = [
    alert(
        {"severity": "critical", "instance": f"web-{n}:80", "job": "web", "zone": "ab"[n % 2]},
        {"summary": f"web-{n} is down", "runbook_url": "http://r.example/web"},
    )
    for n in range(3)
]
_LONG = "ä€😀 and so on; "


def _long(characters: int) -> str:
    return (_LONG * (characters // len(_LONG) + 1))[:characters]


ALERTS: Final[Mapping[str, list[list[Alert]]]] = {
    "one": [[_PLAIN]],
    "one, resolved": [[_PLAIN], [ended(_PLAIN)]],
    "several": [_SEVERAL],
    "several, one resolved, all resolved": [
        _SEVERAL,
        [ended(_SEVERAL[0])],
        [ended(one) for one in _SEVERAL[1:]],
    ],
    "one, then another": [_SEVERAL[:1], _SEVERAL[1:2]],
    "long": [
        [
            alert(
                {"severity": _long(300), "instance": f"n{n}"},
                {"summary": _long(1100 + n), "description": _long(40_000 + n)},
            )
            for n in range(2)
        ]
    ],
    "scripts": [
        [
            alert(
                {"city": "القاهرة", "名字": "数据库一", "team": "Zoë e\u0301 Ünal"},
                {
                    "summary": "服务器宕机 🔥👩‍👩‍👧",
                    "description": "الخادم متوقف\u200f عن العمل ـ ไทย ქართული",
                },
            )
        ]
    ],
    "markup": [
        [
            alert(
                {"html": "<b>&amp; \"x\" 'y'</b>", "markdown": "*a* _b_ `c` [d](http://e) #f ~g~ |h|"},
                {
                    "summary": "<script>alert(1)</script> & <!channel> @here",
                    "description": "line 1\nline 2\r\n\ttab\u2028\u2029\\ \u0001\u001f\u007f\u0085 {{ .X }} %41 $x",
                },
            )
        ]
    ],
    "bare": [[{**alert({}), "labels": {"x": "y", "gone": ""}, "generatorURL": ""}]],
    "empty values": [[alert({"severity": ""}, {"summary": "", "description": " "})]],
}
