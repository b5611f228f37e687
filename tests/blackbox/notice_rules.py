"""The rules for the notices that name a storm. See ``rules.py``."""

from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping, Sequence
from itertools import accumulate, pairwise, product
from math import inf

from tests.blackbox.complaint import Complaint
from tests.blackbox.debts import Debt
from tests.blackbox.destination import PATIENCE_S, Destination
from tests.blackbox.kinds import CHATS, COSTLY
from tests.blackbox.notice_truth import Truth, replacements
from tests.blackbox.plan import Alert, Detail
from tests.blackbox.record import Counts, Notice
from tests.blackbox.spans import Span, covers, touches


def named(destination: Destination, debts: Sequence[Debt]) -> Iterator[Complaint]:
    """Every alert that waits for a channel's rate is named there within one period, unless the queue is short."""
    if destination.outlet.server.kind not in CHATS or "name" in destination.outlet.withheld:
        return
    period = destination.notice_period
    for debt in debts:
        due_s = debt.since_s + period.length_s
        due_s += destination.patience_s(debt.span._replace(end_s=due_s))
        # A notice can be sent only with a turn, and takes as long as any message.
        due_s += destination.outlet.server.answer_s
        if debt.news != "firing" or debt.until_s <= due_s:
            continue
        if touches([*destination.troubled, *destination.facts.deserted], debt.since_s, due_s):
            continue
        lined_up_s = debt.since_s + PATIENCE_S
        waiting = {
            other.alert.group
            for other in debts
            if other.since_s <= debt.since_s and lined_up_s < other.until_s
        }
        if len(waiting) <= period.count:
            continue
        last_word = destination.last_word(debt.alert, debt.since_s)
        since_s = 0.0 if last_word is None else last_word.at_s
        if not any(
            since_s <= notice.at_s <= due_s and (notice.is_cut or notice.counts_for(debt.alert))
            for notice in destination.notices
        ):
            yield Complaint(due_s, debt.alert, f"{debt} has waited for a whole period without being named")


def noticed(destination: Destination, _debts: Sequence[Debt]) -> Iterator[Complaint]:
    """Only a chat gets notices, one in a period at most."""
    for notice in destination.notices if destination.outlet.server.kind not in CHATS else ():
        yield _about(destination, notice, "what is no chat has got a notice")
    for earlier, notice in pairwise(destination.notices):
        is_early = notice.at_s < earlier.at_s + destination.notice_period.length_s
        if is_early and not touches(destination.facts.unsteady, earlier.at_s, notice.at_s):
            yield _about(
                destination, notice, f"a notice has followed that of {earlier.at_s:.1f} within a period"
            )


def counted(destination: Destination, debts: Sequence[Debt]) -> Iterator[Complaint]:
    """A notice says of each name how many of the channel's alerts fire, and how many ends it has yet to hear."""
    shows_severity = "severity" not in destination.outlet.withheld
    by_name: dict[tuple[str, str], list[Alert]] = defaultdict(list)
    for alert in destination.routed:
        by_name[alert.alertname, alert.severity if shows_severity else ""].append(alert)
    for truth in Truth.of_notices(destination, debts):
        notice = truth.notice
        for name, severity in sorted(notice.counts.keys() - by_name.keys()):
            # The rule ``discreet`` reports a severity that is withheld.
            if shows_severity or not severity:
                text = f"a notice lists {name} ({severity}), which is not routed to this chat"
                yield _about(destination, notice, text)
        for alerts in by_name.values():
            if (counts := notice.counts_for(alerts[0])) is not None:
                yield from _miscounts(truth, alerts, counts)
            elif not notice.is_cut and (alert := next(filter(truth.must_be_listed, alerts), None)):
                yield Complaint(
                    notice.at_s, alert, f"a notice leaves out {alert.alertname} ({alert.severity})"
                )


def _miscounts(truth: Truth, alerts: Sequence[Alert], counts: Counts) -> Iterator[Complaint]:
    at_s, name = truth.notice.at_s, alerts[0].alertname
    namesakes = [alert for alert in truth.destination.routed if alert.alertname == name]
    if not any(map(truth.may_be_listed, namesakes)):
        yield Complaint(at_s, alerts[0], f"a notice lists {name}, whose alerts are muted or not yet due")
        return
    has_resolved = any(said.resolved for (listed, _), said in truth.notice.counts.items() if listed == name)
    # Beside resolved alerts the muted ones count too, or the name would read as all clear.
    may_be_firing = truth.may_fire_at_all if has_resolved else truth.may_be_firing
    for word, said, surely_counts, may_count in (
        ("firing", counts.firing, truth.is_firing, may_be_firing),
        ("resolved", counts.resolved, truth.is_resolved, truth.may_be_resolved),
    ):
        sure, possible = list(filter(surely_counts, alerts)), list(filter(may_count, alerts))
        if said < len(sure):
            yield Complaint(
                at_s, sure[0], f"a notice has {said} {word} of {name}, but {len(sure)} or more are"
            )
        elif said > len(possible):
            text = f"a notice has {said} {word} of {name}, but at most {len(possible)} are"
            yield Complaint(at_s, next((one for one in alerts if one not in possible), alerts[0]), text)


def promised(destination: Destination, debts: Sequence[Debt]) -> Iterator[Complaint]:
    """As many alerts go without messages as the notices have said. All were long over, and never announced."""
    for notice, candidates, promised_count in replacements(destination):
        if promised_count > len(candidates):
            text = f"only {len(candidates)} can have gone without messages, and notices say so of {promised_count}"
            yield _about(destination, notice, f"of the alerts that are long over, {text}")
    if any(notice.is_cut or destination.was_abandoned(notice) for notice in destination.notices):
        return
    dropped = _dropped(destination, debts)
    if len(dropped) > (promised_count := sum(notice.replaced for notice in destination.notices)):
        text = (
            f"{len(dropped)} alerts have got no messages, but notices have said so of only {promised_count}"
        )
        yield Complaint(dropped[-1].until_s, dropped[-1].alert, text)


