"""The silence as it is stored, gossiped and listed."""

import re
from collections.abc import Iterable
from copy import replace
from typing import Final, Literal, NamedTuple

from msgspec import Struct

from amfast.model.error_code import ErrorCode
from amfast.model.labels import Labels
from amfast.model.timestamp import Time, format_ms, parse_rfc3339

SilenceState = Literal["active", "pending", "expired"]

ANNOTATION_PREFIX: Final = "amfast_"
ACKNOWLEDGED: Final = "amfast_acknowledged"
"""This annotation makes a silence an acknowledgement. Its value is the time at which somebody acknowledged."""
NAMED: Final = "amfast_alerts"
"""This annotation has the fingerprints of the alerts that somebody has acknowledged, with spaces between them."""
RELEASED: Final = "amfast_released"
"""This annotation has those of them whose episodes have ended since."""
DEADLINE: Final = "amfast_deadline"
"""An acknowledgement that a later one has ended keeps its deadline in this annotation, in case that one is undone."""
NO_COMMENT: Final = "Acknowledged"
"""An acknowledgement has this comment if the person has given none."""
REPEAT: Final = "amfast_repeat"
UNTIL: Final = "amfast_until"
"""These two annotations make a silence recur: its schedule, and its last day."""
CHAIN: Final = "amfast_series"
WINDOW: Final = "amfast_window"
"""The windows that nodes make have these two annotations: the id of the first window, and their own day."""
ORIGIN: Final = "amfast_origin"
"""The id of the recurring silence, which stays the same when an edit gives a window a new id."""
DAY: Final = "amfast_day"
"""The day of the schedule that a window stands for, wherever it is moved. Its successors inherit it unchanged."""
EXCEPTIONS: Final = "amfast_exceptions"
"""The windows that people have skipped or moved (``schedule_exceptions.py``)."""
OF_RECURRING: Final = (REPEAT, UNTIL, CHAIN, WINDOW, ORIGIN, DAY, EXCEPTIONS)
MOVED_FROM: Final = "amfast_moved_from"
"""On an ordinary silence that a moved window has become: the id of its recurring silence, a space, and its day."""
CHANGED_BY: Final = "amfast_changed_by"
"""Under access rules this annotation names who has last changed a silence, if that was not its author."""
KARMA_PREFIX: Final = "ACK!"
"""The comments of karma's and kthxbye's acknowledgements begin with this."""
UNDO_NS: Final = 30 * 10**9
"""An acknowledgement that somebody ends this soon was a slip, and its end is no reason to notify."""
ANY_VALUES: Final = ("", "qzx", "QZX", "Qz9x", "7093")
"""An expression that matches one of these is meant for any value."""
_FINGERPRINT: Final = re.compile(r"\b[0-9a-f]{16}\b")


class MatcherSpec(NamedTuple):
    """A matcher as it is stored and gossiped. Its pattern may have come from a peer and need not compile."""

    type: int
    """0 ``=``, 1 ``=~``, 2 ``!=``, 3 ``!~``, as on the wire (docs/development/alertmanager/storage.md, Messages)."""
    name: str
    pattern: str


