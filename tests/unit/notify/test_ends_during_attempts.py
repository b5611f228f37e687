"""An alert ends while the attempt of its first notification is in flight."""

import pytest

from tests.support.one_receiver import PATIENT_SLACK, fire, one_receiver, received, resolve, respond
from tests.support.services.hosts import HANGS, Late


@pytest.mark.parametrize("first", [Late(9), HANGS], ids=["slow", "hanging"])
def test_the_page_and_its_resolution_arrive_although_flushes_pass_during_the_attempt(first):
    with one_receiver(PATIENT_SLACK, group_interval="3s") as nodes:
        respond(nodes, first, None)
        fire(nodes, "a")
        nodes.until_elapsed(2)
        resolve(nodes, "a")
        nodes.until_elapsed(20)
        assert received(nodes) == ["a", "-a"]
