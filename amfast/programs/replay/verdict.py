"""Decides between the three outcomes of a replay: something changes, nothing does, or it is not known.

A change needs one piece of evidence: an alert that is notified otherwise, or a key that differs. "Nothing changes"
needs more. Either both configurations route alike, so that the past does not matter, or the past is whole and no
other alert can be found that would fare otherwise. And no secret may be left uncompared, and no template be broken.
"""

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from enum import StrEnum

from amfast.config.secret_digests import FIRST_FILE, VARIABLES_OF, digest, secrets_by_file, variables_digest
from amfast.config.types import Config
from amfast.programs.replay.compare import Difference
from amfast.programs.replay.pairing import Pairing, paired
from amfast.programs.replay.past import Past
from amfast.programs.replay.routing import routes_alike
from amfast.programs.replay.settings import (
    IntegrationSettings,
    Setting,
    compare_general,
    compare_settings,
    file_of,
)
from amfast.programs.replay.untried import untried

Hidden = Mapping[str, Sequence[str]]
"""By integration, the keys with a secret that the node hides, or with a variable whose value is not known."""


class ReplayOutcome(StrEnum):
    """The values are those of the JSON."""

    UNCHANGED = "unchanged"
    CHANGES = "changes"
    UNKNOWN = "unknown"


@dataclass(frozen=True, slots=True)
class IntegrationVerdict:
    """The result for one integration."""

    outcome: ReplayOutcome
    difference: Difference
    settings: Sequence[Setting]


@dataclass(frozen=True, slots=True)
class ReplayVerdict:
    """The result of a replay, for the receivers that were asked for."""

    past: Past
    routes_alike: bool
    findings: Sequence[IntegrationVerdict]
    """The integrations that are notified, and the others whose keys change, by name."""
    general: Sequence[Setting]
    hidden: Hidden
    changes_secret: bool
    """Whether a secret is known to change, though not which of the ``hidden`` ones."""
    unknown: Sequence[str]
    """The open questions, each of which begins with "whether"."""
    is_masked: bool = True
    """Whether the present configuration is what a node has printed."""
    is_replayed: bool = True
    caveat: str = ""
    """What the verdict leaves out, as this machine cannot compare it. That would hold for every change alike."""
    failing: Collection[str] = ()
    """The integrations that are failing at the node, if it was asked."""
    present_names: Mapping[str, str] = field(default_factory=dict)
    """For the integrations that the present configuration has, their names there."""

    @property
    def outcome(self) -> ReplayOutcome:
        if (
            self.general
            or self.changes_secret
            or any(finding.outcome is ReplayOutcome.CHANGES for finding in self.findings)
        ):
            return ReplayOutcome.CHANGES
        return ReplayOutcome.UNKNOWN if self.unknown else ReplayOutcome.UNCHANGED


def judge(
    old: Config,
    new: Config,
    past: Past,
    differences: Sequence[Difference],
    *,
    is_chosen: Callable[[str], bool],
    digests: Callable[[], Mapping[str, str]] | None,
    flaws: Sequence[str] = (),
    pairing: Pairing | None = None,
) -> ReplayVerdict:
    """Weigh the differences of a replay with what it cannot show.

    ``digests`` is None if ``old`` was read from files. Otherwise a node has printed it, and the function asks that node
    for the digests of its secrets. The answer is empty if it gives none. ``flaws`` are mistakes in the new files that a
    node would run with.
    """
    is_masked = digests is not None
    is_alike = routes_alike(old, new)
    pairing = pairing or paired(old, new, digests)
    present_names = {whom: present for present, whom in pairing.names.items()}
    is_chosen = _by_either_name(is_chosen, present_names)
    settings = compare_settings(old, new, is_masked=is_masked, names=pairing.names)
    general = compare_general(old, new, is_masked=is_masked)
    hidden, changes_secret = _secrets(old, new, pairing, settings, is_chosen, digests or dict)
    notified = {difference.whom: difference for difference in differences if is_chosen(difference.whom)}
    changed = {whom: keys.changed for whom, keys in settings.items() if keys.changed and is_chosen(whom)}
    doubts = list(_doubts(old, new, past, is_alike=is_alike))
    reasons = {} if is_alike else untried(old, new)
    findings = []
    for whom in sorted({*notified, *changed}):
        difference = notified.get(whom, Difference(whom))
        is_doubted = doubts or whom in hidden or _receiver(whom) in reasons
        outcome = ReplayOutcome.UNKNOWN if is_doubted else ReplayOutcome.UNCHANGED
        # If nothing differs that decides about notifications, the reload sends only what every reload would.
        has_cause = general or not is_alike or difference.has_other_destination
        if whom in changed or (difference.has_changes and has_cause):
            outcome = ReplayOutcome.CHANGES
        findings.append(IntegrationVerdict(outcome, difference, changed.get(whom, ())))
    changing = {finding.difference.whom for finding in findings if finding.outcome is ReplayOutcome.CHANGES}
    doubts += _of_other_alerts(
        [whom for whom in settings if is_chosen(whom) and whom not in changing], reasons
    )
    doubts += [f"whether the new configuration does its job: {flaw}" for flaw in flaws]
    if hidden and not changes_secret:
        doubts.append(f"whether {keys_of(hidden)} changes for {', '.join(hidden)}")
    return ReplayVerdict(
        past,
        is_alike,
        findings,
        general,
        hidden,
        changes_secret,
        doubts,
        is_masked,
        present_names=present_names,
    )


