"""Names the nodes that have each sent one and the same notification, or may have."""

from collections.abc import Iterator
from typing import Final

from amfast.model.duplication import COPY_NS
from amfast.read_side.explain.explanation import Explanation, LastFiring, PastMessage
from amfast.read_side.explain.roles import as_subject
from amfast.read_side.explain.wording import UNANSWERED, listed, moment

_KINDS: Final = ((True, "notification"), (False, "resolution"))


def copies(about: Explanation) -> Iterator[str]:
    """Yield sentences on what destinations have got, or may have got, several times."""
    if about.past is not None:
        yield from _delivered(about, about.past)
        yield from _unanswered(about, about.past)


def _delivered(about: Explanation, past: LastFiring) -> Iterator[str]:
    """The first page, and the first resolution, that each destination has taken from several nodes."""
    repeats_ns = [group.repeat_interval_ns for group in about.groups]
    soon_ns = min(COPY_NS, min(repeats_ns, default=2 * COPY_NS) // 2)
    runs: dict[tuple[str, str, str], list[list[PastMessage]]] = {}
    seen = set()
    for message in past.messages:
        whom = message.integration[0], message.destination, message.group_id
        # Nodes that give a destination different positions each have a record of the same message.
        if (sending := (whom, message.node, message.at_ns)) in seen:
            continue
        seen.add(sending)
        of_group = runs.setdefault(whom, [])
        if of_group and _is_copy(message, of_group[-1], soon_ns):
            of_group[-1].append(message)
        else:
            of_group.append([message])
    for of_group in runs.values():
        for fires, what in _KINDS:
            if copied := [run for run in of_group if len(run) > 1 and run[0].fires == fires]:
                first = copied[0]
                senders = listed([f"from {message.node} at {moment(message.at_ns)}" for message in first])
                more = f" It got duplicates of {len(copied) - 1} more." if len(copied) > 1 else ""
                subject = as_subject(first[0].integration)
                yield f"{subject} got the same {what} {len(first)} times: {senders}.{more}"


def _unanswered(about: Explanation, past: LastFiring) -> Iterator[str]:
    """The attempts without an answer that were repeated. One that was not is a doubt about the only notification."""
    for fires, what in _KINDS:
        delivered = past.notified_first if fires else past.first_resolutions
        is_current = fires == (about.state == "firing")
        attempts = [attempt for attempt in past.unanswered_attempts if attempt.fires == fires]
        for name in sorted({attempt.integration for attempt in attempts}):
            own = [attempt for attempt in attempts if attempt.integration == name]
            if name in delivered or (is_current and any(attempt.is_retried for attempt in own)):
                nodes = sorted({attempt.node for attempt in own if attempt.node})
                where = f"at {listed(nodes)}, " if nodes else ""
                yield f"{as_subject(name)} may have got a {what} more than once: {where}{UNANSWERED}."


def _is_copy(message: PastMessage, run: list[PastMessage], soon_ns: int) -> bool:
    last = run[-1]
    is_alike = message.checksum == last.checksum
    return (
        is_alike and message.at_ns - last.at_ns < soon_ns and all(message.node != each.node for each in run)
    )
