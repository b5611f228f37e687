"""Random scenarios for a whole node: alerts, silences, inhibition rules, reloads and failing receivers.

Many scenarios share a node. Each has its own routes and receivers, and the label ``scenario`` keeps their alerts apart.
A step changes one thing, so that a flush sees the state either before or after it, wherever the flush falls. The
one exception is :attr:`Step.can_split`.
"""

import json
from collections.abc import Iterable, Mapping
from copy import replace
from dataclasses import dataclass, field
from functools import cache
from itertools import combinations
from random import Random
from typing import Final, NamedTuple

import re2

type Labels = Mapping[str, str]

HOSTS: Final = {
    "DB-Prod-1": ("(?i)db-prod-.*", "DB-.*-[0-9]", r"(?i)\w+-PROD-\d", "(?i:db)-Prod-1|web"),
    "db-prod-2": ("(?i)DB-PROD-.*", "db-.*", ".*prod.*", "db-prod-1|db-prod-2", r"[[:alpha:]]{2}\W.+"),
    "disk is\nfull": (
        "(?s)disk.*full",
        r"disk\sis\sfull",
        "disk.*full",
        "(?m)disk is$\n^full",
        "(?is)DISK.+",
    ),
    "Größe": ("(?i)GRÖßE", "Gr..e", r"\pL+", r"\w+", "(?i)gr(ö|oe).*"),
    "ΟΔΟΣ": ("(?i)οδος", r"\p{Greek}+", ".{4}", "[^a-z]*"),
    "東京🔥": ("東京.", ".*🔥", r"\p{Han}+.*", r".+\x{1F525}"),
    'a"b\\c<&>': (r'a"b\\c.*', r"\Qa\E.*&>", "(?U)a.+>"),
    "": ("", "|web", "(db.*)?"),
}
"""Values, each with expressions that match it or just miss it. The API drops a label whose value is empty."""
VALUES: Final = {
    "alertname": {"Down": ("D.*", "(?i)down"), "DiskFull": ("Disk.+", "(?i).*FULL", "Down|DiskFull")},
    "severity": {"page": ("page|call", "(?i)PAGE"), "mail": ("m.*", "mail|"), "": ("", "|page")},
    "job": {"api": ("a.i", "^api$"), "other-db": ("other-.*", ".*db"), "": ("", "(api)?")},
}
_FOR_ANY_VALUE: Final = (".*", ".+", "(?s).+", "other-.*")
_SUMMARIES: Final = ("down", "noch <b>größer</b> & \u2028 mehr", 'tab\t"quote"\n', "")
_RELOAD_EVERY: Final = 8
_RETRY_EVERY: Final = 4
"""Only some rounds have failures that are retried after a pause, because all scenarios wait for those."""


@cache
def _expression(text: str):
    return re2.compile(text)


class Matcher(NamedTuple):
    name: str
    operator: str
    value: str

    def __repr__(self) -> str:
        return f"{self.name}{self.operator}{json.dumps(self.value, ensure_ascii=False)}"

    def matches(self, labels: Labels) -> bool:
        value = labels.get(self.name, "")
        is_hit = _expression(self.value).fullmatch(value) if "~" in self.operator else value == self.value
        return bool(is_hit) != self.operator.startswith("!")


type Matchers = tuple[Matcher, ...]


def match(matchers: Matchers, labels: Labels) -> bool:
    return all(matcher.matches(labels) for matcher in matchers)


class Rule(NamedTuple):
    source: Matchers
    target: Matchers
    equal: tuple[str, ...]

    def agree(self, one: Labels, other: Labels) -> bool:
        return all(one.get(name, "") == other.get(name, "") for name in self.equal)

    def inhibits(self, source: Labels, target: Labels) -> bool:
        return (
            match(self.source, source)
            and match(self.target, target)
            and self.agree(source, target)
            and not (match(self.source, target) and match(self.target, source))
        )


class Webhook(NamedTuple):
    send_resolved: bool
    max_alerts: int


