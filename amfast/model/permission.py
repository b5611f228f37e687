"""The kinds of things that a client of the web server can do, and those that it may."""

from enum import StrEnum
from typing import Final

from msgspec import Struct

from amfast.model.labels import Labels, format_labels
from amfast.model.silence import Silence

_EQUAL: Final = 0
"""The type of a matcher with ``=``."""
_ANONYMOUS: Final = "anonymous"


class Permission(StrEnum):
    """Every route of the web server names the one that it falls under."""

    HEALTH = "health"
    METRICS = "metrics"
    SEND = "send"
    """Posting alerts is powerful, as an alert can page people, and inhibit or resolve others."""
    READ = "read"
    SILENCE = "silence"
    """This covers acknowledgements and recurring silences too."""
    RELOAD = "reload"
    NAME_AUTHOR = "name_author"
    """No route needs this. It lets a program such as karma make silences in the names of people."""


class OutOfScopeError(Exception):
    """A client would change what mutes alerts that are not its own."""


class Grants(Struct, frozen=True):
    """What the rules allow the client of one request."""

    user: str | None
    permissions: frozenset[Permission]
    scopes: tuple[Labels, ...]
    """The client may silence the alerts that have all labels of one of these. An empty one stands for all alerts."""
    scopes_of_all: tuple[Labels, ...] = ()
    """These are the scopes that any rule has, for whomever it holds."""
    groups: frozenset[str] = frozenset()
    sign_out_url: str = ""
    """This is set for a person whom the proxy has signed in."""

    @property
    def is_scoped(self) -> bool:
        return all(self.scopes)

    def author(self, named: str) -> str:
        """The author of a change for which the client has named somebody, or nobody."""
        if Permission.NAME_AUTHOR in self.permissions:
            return named
        return self.user or _ANONYMOUS

    def covers_alert(self, labels: Labels) -> bool:
        return any(scope.items() <= labels.items() for scope in self.scopes)

    def owners_of(self, labels: Labels) -> tuple[int, ...]:
        """The numbers of all scopes that an alert is within."""
        return tuple(
            number for number, scope in enumerate(self.scopes_of_all) if scope.items() <= labels.items()
        )

    def covers(self, silence: Silence) -> bool:
        """Whether each set of matchers asks for the labels of a scope by equality. Further matchers only narrow it."""
        return all(map(self.covers_alert, _asked_labels(silence)))

    def check(self, silence: Silence) -> None:
        """Raise OutOfScopeError unless the client may change or end a silence that is stored."""
        if not self.covers(silence):
            raise self.refusal("this silence can mute the alerts of others")

    def check_posted(self, silence: Silence) -> None:
        """Raise OutOfScopeError, which names the matchers to add, unless the client may store a silence."""
        for labels in _asked_labels(silence):
            if self.covers_alert(labels):
                continue
            lacks = [
                {name: value for name, value in scope.items() if labels.get(name) != value}
                for scope in self.scopes
            ]
            advice = f"add {' or '.join(map(_as_matchers, lacks))} to the matchers"
            # With two values for one label, the silence would be taken and mute nothing.
            in_the_way = {
                name: value for name, value in labels.items() if all(name in lack for lack in lacks)
            }
            if in_the_way:
                advice += f", in place of {_as_matchers(in_the_way)}"
            raise self.refusal(advice)

    def refusal(self, why: str) -> OutOfScopeError:
        scopes = " or ".join(map(format_labels, self.scopes))
        return OutOfScopeError(f"{self.user or _ANONYMOUS} may silence only {scopes}: {why}")


def _asked_labels(silence: Silence) -> list[Labels]:
    """For each set of matchers, the labels that it asks for by equality."""
    return [
        {spec.name: spec.pattern for spec in specs if spec.type == _EQUAL} for specs in silence.matcher_sets
    ]


def _as_matchers(labels: Labels) -> str:
    return format_labels(labels)[1:-1]


ALL_GRANTS: Final = Grants(None, frozenset(Permission), ({},))
"""Every client has these at a node without rules."""
