"""Puts alerts straight into a store."""

import json

from amfast.model.timestamp import NS, Time, format_nano


def post(store, clock, labels, starts_in_s=0, ends_in_s=None):
    offsets_s = {"startsAt": starts_in_s, "endsAt": ends_in_s}
    times = {
        name: format_nano(Time(clock.now_ns() + offset_s * NS))
        for name, offset_s in offsets_s.items()
        if offset_s is not None
    }
    store.post(json.dumps([{"labels": labels, **times}]).encode(), 300 * NS)