class Route(NamedTuple):
    receiver: str
    webhooks: tuple[Webhook, ...]
    matchers: Matchers
    group_by: tuple[str, ...]
    is_muted: bool
    """Whether it has a mute time interval that always holds."""

    def group_of(self, labels: Labels) -> tuple[tuple[str, str], ...] | None:
        """The labels of the alert's group; None if the alert does not take this route."""
        if not match(self.matchers, labels):
            return None
        return tuple(sorted(pair for pair in labels.items() if {pair[0], "..."} & {*self.group_by}))

    def paths(self) -> list[str]:
        """The path of each webhook's URL."""
        return [f"/{self.receiver}/{index}" for index in range(len(self.webhooks))]


# Steps


@dataclass(frozen=True)
class Post:
    """An alert fires, is sent again with other annotations, or is resolved."""

    labels: Labels
    annotations: Labels
    starts_at: str
    ends_at: str | None
    is_resolved: bool = False
    times_out: bool = False
    """Whether it is sent with an end that is a moment away, so that the node resolves it by itself."""


@dataclass(frozen=True)
class Silence:
    number: int
    matchers: Matchers
    is_pending: bool
    """Whether it begins a moment after it was made."""


@dataclass(frozen=True)
class Expire:
    number: int
    times_out: bool
    """Whether its end is moved to a moment away, instead of deleting it."""


@dataclass(frozen=True)
class Outage:
    """From now on this webhook, and no other of the scenario, answers 400. None ends the outage."""

    path: str | None


@dataclass(frozen=True)
class Reload:
    routes: tuple[Route, ...]
    rules: tuple[Rule, ...]


type Change = Post | Silence | Expire | Outage | Reload


class Step(NamedTuple):
    change: Change
    first_status: int
    """The answer to the first attempt of each notification that the change causes."""
    can_split: bool
    """Whether it mutes or unmutes several alerts of a group. A node asks for one alert after the other, so if the
    change falls into those microseconds of a flush, the node rightly notifies of some alerts first."""


@dataclass
class State:
    """What the steps of a scenario have led to."""

    routes: tuple[Route, ...] = ()
    rules: tuple[Rule, ...] = ()
    alerts: dict[frozenset, Post] = field(default_factory=dict)
    silences: dict[int, Matchers] = field(default_factory=dict)
    outage: str | None = None

    def after(self, change: Change) -> State:
        match change:
            case Post():
                return replace(self, alerts={**self.alerts, identity(change.labels): change})
            case Silence():
                return replace(self, silences={**self.silences, change.number: change.matchers})
            case Expire():
                return replace(self, silences={n: m for n, m in self.silences.items() if n != change.number})
            case Outage():
                return replace(self, outage=change.path)
            case Reload():
                return replace(self, routes=change.routes, rules=change.rules)

    def firing(self) -> list[Labels]:
        return [stored(post.labels) for post in self.alerts.values() if not post.is_resolved]

    def share_a_group(self, one: Labels, other: Labels) -> bool:
        return any(route.group_of(one) == route.group_of(other) is not None for route in self.routes)

    def is_inhibited(self, labels: Labels) -> bool:
        return any(rule.inhibits(source, labels) for source in self.firing() for rule in self.rules)

    def is_muted(self, labels: Labels) -> bool:
        return any(match(one, labels) for one in self.silences.values()) or self.is_inhibited(labels)


def stored(labels: Labels) -> dict[str, str]:
    return {name: value for name, value in sorted(labels.items()) if value}


def identity(labels: Labels) -> frozenset:
    return frozenset(stored(labels).items())


class Scenario(NamedTuple):
    name: str
    steps: list[Step]
    """The first is a reload. All scenarios have their reloads in the same rounds."""


def scenarios(seed: int, count: int, rounds: int, *, is_old: bool) -> list[Scenario]:
    """``is_old`` makes them for Alertmanager 0.25."""
    return [_Generator(seed, f"s{number}", is_old).scenario(rounds) for number in range(count)]


