"""A list of silences, made of decoded values by the standard library."""

import json
from collections.abc import Collection, Iterable

from amfast.model.silence import MatcherSpec, Silence
from amfast.model.timestamp import Time, format_ms

_ESCAPES = {ord(char): f"\\u{ord(char):04x}" for char in "<>&\u2028\u2029"}


def listed(
    silences: Iterable[Silence], states: Collection[str], matchers: Collection[MatcherSpec], now_ns: int
) -> bytes:
    def order(silence: Silence) -> tuple[int, int]:
        return {
            "active": (0, silence.ends_at_ns),
            "pending": (1, silence.starts_at_ns),
            "expired": (2, -silence.ends_at_ns),
        }[silence.state(now_ns)]

    chosen = [
        silence
        for silence in silences
        if silence.state(now_ns) in states and any(map(set(matchers).issubset, silence.matcher_sets))
    ]
    shown = [_shown(silence, now_ns) for silence in sorted(chosen, key=order)]
    return json.dumps(shown, ensure_ascii=False, separators=(",", ":")).translate(_ESCAPES).encode() + b"\n"


def _shown(silence: Silence, now_ns: int) -> dict[str, object]:
    return {
        "id": silence.id,
        "status": {"state": silence.state(now_ns)},
        "updatedAt": format_ms(Time(silence.updated_at_ns)),
        **({"annotations": dict(sorted(silence.annotations.items()))} if silence.annotations else {}),
        "comment": silence.comment,
        "createdBy": silence.created_by,
        "endsAt": format_ms(Time(silence.ends_at_ns)),
        "matchers": [
            {"isEqual": kind in (0, 1), "isRegex": kind in (1, 3), "name": name, "value": value}
            for kind, name, value in silence.matcher_sets[0]
        ],
        "startsAt": format_ms(Time(silence.starts_at_ns)),
    }
