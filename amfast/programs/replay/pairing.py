"""Finds which integration of a new configuration is which of the present one, although names and positions change.

The notification log goes by destinations (``notify/log/identities.py``), and so does a report. But a node prints masks
for its secrets, and many addresses are secrets. An integration that looks the same is then taken to have the secrets
and file names of the new file, and the digest of the node's secrets tells whether that is right.
"""

from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from copy import replace
from itertools import islice, permutations
from typing import Any, Final, NamedTuple

from amfast.config.integration_digests import audience_digest
from amfast.config.kinds import SECRET_TEXT, Secret
from amfast.config.schema import Block, rows_of
from amfast.config.secret_digests import FIRST_FILE, digest, secrets_by_file, secrets_in
from amfast.config.types import Config, IntegrationConfig, named
from amfast.programs.replay.settings import is_printed_as

PRESENT_ONLY: Final = " of the present file"
"""This follows the name of a removed integration if another one has moved to its position."""
_GUESSES_MAX: Final = 8
"""Each guess costs a digest, which is slow on purpose."""
_ORDERS_MAX: Final = 24
_MASK: Final = Secret(SECRET_TEXT)


class Pairing(NamedTuple):
    """The present configuration, as seen from a new one."""

    old: Config
    """It has the secrets and file names of the new one wherever they may be the same."""
    names: Mapping[str, str]
    """For each of its integrations, the name in the new file, and so in the report."""


class _Place(NamedTuple):
    whom: str
    receiver: str
    config: IntegrationConfig
    audience: bytes


_Places = Mapping[tuple[str, str], Sequence[_Place]]
"""The integrations by receiver and kind."""
_Fits = Callable[[_Place, _Place], bool]


def paired(old: Config, new: Config, digests: Callable[[], Mapping[str, str]] | None = None) -> Pairing:
    """``digests`` is None if ``old`` was read from files. Otherwise it asks the node that has printed it."""
    guesses = _Pairer(old, new, is_masked=digests is not None).guesses()
    first = next(guesses)
    others = list(islice(guesses, _GUESSES_MAX - 1)) if digests else []
    answer = digests() if digests and others else {}
    for guess in (first, *others) if FIRST_FILE in answer else ():
        secrets = secrets_by_file(guess.old)[FIRST_FILE]
        if _MASK not in secrets.values() and digest(secrets, answer["salt"]) == answer[FIRST_FILE]:
            return guess
    return first


def destinations(config: Config) -> dict[str, bytes]:
    """For each integration, what is equal for those with one destination."""
    return {place.whom: place.audience for places in _places(config).values() for place in places}


class _Pairer:
    def __init__(self, old: Config, new: Config, *, is_masked: bool) -> None:
        self._old, self._new = old, new
        self._before, self._after = _places(old), _places(new)
        self._masked = {
            place.whom
            for places in self._before.values()
            for place in places
            if is_masked or _MASK in dict(secrets_in(place.config)).values()
        }

    def guesses(self) -> Iterator[Pairing]:
        """The likeliest first. Each other one has another order for one receiver's integrations that look alike."""
        before, after = self._before, self._after
        rules = self._is_equal, self._has_same_destination, _is_any
        usual: dict[str, _Place] = {}
        for key, places in before.items():
            usual |= _matched(places, after.get(key, ()), rules)
        yield self._completed(usual)
        for key in sorted(before, key=lambda key: len(before[key]) == len(after.get(key, ()))):
            tried = [{place.whom: usual[place.whom] for place in before[key] if place.whom in usual}]
            for order in islice(permutations(after.get(key, ())), _ORDERS_MAX):
                if len(order) > 1 and (other := _matched(before[key], order, rules[1:])) not in tried:
                    tried.append(other)
                    yield self._completed({w: p for w, p in usual.items() if w not in tried[0]} | other)

    def _completed(self, within_receivers: Mapping[str, _Place]) -> Pairing:
        """Add the destinations that have gone to another receiver, as those of a renamed one do."""
        before, after = (
            [place for places in side.values() for place in places] for side in (self._before, self._after)
        )
        taken = {place.whom for place in within_receivers.values()}
        pairs = {
            **within_receivers,
            **_matched(
                [place for place in before if place.whom not in within_receivers],
                [place for place in after if place.whom not in taken],
                (self._is_equal, self._has_same_destination),
            ),
        }
        new_names = {place.whom for place in after}
        names = {place.whom: place.whom + PRESENT_ONLY * (place.whom in new_names) for place in before}
        configs = {place.whom: self._unmasked(place, pairs.get(place.whom, place)) for place in before}
        receivers = tuple(
            replace(receiver, integrations=tuple(configs[whom] for whom, _, _ in named(receiver)))
            for receiver in self._old.receivers
        )
        common = _filled(self._old.global_, self._new.global_) if self._masked else self._old.global_
        return Pairing(
            replace(self._old, receivers=receivers, global_=common),
            names | {whom: place.whom for whom, place in pairs.items()},
        )

    def _unmasked(self, old: _Place, new: _Place) -> IntegrationConfig:
        return _filled(old.config, new.config) if old.whom in self._masked else old.config

    def _is_equal(self, old: _Place, new: _Place) -> bool:
        return self._has_same_destination(old, new) and self._unmasked(old, new) == new.config

    def _has_same_destination(self, old: _Place, new: _Place) -> bool:
        if old.whom in self._masked:
            return audience_digest(self._unmasked(old, new), old.receiver) == new.audience
        return old.audience == new.audience


def _is_any(_old: _Place, _new: _Place) -> bool:
    """What is left of one kind in one receiver has got another address."""
    return True


def _matched(before: Sequence[_Place], after: Sequence[_Place], rules: Sequence[_Fits]) -> dict[str, _Place]:
    """Give each of ``before`` the first free one of its kind that fits, by one rule after the other."""
    pairs: dict[str, _Place] = {}
    free = list(after)
    for fits in rules:
        for old in (place for place in before if place.whom not in pairs):
            for index, new in enumerate(free):
                if old.config.kind == new.config.kind and fits(old, new):
                    pairs[old.whom] = free.pop(index)
                    break
    return pairs


def _places(config: Config) -> _Places:
    places = defaultdict(list)
    for receiver in config.receivers:
        for whom, _, integration in named(receiver):
            audience = audience_digest(integration, receiver.name)
            places[receiver.name, integration.kind].append(_Place(whom, receiver.name, integration, audience))
    return dict(places)


def _filled[B](printed: B, written: B) -> B:
    """A block that a node has printed, with those values of another that it would print alike."""
    block: Any = printed
    values = {}
    for row in rows_of(type(block)):
        old, new = getattr(printed, row.field, None), getattr(written, row.field, None)
        if row.kind is None or not (old and new):
            continue
        if isinstance(old, Block) and type(old) is type(new):
            values[row.field] = _filled(old, new)
        elif is_printed_as(row.name, row.kind.show(old), row.kind.show(new)):
            values[row.field] = new
    filled: B = replace(block, **values)
    return filled