class _Generator:
    def __init__(self, seed: int, name: str, is_old: bool) -> None:
        self._random = random = Random(f"{seed} {name}")
        self._name, self._is_old = name, is_old
        self._own = Matcher("scenario", "=", name)
        self._host = f"{random.choice(['host'] if is_old else ['host', 'größe'])}_{name}"
        # An index of silences passes on every alert that has a pair which some silence names. Where all scenarios had
        # the same pairs, it would pass on all alerts, and nobody would see that it overlooks one.
        self._shares_labels = random.random() < 0.5
        suffix = "" if self._shares_labels else f"_{name}"
        self._values = {**{label + suffix: values for label, values in VALUES.items()}, self._host: HOSTS}
        self._labels = [self._any_labels() for _ in range(random.randint(2, 6))]
        self._state = State()

    def scenario(self, rounds: int) -> Scenario:
        steps = []
        for number in range(rounds):
            while not self._is_comparable(change := self._any_change(number)):
                pass
            statuses = (200, 400, 500, 503) if number % _RETRY_EVERY == 2 else (200, 200, 200, 400)
            # The reloads of Alertmanager 0.25 are made under a silence, whose end unmutes all alerts.
            can_split = self._is_old if isinstance(change, Reload) else bool(self._muted_together(change))
            steps.append(Step(change, self._random.choice(statuses), can_split))
            self._state = self._state.after(change)
        return Scenario(self._name, steps)

    def _muted_together(self, change: Change) -> list[Labels]:
        """The alerts that the change mutes or unmutes together with another one of their group."""
        before, after = self._state, self._state.after(change)
        changed = [one for one in map(dict, after.alerts) if before.is_muted(one) != after.is_muted(one)]
        return [one for two in combinations(changed, 2) if after.share_a_group(*two) for one in two]

    def _is_comparable(self, change: Change) -> bool:
        before, after = self._state, self._state.after(change)
        # Alertmanager 0.34 keeps one of the sources with the same equal labels, and which one depends on their order.
        if not self._is_old and any(_has_equal_sources(rule, after.firing()) for rule in after.rules):
            return False
        if isinstance(change, Reload):
            return True
        # A split has to show at its own step. It would not if a flush changed something without a notification.
        together = self._muted_together(change)
        sends_all = all(webhook.send_resolved for route in after.routes for webhook in route.webhooks)
        if together and (after.outage or not (sends_all or all(one in after.firing() for one in together))):
            return False
        if not isinstance(change, Post):
            return True
        # Alertmanager gives a source to its group and to the inhibitor separately, and a flush can fall between.
        source = stored(change.labels)
        return not any(
            before.is_inhibited(target) != after.is_inhibited(target) and after.share_a_group(source, target)
            for target in map(stored, self._labels)
        )

    def _any_change(self, number: int) -> Change:
        random, state = self._random, self._state
        if number % _RELOAD_EVERY == 0:
            return self._any_reload()
        if state.outage and (number % _RELOAD_EVERY == _RELOAD_EVERY - 1 or random.random() < 0.25):
            return Outage(None)
        chance = random.random()
        if chance < 0.06 and number % _RELOAD_EVERY < _RELOAD_EVERY - 2:
            return Outage(random.choice(random.choice(state.routes).paths()))
        if 0.06 <= chance < 0.26:
            return Silence(number, self._any_silence(), is_pending=random.random() < 0.25)
        if 0.26 <= chance < 0.26 + 0.16 * min(len(state.silences), 3):
            return Expire(random.choice(list(state.silences)), times_out=random.random() < 0.4)
        return self._any_post(number)

    def _any_post(self, number: int) -> Post:
        random = self._random
        labels = random.choice(self._labels)
        annotations = {"summary": random.choice(_SUMMARIES), **random.choice(({}, {"runbook": "r"}))}
        starts_at, ends_at = (f"2024-02-29T10:{number:02}:{second}Z" for second in ("00", "30.25"))
        last = self._state.alerts.get(identity(labels))
        if last is not None and last.times_out:
            # Its real end is today. With another start, it would be merged or not, as it was collected or not.
            return Post(labels, annotations, last.starts_at, None)
        if last is None or last.is_resolved:
            if random.random() < 0.12:
                return Post(labels, annotations, starts_at, ends_at, is_resolved=True)
            return Post(labels, annotations, starts_at, random.choice((None, "2100-01-01T00:00:00Z")))
        if random.random() < 0.25:
            return replace(last, annotations=annotations)
        # An end that a sender has named cannot be moved to an earlier time in the future.
        times_out = last.ends_at is None and random.random() < 0.5
        return replace(last, ends_at=ends_at, is_resolved=True, times_out=times_out)

    def _any_labels(self) -> Labels:
        chosen = {name: self._random.choice(list(values)) for name, values in self._values.items()}
        return {"scenario": self._name, **chosen}

    def _any_matchers(self, labels: Labels, names: Iterable[str]) -> Matchers:
        """Matchers that are made of these labels, so that they often match."""
        random, matchers = self._random, []
        for name in names:
            operator = random.choice(("=", "=", "=~", "=~", "=~", "=~", "!=", "!~"))
            value = labels[name]
            if "~" in operator:
                fitting = self._values[name][value]
                with_flags = [one for one in fitting if one.startswith("(?")] or fitting
                value = random.choice(random.choices((with_flags, fitting, _FOR_ANY_VALUE), (4, 5, 1))[0])
            matchers.append(Matcher(name, operator, value))
        return tuple(matchers)

    def _any_names(self, least: int, most: int) -> tuple[str, ...]:
        return tuple(self._random.sample(list(self._values), self._random.randint(least, most)))

    def _any_silence(self) -> Matchers:
        random = self._random
        while True:
            names = (self._host,) if random.random() < 0.5 else self._any_names(0, 2)
            firing = [post.labels for post in self._state.alerts.values() if not post.is_resolved]
            matchers = self._any_matchers(random.choice([*self._labels, *firing, *firing]), names)
            if self._shares_labels:
                return (self._own, *matchers)
            if any(one.operator[0] == "=" and not one.matches({}) for one in matchers):
                return matchers  # which no alert of another scenario fulfils

    def _any_reload(self) -> Reload:
        random, state = self._random, self._state
        routes = state.routes or tuple(
            self._any_route(f"{self._name}-{n}") for n in range(random.randint(1, 2))
        )
        if state.routes:
            routes = tuple(self._changed(route) for route in routes)
        if state.routes and random.random() < 0.5:
            return Reload(routes, state.rules)
        return Reload(routes, tuple(self._any_rule() for _ in range(random.randint(0, 2))))

    def _any_route(self, receiver: str) -> Route:
        random = self._random
        webhooks = tuple(
            Webhook(send_resolved=random.random() < 0.65, max_alerts=random.choice((0, 0, 0, 2)))
            for _ in range(random.randint(1, 2))
        )
        names = self._any_names(1, 1) if random.random() < 0.25 else ()
        matchers = (self._own, *self._any_matchers(random.choice(self._labels), names))
        group_by = ("...",) if random.random() < 0.1 else self._any_names(0, 1)
        return Route(receiver, webhooks, matchers, group_by, is_muted=False)

    def _changed(self, route: Route) -> Route:
        if self._random.random() < 0.25:
            route = self._any_route(route.receiver)._replace(webhooks=route.webhooks)
        return route._replace(is_muted=self._random.random() < 0.1)

    def _any_rule(self) -> Rule:
        source, target = (
            (self._own, *self._any_matchers(labels, self._any_names(1, 1)))
            for labels in self._random.sample(self._labels, 2)
        )
        return Rule(source, target, self._any_names(0, 1))


def _has_equal_sources(rule: Rule, firing: list[Labels]) -> bool:
    sources = [labels for labels in firing if match(rule.source, labels)]
    return any(rule.agree(*two) for two in combinations(sources, 2))
