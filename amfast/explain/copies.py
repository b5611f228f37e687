"""Names the nodes that have each sent one and the same notification."""

from __future__ import annotations

from collections.abc import Iterator

from amfast.explain.explanation import Explanation, PastMessage
from amfast.explain.roles import as_subject
from amfast.explain.wording import listed, moment
from amfast.model.duplication import COPY_NS


def copies(about: Explanation) -> Iterator[str]:
    """Yield sentences on the first page, and the first resolution, that each integration has got several times."""
    repeats_ns = [group.repeat_interval_ns for group in about.groups]
    soon_ns = min(COPY_NS, min(repeats_ns, default=2 * COPY_NS) // 2)
    runs: dict[tuple[tuple[str, str], str], list[list[PastMessage]]] = {}
    for message in about.past.messages if about.past else ():
        of_group = runs.setdefault((message.integration, message.group_id), [])
        if of_group and _is_copy(message, of_group[-1], soon_ns):
            of_group[-1].append(message)
        else:
            of_group.append([message])
    for (name, _), of_group in runs.items():
        for fires, what in ((True, "notification"), (False, "resolution")):
            if copied := [run for run in of_group if len(run) > 1 and run[0].fires == fires]:
                first = copied[0]
                senders = listed([f"from {message.node} at {moment(message.at_ns)}" for message in first])
                more = f" It got duplicates of {len(copied) - 1} more." if len(copied) > 1 else ""
                yield f"{as_subject(name)} got the same {what} {len(first)} times: {senders}.{more}"


def _is_copy(message: PastMessage, run: list[PastMessage], soon_ns: int) -> bool:
    last = run[-1]
    is_alike = message.checksum == last.checksum
    return (
        is_alike and message.at_ns - last.at_ns < soon_ns and all(message.node != each.node for each in run)
    )
