"""What a service says about its limits holds nothing back for longer than the service means."""

from email.utils import formatdate

import pytest

from tests.support.nodes import Nodes
from tests.support.services.base import Rate, Refusal, as_json, as_text
from tests.support.services.chats import DiscordService, RocketchatService
from tests.support.virtual import START_NS
from tests.unit.notify.destinations import DISCORD, Chat, alerts, config, groups

ROCKETCHAT = "rocketchat_configs: [{api_url: 'http://chat/', token: t0ken, token_id: 1d, channel: c}]"
OTHER_USER = ROCKETCHAT.replace("t0ken", "other").replace("1d", "2d")


@pytest.mark.parametrize("is_body_in_ms", [True, False])
def test_a_pause_that_discord_names_in_milliseconds_is_not_taken_for_seconds(is_body_in_ms: bool) -> None:
    """A URL without a version, as Discord's settings give it, does so: discord-api-docs, issues 2360 and 4722."""

    class Unversioned(DiscordService):
        def too_often(self, wait_s: float):
            wait_ms = round(wait_s * 1000)
            after = wait_ms if is_body_in_ms else wait_ms / 1000
            body = {"message": "You are being rate limited.", "retry_after": after, "global": False}
            return as_json(429, body, {"Retry-After": str(wait_ms)})

    with Nodes(config(DISCORD)) as nodes:
        discord = nodes.serve("chat", Unversioned)
        nodes.post(*alerts(7))
        nodes.pass_s(4)
        assert len(discord.arrived) == 7


@pytest.mark.parametrize("size", [1, 3])
def test_a_new_critical_alert_is_tried_in_a_long_pause_and_its_success_ends_the_pause(size: int) -> None:
    with Nodes(config(DISCORD), size) as nodes:
        chat = nodes.serve("chat", Chat)
        chat.outage = as_text(429, "slow down", {"Retry-After": "3600"})
        nodes.post(*alerts(1))
        nodes.pass_s(60)
        chat.outage = None
        nodes.post(*alerts(1, 1, severity="critical"))
        nodes.pass_s(2)
        assert groups(chat) == [1, 0]
        nodes.pass_s(900)
        assert groups(chat) == [1, 0]


def test_each_critical_alert_of_a_storm_tries_a_paused_service_once() -> None:
    with Nodes(config(DISCORD)) as nodes:
        chat = nodes.serve("chat", Chat)
        chat.outage = as_text(429, "slow down", {"Retry-After": "3600"})
        nodes.post(*alerts(1))
        nodes.pass_s(5)
        nodes.post(*alerts(100, 1, severity="critical"))
        nodes.pass_s(400)
        assert len(chat.calls) == 1 + 100


def test_the_limit_of_rocket_chat_is_forgotten_when_its_answers_no_longer_name_one() -> None:
    with Nodes(config(ROCKETCHAT), 3) as nodes:
        rocketchat = nodes.serve("chat", RocketchatService)
        nodes.post(*alerts(1))
        nodes.pass_s(100)
        rocketchat.rates = ()
        nodes.post(*alerts(25, 1))
        nodes.pass_s(2)
        assert len(rocketchat.arrived) == 26


def test_users_of_one_rocket_chat_server_share_its_limit_and_its_queue() -> None:
    text = config(ROCKETCHAT, other=OTHER_USER)
    with Nodes(text) as nodes:
        rocketchat = nodes.serve("chat", RocketchatService)
        nodes.post(*alerts(8), *alerts(8, 8, to="two"))
        nodes.pass_s(6)
        nodes.post(*alerts(1, 99, severity="critical"))
        nodes.pass_s(60)
        assert (groups(rocketchat).index(99) <= 10, len(groups(rocketchat)), rocketchat.refused) == (
            True,
            17,
            [],
        )


def test_a_revoked_token_of_rocket_chat_delays_no_other_user() -> None:
    class Revoked(RocketchatService):
        def answer(self, call):
            if call.headers["x-user-id"] == "1d":
                raise Refusal("auth", as_json(401, {"status": "error", "message": "You must be logged in."}))
            return super().answer(call)

    text = config(ROCKETCHAT, other=OTHER_USER)
    with Nodes(text) as nodes:
        rocketchat = nodes.serve("chat", Revoked)
        nodes.post(*alerts(1, 98, to="two"))
        nodes.pass_s(1)
        nodes.post(*alerts(30))
        nodes.pass_s(6)
        nodes.post(*alerts(1, 99, to="two"))
        nodes.pass_s(2)
        assert groups(rocketchat) == [98, 99]


def test_the_limit_of_rocket_chat_has_the_period_that_its_server_is_set_to() -> None:
    class EachFiveSeconds(RocketchatService):
        rates = (Rate(10, 5.0),)

        def handle(self, call):
            status, headers, body = super().handle(call)
            return status, {**headers, "Date": formatdate(START_NS / 1e9 + self.now_s(), usegmt=True)}, body

    with Nodes(config(ROCKETCHAT)) as nodes:
        rocketchat = nodes.serve("chat", EachFiveSeconds)
        nodes.post(*alerts(24))
        nodes.pass_s(15)
        assert (len(rocketchat.arrived), rocketchat.refused) == (24, [])


def test_a_critical_alert_that_is_refused_again_and_again_does_not_fall_ever_further_behind() -> None:
    with Nodes(config(DISCORD)) as nodes:
        chat = nodes.serve("chat", Chat)
        chat.outage = as_text(429, "slow down", {"Retry-After": "1"})
        nodes.post(*alerts(1, severity="critical"))
        nodes.pass_s(150)
        chat.outage = None
        nodes.pass_s(4)
        assert groups(chat) == [0]
