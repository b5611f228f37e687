"""Fixtures that several files of this folder use."""

from copy import replace

import pytest

from tests.sim.contract.node import ContractNode
from tests.sim.contract.world import ContractWorld
from tests.unit.sharing.worlds import PROMISES


@pytest.fixture
def flags(monkeypatch):
    """More options for all nodes, or by the index of one."""
    more, usual = {}, ContractNode.options
    monkeypatch.setattr(
        ContractNode,
        "options",
        lambda node: replace(usual(node), **more.get(node.index, more.get("all", {}))),
    )
    return more


@pytest.fixture
def world():
    made = ContractWorld(PROMISES, 1)
    yield made
    failures = [*made.failures, *made.loop.failures()]
    made.close()
    assert failures == []
