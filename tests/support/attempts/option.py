"""The option ``--record-attempts`` of pytest."""

from pathlib import Path

import pytest

from tests.support.attempts.files import RecordedTest

_TEST = pytest.StashKey[RecordedTest]()


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--record-attempts", type=Path, metavar="FOLDER", help="record what whole nodes send")


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol(item: pytest.Item):
    if (folder := item.config.getoption("record_attempts")) is None:
        return (yield)
    from tests.support.attempts.recorder import recorded  # It imports the whole node.

    with recorded(item.nodeid, folder) as item.stash[_TEST]:
        result = yield
    del item.stash[_TEST]
    return result


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item: pytest.Item):
    report = yield
    if report.failed and _TEST in item.stash:
        item.stash[_TEST].has_failed = True
    return report
