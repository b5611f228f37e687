"""What changes, and what stays, for a receiver that has a fallback."""

import pytest

from tests.support.one_receiver import (
    FALLBACK,
    PATIENT_SLACK,
    attempts_s,
    fire,
    one_receiver,
    received,
    resolve,
)
from tests.support.services.hosts import HANGS


def test_a_resolution_that_a_silence_holds_is_kept_beside_an_integration_without_resolutions():
    team = {
        "webhook_configs": [{"url": "http://service/"}, {"url": "http://backup/", "send_resolved": False}]
    }
    with one_receiver(team, extra=FALLBACK) as nodes:
        fire(nodes, "a b")
        nodes.until_elapsed(2)
        nodes.silence("i=a", for_s=45)
        resolve(nodes, "a")
        nodes.until_elapsed(45)
        assert received(nodes) == ["a b"]
        nodes.until_elapsed(65)
        assert received(nodes) == ["a b", "-a b"]


def test_an_attempt_that_still_hangs_begins_the_outage_that_shortens_the_wait_of_another_group():
    with one_receiver(PATIENT_SLACK, extra=FALLBACK, group_interval="5m") as nodes:
        nodes.hosts["service"].respond(HANGS)
        fire(nodes, "b", "other")
        nodes.until_elapsed(40)
        fire(nodes, "a")
        nodes.until_elapsed(80)
        assert attempts_s(nodes, "backup") == pytest.approx([50], abs=1)
