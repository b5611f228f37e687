"""Makes records for the file of the history, and asks it for them."""

import json
from collections.abc import Iterable
from pathlib import Path
from typing import Any, Final

from amfast.events import GroupInfo
from amfast.history.batch import Changes, EventRow
from amfast.history.database import Database
from amfast.history.packing import hash_bytes, number_bytes
from amfast.history.store import HistoryStore
from amfast.matching.matcher import MatcherMode
from amfast.web.api.history import read_question
from amfast.web.params import Params
from tests.support.histories import answer_of

VECTORS: Final = Path(__file__).parents[2] / "vectors" / "history"
ANSWERS: Final[dict[str, Any]] = json.loads((VECTORS / "version2.json").read_text())
ROOM: Final = 100_000_000
GROUP: Final = GroupInfo('{}:{alertname="A"}', {"alertname": "A"}, "team", name=("{}", ("A",)))


def ask(store: HistoryStore, query: str = "") -> Any:
    question = read_question(Params(query), MatcherMode.FALLBACK, ANSWERS["now_ns"])
    return answer_of(lambda lookup: store.serve(lookup, 0), question)


def fired(at_ns: int, *alerts: int, text: str = "", may_be_known: bool = False) -> Changes:
    lines = [
        json.dumps({"labels": {"instance": f"{alert}"}, "annotations": {"text": text}}, separators=(",", ":"))
        for alert in alerts
    ]
    since = number_bytes([at_ns] * len(alerts))
    return Changes(
        at_ns,
        "".join(f"{line}\n" for line in lines).encode(),
        hash_bytes(alerts),
        since,
        b"",
        b"",
        may_be_known,
    )


def ended(at_ns: int, *alerts: int) -> Changes:
    return Changes(at_ns, b"", b"", b"", hash_bytes(alerts), number_bytes([at_ns] * len(alerts)))


def notified(
    at_ns: int, firing: Iterable[int] = (), resolved: Iterable[int] = (), size: int = 40_000
) -> EventRow:
    """The entry of a notification, so long that the next entry begins another row."""
    return EventRow(at_ns, "notified", GROUP, f',"reason":"{"x" * size}"', tuple(firing), tuple(resolved))


def known(database: Database) -> int:
    """Of how many alerts the file knows what they say."""
    rows = database.connection.execute("SELECT length(hashes) / 8 FROM alerts")
    return sum(count for (count,) in rows)