def _by_either_name(
    is_chosen: Callable[[str], bool], present_names: Mapping[str, str]
) -> Callable[[str], bool]:
    return lambda whom: is_chosen(whom) or is_chosen(present_names.get(whom, whom))


def without_present(past: Past, reason: str) -> ReplayVerdict:
    """The verdict if the present configuration is not known."""
    question = (
        f"whether anything changes, as what the node prints of its configuration cannot be read ({reason})"
    )
    return ReplayVerdict(
        past, False, (), (), {}, False, (f"{question}. Give its file as --present",), is_replayed=False
    )


def keys_of(hidden: Hidden) -> str:
    """The names of the keys, each once."""
    return ", ".join(sorted({key for keys in hidden.values() for key in keys}))


def _receiver(whom: str) -> str:
    return whom.rpartition("/")[0]


def _of_other_alerts(integrations: Sequence[str], reasons: Mapping[str, str]) -> list[str]:
    """The open questions about alerts that were not replayed, one for each reason."""
    by_reason: dict[str, list[str]] = {}
    for whom in integrations:
        if reason := reasons.get(_receiver(whom)):
            by_reason.setdefault(reason, []).append(whom)
    return [
        f"whether anything changes for {', '.join(names)}, as {reason}" for reason, names in by_reason.items()
    ]


def _doubts(old: Config, new: Config, past: Past, *, is_alike: bool) -> Iterator[str]:
    """The open questions that concern every integration."""
    if not is_alike and past.gaps:
        yield "whether anything changes for the alerts that are missing from this replay"
    elif not is_alike and not past.changes:
        yield "whether anything changes when alerts fire, as there were none to replay"
    if old.global_.resolve_timeout_ns != new.global_.resolve_timeout_ns:
        yield "whether the new resolve_timeout changes anything, as alerts end in a replay when they did"
    if new.unsupported and not old.unsupported:
        yield "whether the reload would succeed, as amfast refuses this file"


def _secrets(
    old: Config,
    new: Config,
    pairing: Pairing,
    settings: Mapping[str, IntegrationSettings],
    is_chosen: Callable[[str], bool],
    ask: Callable[[], Mapping[str, str]],
) -> tuple[Hidden, bool]:
    """The secrets of the chosen integrations that may change, and whether one of them is known to."""
    masked = [(whom, key, file_of(whom, key)) for whom, keys in settings.items() for key in keys.hidden]
    files = {file for whom, _, file in masked if is_chosen(whom)}
    digests = ask() if files else {}
    before, after = secrets_by_file(old), secrets_by_file(new)
    # A digest has the places of the secrets in it, so those that have moved are put back first.
    moved_back = secrets_by_file(pairing.old)[FIRST_FILE]
    has_moves = any(present != whom for present, whom in pairing.names.items())
    changes_secret = False
    for file in files & digests.keys():
        guesses = [after[file]]
        if file == FIRST_FILE and (has_moves or moved_back != after[file]):
            guesses = [moved_back] if has_moves else [moved_back, after[file]]
        if any(digest(guess, digests["salt"]) == digests[file] for guess in guesses):
            files.remove(file)
        elif before[file].keys() == after[file].keys():
            # Another variable may have the same value at the node.
            has_same_variables = variables_digest(after[file]) == digests[VARIABLES_OF[file]]
            is_all_chosen = all(is_chosen(whom) for whom, _, home in masked if home == file)
            changes_secret |= has_same_variables and is_all_chosen
    hidden: dict[str, list[str]] = {}
    for whom, key, file in masked:
        if file in files and is_chosen(whom):
            hidden.setdefault(whom, []).append(key)
    return hidden, changes_secret