def _dropped(destination: Destination, debts: Sequence[Debt]) -> list[Debt]:
    unpaid = (debt for debt in debts if debt.news == "over" and debt.payment is None)
    return [debt for debt in unpaid if _was_dropped(destination, debt)]


def _was_dropped(destination: Destination, debt: Debt) -> bool:
    """Return whether only a notice explains that an ended alert has got no message, although the channel had room."""
    facts = destination.facts
    if debt.until_s != destination.named_as_over_s(debt.alert, debt.since_s):
        return False
    gap = destination.idle(Span(debt.until_s, facts.record.end_s), reserves=2)
    return (
        gap is not None
        and covers(facts.quiet(debt.alert), debt.since_s, gap.begin_s + destination.patience_s(gap))
        and not touches(destination.troubled, debt.since_s, gap.begin_s)
    )


def replaced(destination: Destination, debts: Sequence[Debt]) -> Iterator[Complaint]:
    """A notice replaces messages only if more are long over than a period takes, and leaves the oldest that fit."""
    capacity = _capacity(destination)
    was_overfull = False
    for truth in Truth.of_notices(destination, debts):
        notice = truth.notice
        if not (notice.replaced or notice.is_cut):
            continue
        over = Counter(
            alert.group
            for alert in destination.routed
            if truth.may_be_resolved(alert) and destination.is_replaceable(alert, notice.at_s)
        )
        was_overfull |= len(over) > capacity
        if not notice.replaced:
            continue
        waiting = {alert.group for alert in destination.routed if truth.may_wait(alert)}
        # The notice counts alerts, and the fewest messages that have so many are those of the largest groups.
        totals = accumulate(sorted(over.values(), reverse=True))
        left = len(waiting) - 1 - sum(total < notice.replaced for total in totals)
        text = f"a notice replaces {notice.replaced} alerts although a period takes {capacity} messages"
        if len(over) <= capacity:
            yield _about(destination, notice, f"{text}, and only {len(over)} are long over")
        # The notice itself takes one place in the period.
        elif left < capacity - 1:
            yield _about(destination, notice, f"{text}, and only {left} are left waiting")
        yield from _out_of_age(destination, debts, notice)
    # A notice that is cut does not say how many it replaces, so that shows only by the messages which never come.
    if not was_overfull and (dropped := _dropped(destination, debts)):
        text = f"{dropped[0]} was replaced although no more than {capacity} messages were ever long over"
        yield Complaint(dropped[0].until_s, dropped[0].alert, text)


def _out_of_age(destination: Destination, debts: Sequence[Debt], notice: Notice) -> Iterator[Complaint]:
    """Complain if a notice has replaced a message, and has left a younger one of the same severity."""
    queued_s = {debt.alert: debt.since_s for debt in debts if debt.news == "firing" and debt.is_exact}
    over = [debt for debt in debts if debt.news == "over" and debt.since_s < notice.at_s <= debt.until_s]
    gone = [debt.alert for debt in over if debt.until_s == notice.at_s]
    # If more alerts got no message than the notice says, nobody outside knows which of them it has replaced.
    if len(gone) != notice.replaced or touches(destination.facts.unsteady, 0, notice.at_s):
        return
    kept = [
        debt.alert
        for debt in over
        if debt.until_s > notice.at_s + PATIENCE_S
        and destination.facts.members[debt.alert.group] == [debt.alert]
        and destination.is_long_over(debt.alert, notice.at_s - PATIENCE_S)
    ]
    for alert, younger in product(gone, kept):
        is_older = queued_s.get(alert, inf) + PATIENCE_S < queued_s.get(younger, -inf)
        if is_older and alert.severity == younger.severity:
            text = f"a notice has replaced {alert.name}, and left {younger.name}, which has waited less"
            yield Complaint(notice.at_s, alert, text)
            return


def _capacity(destination: Destination) -> int:
    """Return how many messages a period takes at the service's full rate, without any margin of the node."""
    if destination.receiver.pace is None and (periods := COSTLY.get(destination.outlet.server.kind)):
        return min(periods).count
    return destination.notice_period.count


def discreet(destination: Destination, _debts: Sequence[Debt]) -> Iterator[Complaint]:
    """A notice shows nothing that the channel's own messages withhold. A channel that sees no names gets none."""
    facts = destination.facts
    words_of: Mapping[Detail, set[str]] = {
        "name": {alert.alertname for alert in facts.firing},
        "severity": {alert.severity for alert in facts.firing},
        "address": {f"node{node}" for node in range(facts.setup.nodes)},
        "receiver": {destination.receiver.name},
    }
    for notice in destination.notice_requests:
        if not notice.counts and not notice.is_cut:
            yield _about(destination, notice, "a notice has no names")
        for detail in destination.outlet.withheld:
            if shown := notice.words & words_of[detail]:
                text = f"a notice shows the {detail} {min(shown)}, which the chat's messages withhold"
                yield _about(destination, notice, text)


def _about(destination: Destination, notice: Notice, text: str) -> Complaint:
    """Return a complaint about a whole notice. Its time line is that of an alert which the notice lists."""
    alerts = destination.routed or list(destination.facts.firing)
    return Complaint(
        notice.at_s, max(alerts, key=lambda alert: (notice.counts_for(alert) or Counts(0, -1)).resolved), text
    )
