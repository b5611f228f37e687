"""Explain does not confuse an integration with the one that has had its index."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.support.nodes import Nodes
from tests.unit.read_side.explain.questions import CONFIG, PAGE, fire, said, text

INSERTED = CONFIG.replace('[{url: "http://pager/"}]', '[{url: "http://lead/"}, {url: "http://pager/"}]')
WITH_TIMEOUT = CONFIG.replace('{url: "http://pager/"}', '{url: "http://pager/", timeout: 10s}')
RENAMED = CONFIG.replace("receiver: pager", "receiver: duty").replace("name: pager", "name: duty")
REPLACED = CONFIG.replace("http://pager/", "http://lead/")


@pytest.fixture
def nodes(tmp_path: Path) -> Iterator[Nodes]:
    with Nodes(CONFIG, 1, "chat pager lead").with_histories(tmp_path) as nodes:
        yield nodes


def edit_while_it_fires(nodes: Nodes, config: str) -> None:
    nodes.post(PAGE)
    nodes.pass_s(100)
    nodes.config = config
    nodes.reload()


@pytest.mark.parametrize(
    ("config", "name"),
    [(INSERTED, "pager/webhook[1]"), (WITH_TIMEOUT, "pager/webhook[0]"), (RENAMED, "duty/webhook[0]")],
    ids=["moved", "timeout", "renamed"],
)
def test_a_destination_keeps_its_notification_through_an_edit(nodes: Nodes, config: str, name: str) -> None:
    edit_while_it_fires(nodes, config)
    assert f"{name} was notified at 08:01:00Z; this repeats" in text(nodes)
    assert "changed or moved" not in text(nodes)


def test_a_new_destination_is_not_credited_with_the_page_of_the_one_before(nodes: Nodes) -> None:
    nodes.silence("instance=a", from_s=90, for_s=100)  # It holds back the flush of the reload.
    edit_while_it_fires(nodes, REPLACED)
    *present, earlier = said(nodes, "filter=instance=a")
    assert "was notified" not in " ".join(present)
    assert earlier == "Under an earlier configuration, pager/webhook[0] was notified at 08:01:00Z."
    nodes.pass_s(400)
    assert "pager/webhook[0] was notified at 08:07:10Z; this repeats" in text(nodes)
    nodes.post(PAGE, ends_in_s=0)
    nodes.pass_s(400)
    assert "With its present settings, pager/webhook[0] was notified at 08:07:10Z that it fired." in text(
        nodes
    )


def test_a_renamed_receiver_is_denied_neither_its_page_nor_its_resolution(nodes: Nodes) -> None:
    edit_while_it_fires(nodes, RENAMED)
    nodes.post(PAGE, ends_in_s=0)
    nodes.pass_s(400)
    assert "It is not known whether duty/webhook[0] was notified that it fired" in text(nodes)
    assert "No resolution" not in text(nodes)


def test_a_resolution_stays_with_the_destination_that_has_got_it(nodes: Nodes) -> None:
    fire(nodes, PAGE, 400)
    nodes.pass_s(300)
    nodes.config = INSERTED
    nodes.reload()
    assert "pager/webhook[1] was notified at 08:11:00Z." in text(nodes)
    assert "pager/webhook[0] was notified at 08:11:00Z (this integration was changed" in text(nodes)


def test_an_integration_that_has_moved_is_not_denied_the_page_of_an_alert_that_is_over(nodes: Nodes) -> None:
    fire(nodes, PAGE, 400)
    nodes.pass_s(4000)
    nodes.config = INSERTED
    nodes.reload()
    assert "that it fired (this integration was changed or moved since" in text(nodes)
    assert "It is not known whether pager/webhook[1] was notified" in text(nodes)


@pytest.mark.parametrize("is_reloaded", [True, False])
def test_a_change_of_an_integration_is_known_after_a_restart(nodes: Nodes, is_reloaded: bool) -> None:
    fire(nodes, PAGE, 400)
    nodes.pass_s(4000)
    nodes.restart(0)
    assert "changed or moved" not in text(nodes)
    nodes.config = REPLACED
    if is_reloaded:
        nodes.reload()
    for _ in range(2):
        nodes.restart(0)
        assert "this integration was changed or moved since" in text(nodes)


@pytest.mark.parametrize(
    ("mode", "reason"),
    [
        ("fails", "pager/webhook[0] failed (unexpected status code 503), which pager no longer has"),
        ("well", "this integration was added, changed or moved after the alert's end"),
    ],
)
def test_an_integration_that_has_replaced_one_of_another_kind_has_a_reason(
    nodes: Nodes, mode: str, reason: str
) -> None:
    nodes.receivers["pager"].mode = mode
    fire(nodes, PAGE, 400)
    nodes.pass_s(4000)
    nodes.config = CONFIG.replace(
        'webhook_configs: [{url: "http://pager/"}]', 'discord_configs: [{webhook_url: "http://pager/"}]'
    )
    nodes.reload()
    assert f"notified that it fired: {reason}." in text(nodes)


@pytest.mark.parametrize("is_changed", [True, False])
def test_nodes_that_are_replaced_learn_of_a_change_from_their_members(
    tmp_path: Path, is_changed: bool
) -> None:
    with Nodes(CONFIG, 3, "chat pager lead").with_histories(tmp_path) as nodes:
        fire(nodes, PAGE, 400)
        nodes.pass_s(4000)
        nodes.config = REPLACED if is_changed else CONFIG
        nodes.reload()
        for node in range(2):
            nodes.replace(node)
            nodes.pass_s(20)
        for node in range(2):
            sentences = nodes.get("explain?filter=instance=a", node)["alerts"][0]["sentences"]
            assert ("changed or moved" in sentences[0]) == is_changed


def test_an_attempt_of_an_integration_that_is_gone_may_have_arrived(nodes: Nodes) -> None:
    nodes.receivers["pager"].mode = "hangs"
    fire(nodes, PAGE, 400)
    nodes.pass_s(4000)
    nodes.config = CONFIG.replace(
        'webhook_configs: [{url: "http://pager/"}]', 'discord_configs: [{webhook_url: "http://pager/"}]'
    )
    nodes.reload()
    assert "Nobody" not in text(nodes)
    assert "may have arrived" in text(nodes)


def test_the_time_until_a_reload_has_mended_an_integration_is_no_wait_in_line(nodes: Nodes) -> None:
    nodes.receivers["pager"].mode = "fails"
    nodes.post(PAGE)
    nodes.pass_s(100)
    nodes.config = CONFIG.replace("http://pager/", "http://lead/")
    nodes.reload()
    nodes.pass_s(100)
    assert "an attempt failed" in text(nodes)
    assert "in line" not in text(nodes)


def test_no_wait_of_the_route_is_blamed_for_an_integration_that_was_added_later(nodes: Nodes) -> None:
    nodes.receivers["pager"].mode = "fails"
    fire(nodes, PAGE, 200)
    nodes.pass_s(4000)
    nodes.config = CONFIG.replace('{url: "http://pager/"}', '{url: "http://pager/"}, {url: "http://lead/"}')
    nodes.reload()
    assert "webhook[1] was not notified that it fired: this integration was added, changed" in text(nodes)


def test_no_member_credits_a_new_destination_with_a_page_even_after_a_restart(tmp_path: Path) -> None:
    with Nodes(CONFIG, 3, "chat pager lead").with_histories(tmp_path) as nodes:
        nodes.receivers["lead"].mode = "fails"
        edit_while_it_fires(nodes, REPLACED)
        for restarted in range(3):
            for node in range(3):
                (group,) = nodes.get("explain?filter=instance=a", node)["alerts"][0]["groups"]
                assert [one.get("lastTold") for one in group["integrations"]] == [None]
            nodes.restart(restarted)
            nodes.pass_s(20)
