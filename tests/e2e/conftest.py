"""Fixtures of all scenarios, and the logs that are shown when one fails."""

from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest

from tests.support.programs import Programs, alertmanager_command
from tests.support.sink import Sink

from .amtool import Amtool
from .cluster import ProcessCluster, StartCluster
from .prometheus import Target, start_prometheus

if TYPE_CHECKING:
    from collections.abc import Callable, Generator, Iterator, Sequence

_PROGRAMS = pytest.StashKey[Programs]()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, Any, Any]:
    report = yield
    if report.failed and _PROGRAMS in item.stash:
        report.sections.extend(item.stash[_PROGRAMS].logs().items())
    return report


@pytest.fixture
def programs(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[Programs]:
    started = Programs(tmp_path)
    request.node.stash[_PROGRAMS] = started
    yield started
    started.stop()


@pytest.fixture
def sink() -> Iterator[Sink]:
    receiver = Sink()
    yield receiver
    receiver.close()


@pytest.fixture
def watch_with_prometheus(programs: Programs) -> Iterator[Callable[[ProcessCluster], Target]]:
    """Start a Prometheus that sends to a cluster, and return the target it alerts on."""
    target = Target()

    def watch(cluster: ProcessCluster) -> Target:
        start_prometheus(programs, target, [node.address for node in cluster])
        return target

    yield watch
    target.close()


@pytest.fixture
def amtool(tmp_path: Path) -> Amtool:
    return Amtool(tmp_path)


@pytest.fixture
def start_cluster(programs: Programs) -> StartCluster:
    """Start nodes of the given kinds with one configuration, and wait until they are one cluster."""

    def start(kinds: Sequence[str], config: str) -> ProcessCluster:
        for kind in kinds:
            alertmanager_command(kind)  # skips here, before anything runs
        cluster = ProcessCluster(programs, kinds, config)
        cluster.start()
        return cluster

    return start
