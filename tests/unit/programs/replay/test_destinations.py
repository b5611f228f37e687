"""The report of a replay follows destinations through an edit, also if a node hides their addresses."""

import json

import pytest

from amfast.config.load import loads
from amfast.config.secret_digests import digests
from amfast.matching.matcher import MatcherMode
from amfast.programs.replay.compare import compare
from amfast.programs.replay.pairing import paired
from amfast.programs.replay.printed import read_printed
from amfast.programs.replay.sources import of_file
from amfast.programs.replay.verdict import judge
from amfast.programs.tool.replay_report import in_words
from tests.unit.programs.replay.pasts import Replay, change, exported, until

CHAT, PAGER, IN_FILE = "{url: 'http://chat/a'}", "{url: 'http://pager/b'}", "{url_file: secrets/url}"
STORY = change(0, "Disk"), until(600)
DISK = "1 Disk, at 2026-12-18 09:00:00"


def config(*webhooks: str, name: str = "team", route: str = "") -> str:
    receiver = f"{{name: {name}, webhook_configs: [{', '.join(webhooks)}]}}"
    return f"route: {{receiver: {name}, group_wait: 1s, {route}}}\nreceivers:\n- {receiver}\n"


def against_node(old: str, new: str) -> tuple[str, str]:
    """The outcome and the report, if the present configuration is what a node in another folder prints."""
    at_node = loads(old, "/etc/am/am.yml")
    present, tried = read_printed(at_node.original, None, MatcherMode.FALLBACK), loads(new, "")
    past, answer = of_file(exported(*STORY)), digests(at_node)
    pairing = paired(present, tried, answer.copy)
    differences = compare(present, tried, past, pairing=pairing)
    verdict = judge(present, tried, past, differences, is_chosen=bool, digests=answer.copy, pairing=pairing)
    return verdict.outcome, in_words(verdict)


