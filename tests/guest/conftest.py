"""One host and one guest for the tests of a file."""

from contextlib import ExitStack
from typing import TYPE_CHECKING

import pytest

from tests.netns.hosts import Host, why_not
from tests.support.programs import Programs

from .machine import BUILT, Guest

if TYPE_CHECKING:
    from collections.abc import Iterator

_VOLUMES = 4


@pytest.fixture(scope="module")
def host() -> Iterator[Host]:
    """The tests, and all that they start, are on this host."""
    assert why_not() is None
    assert (BUILT / "disk").exists(), "`make guest` builds the guest"
    with ExitStack() as stack:
        host = Host(1)
        stack.callback(host.remove)
        stack.enter_context(host.entered())
        yield host


@pytest.fixture(scope="module")
def guest(host: Host, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Guest]:
    guest = Guest(host, tmp_path_factory.mktemp("guest"), _VOLUMES)
    try:
        guest.power_on()
        yield guest
    finally:
        guest.remove()


@pytest.fixture(scope="module")
def programs(host: Host, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Programs]:
    started = Programs(tmp_path_factory.mktemp("programs"))
    yield started
    started.stop()
