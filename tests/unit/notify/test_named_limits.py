"""What a service says about its limits holds nothing back for longer than the service means."""

from email.utils import formatdate

import pytest

from tests.support.services.base import Rate, Refusal, as_json, as_text
from tests.support.services.chats import DiscordService, RocketchatService
from tests.support.small_cluster import DeliveryCluster
from tests.support.virtual import START_NS, VirtualClock, run_virtual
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

    async def main(clock: VirtualClock) -> None:
        discord = Unversioned(lambda: clock.elapsed_s)
        async with DeliveryCluster(clock, config(DISCORD), {"chat": discord}) as cluster:
            cluster.post(*alerts(7))
            await clock.sleep(4)
            assert len(discord.arrived) == 7

    run_virtual(main)


@pytest.mark.parametrize("nodes", [1, 3])
def test_a_new_critical_alert_is_tried_in_a_long_pause_and_its_success_ends_the_pause(nodes: int) -> None:
    async def main(clock: VirtualClock) -> None:
        chat = Chat(clock)
        async with DeliveryCluster(clock, config(DISCORD), {"chat": chat}, nodes) as cluster:
            chat.outage = as_text(429, "slow down", {"Retry-After": "3600"})
            cluster.post(*alerts(1))
            await clock.sleep(60)
            chat.outage = None
            cluster.post(*alerts(1, 1, severity="critical"))
            await clock.sleep(2)
            assert groups(chat) == [1, 0]
            await clock.sleep(900)
            assert groups(chat) == [1, 0]

    run_virtual(main)


def test_each_critical_alert_of_a_storm_tries_a_paused_service_once() -> None:
    async def main(clock: VirtualClock) -> None:
        chat = Chat(clock)
        async with DeliveryCluster(clock, config(DISCORD), {"chat": chat}) as cluster:
            chat.outage = as_text(429, "slow down", {"Retry-After": "3600"})
            cluster.post(*alerts(1))
            await clock.sleep(5)
            cluster.post(*alerts(100, 1, severity="critical"))
            await clock.sleep(400)
            assert len(chat.calls) == 1 + 100

    run_virtual(main)


def test_the_limit_of_rocket_chat_is_forgotten_when_its_answers_no_longer_name_one() -> None:
    async def main(clock: VirtualClock) -> None:
        rocketchat = RocketchatService(lambda: clock.elapsed_s)
        async with DeliveryCluster(clock, config(ROCKETCHAT), {"chat": rocketchat}, 3) as cluster:
            cluster.post(*alerts(1))
            await clock.sleep(100)
            rocketchat.rates = ()
            cluster.post(*alerts(25, 1))
            await clock.sleep(2)
            assert len(rocketchat.arrived) == 26

    run_virtual(main)


def test_users_of_one_rocket_chat_server_share_its_limit_and_its_queue() -> None:
    async def main(clock: VirtualClock) -> None:
        rocketchat = RocketchatService(lambda: clock.elapsed_s)
        text = config(ROCKETCHAT, other=OTHER_USER)
        async with DeliveryCluster(clock, text, {"chat": rocketchat}) as cluster:
            cluster.post(*alerts(8), *alerts(8, 8, to="two"))
            await clock.sleep(6)
            cluster.post(*alerts(1, 99, severity="critical"))
            await clock.sleep(60)
            assert (groups(rocketchat).index(99) <= 10, len(groups(rocketchat)), rocketchat.refused) == (
                True,
                17,
                [],
            )

    run_virtual(main)


def test_a_revoked_token_of_rocket_chat_delays_no_other_user() -> None:
    class Revoked(RocketchatService):
        def answer(self, call):
            if call.headers["x-user-id"] == "1d":
                raise Refusal("auth", as_json(401, {"status": "error", "message": "You must be logged in."}))
            return super().answer(call)

    async def main(clock: VirtualClock) -> None:
        rocketchat = Revoked(lambda: clock.elapsed_s)
        text = config(ROCKETCHAT, other=OTHER_USER)
        async with DeliveryCluster(clock, text, {"chat": rocketchat}) as cluster:
            cluster.post(*alerts(1, 98, to="two"))
            await clock.sleep(1)
            cluster.post(*alerts(30))
            await clock.sleep(6)
            cluster.post(*alerts(1, 99, to="two"))
            await clock.sleep(2)
            assert groups(rocketchat) == [98, 99]

    run_virtual(main)


def test_the_limit_of_rocket_chat_has_the_period_that_its_server_is_set_to() -> None:
    class EachFiveSeconds(RocketchatService):
        rates = (Rate(10, 5.0),)

        def handle(self, call):
            status, headers, body = super().handle(call)
            return status, {**headers, "Date": formatdate(START_NS / 1e9 + self.now_s(), usegmt=True)}, body

    async def main(clock: VirtualClock) -> None:
        rocketchat = EachFiveSeconds(lambda: clock.elapsed_s)
        async with DeliveryCluster(clock, config(ROCKETCHAT), {"chat": rocketchat}) as cluster:
            cluster.post(*alerts(24))
            await clock.sleep(15)
            assert (len(rocketchat.arrived), rocketchat.refused) == (24, [])

    run_virtual(main)


def test_a_critical_alert_that_is_refused_again_and_again_does_not_fall_ever_further_behind() -> None:
    async def main(clock: VirtualClock) -> None:
        chat = Chat(clock)
        async with DeliveryCluster(clock, config(DISCORD), {"chat": chat}) as cluster:
            chat.outage = as_text(429, "slow down", {"Retry-After": "1"})
            cluster.post(*alerts(1, severity="critical"))
            await clock.sleep(150)
            chat.outage = None
            await clock.sleep(4)
            assert groups(chat) == [0]

    run_virtual(main)
