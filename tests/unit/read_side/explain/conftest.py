"""Fixtures that several files of this folder use."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.nodes import Nodes
from tests.unit.read_side.explain.questions import CONFIG


@pytest.fixture
def nodes(tmp_path: Path) -> Iterator[Nodes]:
    with Nodes(CONFIG, 1, "chat pager lead").with_histories(tmp_path) as nodes:
        yield nodes
