"""Compares two recordings of ``--record-attempts``, and ends with 1 if they differ."""

import argparse
import sys
from collections.abc import Sequence
from math import inf
from pathlib import Path

from tests.support.attempts.comparison import Difference, delayed_news, difference, shifts_s, side_by_side
from tests.support.attempts.files import RecordedTest, read_recording


def _news_lines(before: RecordedTest, after: RecordedTest, within_s: float) -> list[str]:
    return [
        f"{'MISSING' if news.delay_s == inf else f'{news.delay_s:.3f} s LATER'}: "
        f"{news.integration} {news.status} {news.alert}, was at {news.time_s:.3f}"
        for news in delayed_news(before.attempts, after.attempts, within_s)
    ]


def _extent(kind: Difference, before: RecordedTest, after: RecordedTest, within_s: float) -> str:
    if kind is Difference.REQUESTS:
        added = sum(news.delay_s == inf for news in delayed_news(after.attempts, before.attempts, within_s))
        return f"  {len(before.attempts)} -> {len(after.attempts)} requests" + (
            f", {added} more news" if added else ""
        )
    shifts = shifts_s(before.attempts, after.attempts)
    extremes = ((-min(shifts), "earlier"), (max(shifts), "LATER"))
    return "".join(f"  up to {most_s:.3f} s {way}" for most_s, way in extremes if most_s > within_s)


def _section(title: str, lines: Sequence[str], limit: int) -> None:
    print(f"{title}: {len(lines)}")
    for line in lines[:limit]:
        print(f"  {line}")
    if len(lines) > limit:
        print("  (--limit shows more)")


def _arguments(words: Sequence[str] | None) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m tests.support.attempts", description=__doc__)
    parser.add_argument("before", type=Path)
    parser.add_argument("after", type=Path)
    parser.add_argument(
        "test", nargs="?", default="", help="show the time lines of tests with this in their name"
    )
    parser.add_argument("--within", type=float, default=0.001, metavar="S", help="times this near are equal")
    parser.add_argument("--limit", type=int, default=30, metavar="N", help="entries of each list")
    return parser.parse_args(words)


def main(words: Sequence[str] | None = None) -> int:
    arguments = _arguments(words)
    within_s, limit = arguments.within, arguments.limit
    before, after = read_recording(arguments.before), read_recording(arguments.after)
    pairs = [(before[name], after[name]) for name in sorted(before.keys() & after) if arguments.test in name]
    sending = [(old, new) for old, new in pairs if old.attempts or new.attempts]
    if not sending:
        print("Nothing to compare: no such test with a request is in both recordings.", file=sys.stderr)
        return 2
    by_kind: dict[Difference, list[str]] = {kind: [] for kind in Difference}
    delayed = []
    for old, new in sending:
        kind = difference(old.attempts, new.attempts, within_s)
        by_kind[kind].append(old.name + _extent(kind, old, new, within_s))
        if lines := _news_lines(old, new, within_s):
            shown = lines[: limit if arguments.test else 1]
            delayed.append("\n      ".join([f"{old.name}  ({len(lines)})", *shown]))
        if arguments.test and kind is not Difference.NONE:
            _section(f"{old.name}, lines", list(side_by_side(old.attempts, new.attempts, within_s)), limit)
    gone, added = (
        sum(bool(one[name].attempts) for name in one.keys() - other)
        for one, other in ((before, after), (after, before))
    )
    print(f"tests with requests: {len(sending)} compared, {gone} only before, {added} only after")
    print(f"{Difference.NONE}: {len(by_kind.pop(Difference.NONE))}")
    newly_failing = [new.name for old, new in pairs if new.has_failed and not old.has_failed]
    delayed.sort(key=lambda text: "MISSING" not in text)
    sections = {
        **by_kind,
        "fail now, and so may have ended early": newly_failing,
        "with news that is MISSING or LATER": delayed,
    }
    for title, lines in sections.items():
        _section(title, lines, limit)
    return int(any(sections.values()))


if __name__ == "__main__":
    sys.exit(main())