@pytest.fixture(autouse=True)
def few_rounds(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("amfast.config.secret_digests._ROUNDS", 10)


def test_only_the_pager_that_is_written_above_a_channel_changes(tool: Replay) -> None:
    status, out = tool(config(PAGER, CHAT), *STORY, old=config(CHAT))
    assert status == 2
    assert "team/webhook[0]: 0 notifications, 1 with this file\n  the integration is added\n" in out
    assert "1 alert notified for the first time" in out
    assert out.endswith("\nNothing changes for team/webhook[1] (was team/webhook[0]).\n")


def test_another_order_changes_nothing(tool: Replay) -> None:
    status, out = tool(config(PAGER, CHAT), *STORY, old=config(CHAT, PAGER))
    assert status == 0, out


def test_a_renamed_receiver_is_not_told_again(tool: Replay) -> None:
    for flags in (), ("--receivers=team",):
        status, out = tool(config(CHAT, name="ops"), *STORY, old=config(CHAT), flags=flags)
        assert status == 2
        assert out.endswith("""
ops/webhook[0] (was team/webhook[0]): 1 notification, 1 with this file
  receiver changes from team to ops
""")


def test_a_route_that_gets_another_receiver_with_the_same_pager_loses_no_resolution(tool: Replay) -> None:
    receivers = ", ".join(f"{{name: {name}, pagerduty_configs: [{{routing_key: k}}]}}" for name in "ab")
    old, new = (f"route: {{receiver: {name}}}\nreceivers: [{receivers}]" for name in "ab")
    status, out = tool(new, *STORY, change(600, "Disk", "ended"), until(610), old=old)
    assert status == 2
    assert "the same destination would get 1 of these through b/pagerduty[0]" in out
    assert "the same destination has got 1 of these through a/pagerduty[0]" in out
    assert "notified again" not in out
    assert "notified for the first time" not in out
    assert "drop" not in out
    assert "never" not in out


def test_a_route_that_gets_another_receiver_with_the_same_pager_pages_what_fires(tool: Replay) -> None:
    receivers = ", ".join(f"{{name: {name}, pagerduty_configs: [{{routing_key: k}}]}}" for name in "ab")
    old, new = (f"route: {{receiver: {name}}}\nreceivers: [{receivers}]" for name in "ab")
    assert "1 alert notified again" in tool(new, *STORY, old=old)[1]


def test_a_new_key_in_a_route_label_gets_what_fires(tool: Replay) -> None:
    receivers = """receivers: [{name: a, pagerduty_configs: [{routing_key: '{{ routeLabels "key" }}'}]}]"""
    old, new = (f"route: {{receiver: a, labels: {{key: {key}}}}}\n{receivers}" for key in ("old", "new"))
    out = tool(new, *STORY, old=old)[1]
    assert "the reload itself would send 1 notification" in out
    assert "1 alert would never be resolved there" in out


def test_a_new_address_gets_what_fires_and_the_old_one_no_resolution(tool: Replay) -> None:
    status, out = tool(config(PAGER), *STORY, old=config(CHAT))
    assert status == 2
    assert out.endswith(f"""  url changes
  the reload itself would send 1 notification, at once
    1 alert notified for the first time
      {DISK}
  the present destination leaves the file, so 1 alert would never be resolved there
    {DISK}
""")


def test_a_removed_pager_is_not_taken_for_the_channel_that_gets_its_position(tool: Replay) -> None:
    out = tool(config(CHAT), *STORY, old=config(PAGER, CHAT), flags=("--json",))[1]
    assert [
        (each["integration"], each["was"], each["outcome"], len(each["reload"]["leavesOpen"]))
        for each in json.loads(out)["receivers"]
    ] == [("webhook[0]", "team/webhook[1]", "unchanged", 0), ("webhook[0]", "team/webhook[0]", "changes", 1)]


def test_a_destination_that_stays_in_a_receiver_without_a_route_leaves_nothing_open(tool: Replay) -> None:
    new = f"{config(CHAT)}- {{name: former, webhook_configs: [{PAGER}]}}"
    status, out = tool(new, *STORY, old=config(CHAT, PAGER))
    assert status == 2
    assert "never be resolved" not in out


@pytest.mark.parametrize("route", ["routes: [{matchers: [alertname=Disk]}]", "group_by: [alertname]"])
def test_another_group_key_loses_no_resolution(tool: Replay, route: str) -> None:
    story = change(0, "Disk"), change(400, "Disk", "ended"), until(410)
    status, out = tool(config(CHAT, route=route), *story, old=config(CHAT))
    assert status == 2
    assert out.endswith(f"    1 alert notified as resolved\n      {DISK}\n")


@pytest.mark.parametrize(
    "new", [config(CHAT, PAGER, IN_FILE), config(IN_FILE, CHAT, PAGER), config(PAGER, CHAT, IN_FILE)]
)
def test_hidden_addresses_and_the_folder_of_a_node_are_no_new_destinations(new: str) -> None:
    outcome, out = against_node(config(CHAT, PAGER, IN_FILE), new)
    assert outcome == "unchanged", out


def test_a_new_hidden_address_is_told_from_the_one_that_it_has_moved() -> None:
    outcome, out = against_node(config(CHAT), config(PAGER, CHAT))
    assert outcome == "changes"
    assert out.endswith("\nNothing changes for team/webhook[1] (was team/webhook[0]).\n")


def test_a_renamed_receiver_keeps_its_hidden_address() -> None:
    out = against_node(config(CHAT, IN_FILE), config(CHAT, IN_FILE, name="ops"))[1]
    assert out.count("  receiver changes from team to ops\n") == 2
    assert "the reload" not in out
    assert "Not known" not in out


@pytest.mark.parametrize(
    ("new", "said"),
    [
        (config(PAGER), "A secret changes. It may be url of team/webhook[0]."),
        (config(IN_FILE, PAGER), "Not known: whether url changes for team/webhook[1]."),
        (config(PAGER, name="ops"), "Not known: whether url changes for ops/webhook[0]."),
    ],
)
def test_a_hidden_address_that_has_changed_is_never_called_unchanged(new: str, said: str) -> None:
    outcome, out = against_node(config(CHAT), new)
    assert outcome == "changes"
    assert said in out
    assert "If an address changes, the new one gets all that fires" in out
    assert "Nothing changes" not in out


def test_channels_that_swap_their_hidden_addresses_have_changed() -> None:
    def slack(*channels: str) -> str:
        both = [f"{{api_url: 'http://s/{number}', channel: {name}}}" for number, name in enumerate(channels)]
        return config(*both).replace("webhook", "slack")

    assert against_node(slack("a", "b"), slack("b", "a"))[0] == "changes"