class Silence(Struct, frozen=True):
    """One silence. The matchers of a set must all match, and one set suffices. Times are nanoseconds since 1970."""

    id: str
    matcher_sets: tuple[tuple[MatcherSpec, ...], ...]
    starts_at_ns: int
    ends_at_ns: int
    updated_at_ns: int
    created_by: str
    comment: str
    annotations: Labels
    unknown: bytes = b""
    """Fields of newer versions, kept as they came so that they survive our own writing."""

    @property
    def is_acknowledgement(self) -> bool:
        """Whether the silence says that somebody works on its alerts."""
        return ACKNOWLEDGED in self.annotations or self.comment.startswith(KARMA_PREFIX)

    @property
    def acknowledged_at_ns(self) -> int:
        """When somebody acknowledged. That is before the start if the silence is the rest of an earlier one."""
        return self._time_ns(ACKNOWLEDGED) or self.starts_at_ns

    def _time_ns(self, annotation: str) -> int:
        try:
            return parse_rfc3339(self.annotations.get(annotation, "")).ns or 0
        except ValueError:
            return 0

    def keeping_deadline(self) -> Silence:
        """The acknowledgement with its end noted in an annotation, before a later one ends it."""
        annotations = {**self.annotations, DEADLINE: format_ms(Time(self.ends_at_ns))}
        return replace(self, annotations=dict(sorted(annotations.items())))

    def before_replacement(self) -> Silence | None:
        """The ended acknowledgement with the deadline that it had; None unless a later one has ended it."""
        if not (deadline_ns := self._time_ns(DEADLINE)):
            return None
        annotations = {name: text for name, text in self.annotations.items() if name != DEADLINE}
        return replace(self, ends_at_ns=deadline_ns, annotations=annotations)

    @property
    def is_undone(self) -> bool:
        """Whether somebody has ended the acknowledgement within seconds, before its deadline."""
        return self.ends_at_ns <= self.updated_at_ns and self.ends_at_ns - self.acknowledged_at_ns < UNDO_NS

    @property
    def named_alerts(self) -> frozenset[int] | None:
        """The fingerprints of the only alerts that the silence mutes; None if it mutes all that it matches."""
        if ACKNOWLEDGED not in self.annotations or NAMED not in self.annotations:
            return None
        return self._fingerprints(NAMED) - self._fingerprints(RELEASED)

    def has_named(self, fingerprint: int) -> bool:
        """Whether it is or was for this alert, provided that it matches."""
        return self.named_alerts is None or fingerprint in self._fingerprints(NAMED)

    def naming(self, fingerprints: Iterable[int] | None) -> Silence:
        """The acknowledgement for these alerts only; with None, for all that it matches."""
        annotations = {name: text for name, text in self.annotations.items() if name not in (NAMED, RELEASED)}
        if fingerprints is not None:
            annotations[NAMED] = _written(fingerprints)
        return replace(self, annotations=dict(sorted(annotations.items())))

    def as_edit_of(self, old: Silence, now_ns: int) -> Silence:
        """What a client has posted, with the alerts that the acknowledgement ``old`` names.

        The client may know no annotations, or may have read them before the node released an alert. Whoever
        posts an ended acknowledgement again acknowledges the present episodes of its alerts.
        """
        if list(map(set, old.matcher_sets)) != list(map(set, self.matcher_sets)):
            # After an edit of its matchers, it holds for all alerts that they match.
            return self.naming(None)
        if old.named_alerts is None:
            return self
        inherited = {
            name: text for name, text in old.annotations.items() if name in (ACKNOWLEDGED, NAMED, RELEASED)
        }
        edited = replace(self, annotations=dict(sorted({**self.annotations, **inherited}.items())))
        if old.state(now_ns) != "expired":
            return edited
        renewed = replace(edited, annotations={**edited.annotations, ACKNOWLEDGED: format_ms(Time(now_ns))})
        return renewed.naming(old._fingerprints(NAMED))

    def releasing(self, fingerprints: Iterable[int]) -> Silence:
        """The acknowledgement without some of its alerts.

        It is newer by a nanosecond for each. So nodes that release the same alerts come to the same value, and any
        change that a person has made meanwhile wins.
        """
        before = self._fingerprints(RELEASED)
        released = before.union(fingerprints)
        return replace(
            self,
            updated_at_ns=self.updated_at_ns + len(released) - len(before),
            annotations=dict(sorted({**self.annotations, RELEASED: _written(released)}.items())),
        )

    @property
    def edited_at_ns(self) -> int:
        """When the silence was last changed other than by releasing some of its alerts.

        Each released alert has made the silence newer by one nanosecond, and this takes those back.
        """
        has_ended = self.ends_at_ns <= self.updated_at_ns
        if has_ended:
            return self.updated_at_ns
        return self.updated_at_ns - len(self._fingerprints(RELEASED))

    def _fingerprints(self, annotation: str) -> frozenset[int]:
        return frozenset(int(text, 16) for text in _FINGERPRINT.findall(self.annotations.get(annotation, "")))

    @property
    def origin(self) -> str:
        """The id of the recurring silence that a window, or the copy of one, says it belongs to."""
        return self.annotations.get(ORIGIN) or self.annotations.get(CHAIN) or self.id

    def state(self, now_ns: int) -> SilenceState:
        """The state of the silence at a time.

        A silence that is begun or expired at once gets the time of the update as its start or end. That time
        counts as passed, even if it lies in the future because the clock was ahead and has been corrected.
        """
        if now_ns < self.starts_at_ns and self.starts_at_ns != self.updated_at_ns:
            return "pending"
        if now_ns < self.ends_at_ns and self.ends_at_ns != self.updated_at_ns:
            return "active"
        return "expired"


def _written(fingerprints: Iterable[int]) -> str:
    return " ".join(f"{fingerprint:016x}" for fingerprint in sorted(fingerprints))


class SilenceNotFound(Exception):  # noqa: N818 - it is an answer more than an error
    """No silence has the id that was asked for."""


class SilenceRefused(Exception):  # noqa: N818
    """A silence cannot be stored. The text of the error is meant for the client that sent it."""

    def __init__(self, text: str, code: ErrorCode | None = None) -> None:
        super().__init__(text)
        self.code = code
