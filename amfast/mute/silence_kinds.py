"""Knows which silences are acknowledgements, which repeat and which may exclude, without decoding the many others."""

from collections.abc import Callable
from typing import Final

from amfast._ext.alerts.fingerprint import label_fingerprint
from amfast._ext.codec.silence_records import SilenceRecord
from amfast.model.labels import Labels
from amfast.model.own_alerts import reminded_of
from amfast.model.silence import ANNOTATION_PREFIX, KARMA_PREFIX, NAMED, REPEAT
from amfast.mute.stored_silences import decoded

_OURS: Final = ANNOTATION_PREFIX.encode()
_KARMAS: Final = KARMA_PREFIX.encode()
_NOT_EQUAL: Final = b"\x08\x02"
_NOT_REGEXP: Final = b"\x08\x03"
"""The types of the two negative matchers are encoded like this."""


def may_have_kinds(data: bytes) -> bool:
    """Whether encoded silences may contain an acknowledgement, a maintenance window or a negative matcher."""
    return _OURS in data or _KARMAS in data or _NOT_EQUAL in data or _NOT_REGEXP in data


class SilenceKinds:
    """The ids of the stored silences of each kind, in the order in which they came."""

    def __init__(self) -> None:
        self.acknowledgements: dict[str, None] = {}
        self._named: dict[str, frozenset[int]] = {}
        """The fingerprints of each acknowledgement that names its alerts."""
        self._ever_named: dict[str, str] = {}
        """The same with the released ones, as the annotation has them."""
        self.on_coverage_changed: Callable[[], None] = lambda: None
        """This is called when a silence covers other alerts than before, although its matchers are the same."""
        self.windows: dict[str, None] = {}
        self.window_changes = 0
        self.maybe_negative: dict[str, SilenceRecord] = {}
        """All silences with ``!=`` or ``!~``, and a few others."""

    def note(self, record: SilenceRecord, *, is_new: bool = False) -> None:
        """Take the latest value of a silence. An edit may have removed what made it special."""
        named = self._named.get(record.id)
        self.forget(record.id)
        data = record.data
        if _NOT_EQUAL in data or _NOT_REGEXP in data:
            self.maybe_negative[record.id] = record
        if _OURS in data or _KARMAS in data:
            silence = decoded(record)
            if silence.is_acknowledgement:
                self.acknowledgements[record.id] = None
                if (fingerprints := silence.named_alerts) is not None:
                    self._named[record.id] = fingerprints
                    self._ever_named[record.id] = silence.annotations[NAMED]
            elif REPEAT in silence.annotations:
                self.windows[record.id] = None
                self.window_changes += 1
        if not is_new and named != self._named.get(record.id):
            self.on_coverage_changed()

    def forget(self, silence_id: str) -> None:
        self.acknowledgements.pop(silence_id, None)
        self._named.pop(silence_id, None)
        self._ever_named.pop(silence_id, None)
        self.window_changes += silence_id in self.windows
        self.windows.pop(silence_id, None)
        self.maybe_negative.pop(silence_id, None)

    def __contains__(self, silence_id: str) -> bool:
        """Whether a silence is an acknowledgement or a window, which the node keeps looking at."""
        return silence_id in self.acknowledgements or silence_id in self.windows

    def covering(self, labels: Labels, silence_ids: list[str]) -> list[str]:
        """Of the silences whose matchers an alert fulfils, those that mute it."""
        if (reminded_id := reminded_of(labels)) is not None:  # No silence mutes the reminder of its own end.
            silence_ids = [silence_id for silence_id in silence_ids if silence_id != reminded_id]
        if self._named.keys().isdisjoint(silence_ids):
            return silence_ids
        fingerprint = label_fingerprint(labels)
        named = self._named
        return [
            silence_id
            for silence_id in silence_ids
            if silence_id not in named or fingerprint in named[silence_id]
        ]

    def has_named(self, labels: Labels) -> bool:
        """Whether any stored acknowledgement was made for an alert, even if it has ended."""
        fingerprint = f"{label_fingerprint(labels):016x}"
        return any(fingerprint in named for named in self._ever_named.values())

    def are_acknowledgements(self, silence_ids: tuple[str, ...]) -> bool:
        """Whether all of some silences are acknowledgements."""
        return all(map(self.acknowledgements.__contains__, silence_ids))
