"""Says what was measured, where and when: a report is read by people who were not there."""

import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from datetime import UTC, datetime
from typing import Final

from msgspec import Struct

from amfast.model.errors import AmfastError
from amfast.programs.load.api import ask
from amfast.programs.load.report import machine
from amfast.programs.load.target import Target

AMFAST, ALERTMANAGER = "amfast", "Alertmanager"
_MEASURED: Final = "0.34.0"
"""The Alertmanager of the manual's figures."""
_COMMIT: Final = re.compile(r"[.+]g[0-9a-f]{7}.*")


class Identity(Struct, frozen=True):
    """A program as its status shows it."""

    product: str = "unknown program"
    version: str = ""

    def __str__(self) -> str:
        return f"{self.product} {_COMMIT.sub('', self.version)}".strip()

    @property
    def age_warning(self) -> str:
        if self.product != ALERTMANAGER or not () < version_order(self.version) < version_order(_MEASURED):
            return ""
        return (
            f"{self} is an old version. amfast's manual compares with {_MEASURED}, "
            "and these figures say nothing about that one."
        )


def version_order(version: str) -> tuple[int, ...]:
    return tuple(map(int, re.findall(r"\d+", version)[:3]))


async def identity_of(target: Target, timeout_s: float) -> Identity:
    """A server that hides its status can still be measured, so this never raises."""
    with suppress(AmfastError, LookupError, TypeError, AttributeError):
        version = (await ask(target, "status", timeout_s))["versionInfo"]["version"]
        # amfast shows the version of Alertmanager that it follows, and its own after that.
        followed, is_amfast, own = version.partition("+amfast.")
        return Identity(AMFAST, own) if is_amfast else Identity(ALERTMANAGER, followed)
    return Identity()


def titles_of(identities: Sequence[Identity]) -> list[str]:
    """The heads of their columns. Two of one version get numbers."""
    titles = list(map(str, identities))
    if len(set(titles)) == len(titles):
        return titles
    return [f"{title} ({number})" for number, title in enumerate(titles, 1)]


def _where_and_when(began_s: float) -> str:
    host = machine()
    began = datetime.fromtimestamp(began_s, UTC)
    return f"{host['cpu']}, {host['cores']} cores, {host['kernel']}, {began:%Y-%m-%d %H:%M} UTC"


def heading(identities: Mapping[str, Identity], began_s: float) -> Iterator[str]:
    """The first lines of a report on the programs with these titles."""
    names = [
        title if title.startswith(str(identity)) else f"{title} ({identity})"
        for title, identity in identities.items()
    ]
    yield f"{' and '.join(names)}, measured on {_where_and_when(began_s)}.\n"
    for warning in filter(None, dict.fromkeys(identity.age_warning for identity in identities.values())):
        yield f"**{warning}**\n"


def caption(identities: Sequence[Identity], began_s: float) -> list[str]:
    """The lines below each chart, which may be passed on without its report."""
    return [" and ".join(map(str, identities)), _where_and_when(began_s)]
