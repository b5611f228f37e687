"""What a fallback gets and when, while its receiver fails, recovers and fails again."""

import pytest

from amfast.notify.sending.fallback import notified_and_owner
from tests.support.alert_side import post
from tests.support.alerts import alert
from tests.support.fallbacks import CONFIG, DOWN, OTHER, REFUSED, A, B, Site, choosy_pager, fail_once, regroup
from tests.support.services.base import as_text
from tests.support.virtual import run_virtual

C = {"i": "c"}
QUIET_FROM_MINUTE_ONE = CONFIG.replace("1h}", "1h, routes: [{mute_time_intervals: [night]}]}") + (
    "time_intervals: [{name: night, time_intervals: [{times: [{start_time: '08:01', end_time: '24:00'}]}]}]"
)


def timeline(hook):
    return [(int(arrival.at_s), arrival.text) for arrival in hook.arrived]


async def until(site, time_s):
    await site.clock.sleep(time_s - site.clock.elapsed_s)


async def first_outage(site, *others):
    """Have A and other alerts reach the fallback, and by second 250 also the pager, which works again."""
    site.post(A, *others)
    await until(site, 130)
    site.pager.outage = None
    await until(site, 250)
    assert len(site.pager.arrived) == len(site.sms.arrived) == 1


def test_only_the_entry_of_a_fallbacks_notification_names_two_receivers():
    assert notified_and_owner("sms (fallback of pager)") == ("sms", "pager")
    for name in ("pager", "pager (night)", "sms (fallback of pager) (never arrived)"):
        assert notified_and_owner(name) == (name, name)


@pytest.mark.parametrize(("sms_outage", "lines"), [(None, 1), (REFUSED, 0), (DOWN, 0)])
def test_the_log_says_that_the_fallback_was_notified_only_when_it_was(sms_outage, lines, caplog):
    async def main(clock):
        async with Site(clock) as site:
            site.sms.outage = sms_outage
            site.post(A)
            await until(site, 130)
            site.pager.outage = None
            await until(site, 300)

    run_virtual(main)
    assert caplog.messages.count("Notified the fallback") == lines


def test_a_long_error_is_cut_in_the_reason():
    async def main(clock):
        async with Site(clock) as site:
            site.pager.outage = as_text(403, "word " * 180)
            site.post(A)
            await until(site, 5)
            assert site.reason.endswith("...")
            assert len(site.reason) < 700

    run_virtual(main)


@pytest.mark.parametrize("has_ended", [False, True])
def test_a_quiet_time_holds_for_the_pager_as_soon_as_the_fallback_has_got_the_alert(has_ended):
    async def main(clock):
        async with Site(clock, interval="25s", config=QUIET_FROM_MINUTE_ONE) as site:
            site.post(A)
            await until(site, 20)
            site.post(A, is_resolved=has_ended)
            await until(site, 160)
            site.pager.outage = None
            await until(site, 300)
            assert timeline(site.sms) == [(120, "firing a")]
            assert site.pager.texts == []

    run_virtual(main)


def test_the_fallback_gets_a_resolution_that_follows_the_renaming_of_its_group_at_once():
    async def main(clock):
        async with Site(clock) as site:
            await first_outage(site)
            await regroup(site)
            await clock.sleep(1)
            site.post(A, is_resolved=True)
            await until(site, 900)
            assert site.sms.texts == ["firing a", "resolved a"]

    run_virtual(main)


@pytest.mark.parametrize(("outage", "text"), [(None, "resolved a"), (DOWN, "firing a b")])
def test_a_resolution_brings_the_new_alerts_along_only_while_the_pager_fails(outage, text):
    async def main(clock):
        async with Site(clock) as site:
            await first_outage(site)
            site.pager.outage = outage
            site.post(OTHER, B)
            site.post(A, is_resolved=True)
            await until(site, 310)
            assert site.sms.texts == ["firing a", text]

    run_virtual(main)


def test_the_end_of_an_alert_that_the_fallback_never_got_brings_no_new_alert_forward():
    async def main(clock):
        async with Site(clock) as site:
            await first_outage(site)
            site.post(C)
            await until(site, 590)
            site.pager.outage = DOWN
            site.post(OTHER, B)
            site.post(C, is_resolved=True)
            await until(site, 700)
            assert site.sms.texts == ["firing a"]

    run_virtual(main)


def test_blips_between_flushes_page_nobody_once_the_pager_has_caught_up():
    async def main(clock):
        async with Site(clock, interval="1m") as site:
            await first_outage(site)
            for starts_s in range(250, 600, 60):
                post(site.nodes[0].store, alert(starts=starts_s, ends=starts_s + 30, **B))
                await clock.sleep(60)
            paged = [sent for arrival in site.pager.arrived for sent in arrival.message["alerts"]]
            assert {sent["labels"]["i"] for sent in paged if sent["status"] == "firing"} == {"a"}

    run_virtual(main)


def test_a_repeat_that_fails_while_other_groups_arrive_keeps_its_time_over_a_restart():
    async def main(clock):
        async with Site(clock, interval="1m", config=CONFIG.replace("1h", "50s")) as site:
            site.pager.outage = None
            site.post(A)
            await until(site, 10)
            choosy_pager(site)
            await until(site, 100)
            site.post(OTHER)
            await until(site, 110)
            await site.restart(0)
            choosy_pager(site)
            site.post(A)
            await until(site, 190)
            assert timeline(site.sms) == [(180, "firing a")]

    run_virtual(main)


def test_a_reload_does_not_move_the_time_of_an_alert_that_never_arrived():
    async def main(clock):
        async with Site(clock, interval="25s") as site:
            await fail_once(site, 60)
            site.config = site.config.replace("1h", "2h")
            await site.nodes[0].coordinator.apply(site.load())
            await until(site, 200)
            assert timeline(site.sms) == [(120, "firing a"), (120, "resolved a")]

    run_virtual(main)


def test_an_alert_that_never_arrived_gets_its_own_time_when_the_older_outage_ends():
    async def main(clock):
        async with Site(clock, interval="10s") as site:
            site.post(OTHER)
            await until(site, 50)
            await fail_once(site, 35)
            site.pager.outage = None
            await until(site, 200)
            assert timeline(site.sms) == [(170, "firing a"), (170, "resolved a")]

    run_virtual(main)


@pytest.mark.parametrize("nodes", [1, 2])
def test_an_alert_that_never_arrived_is_not_owed_once_any_node_has_paged_its_relapse(nodes):
    async def main(clock):
        async with Site(clock, nodes, interval="10s") as site:
            await fail_once(site, 45)
            site.pager.outage = None
            site.nodes[-1].post(A)
            await until(site, 100)
            site.nodes[-1].post(A, is_resolved=True)
            await until(site, 250)
            assert (site.pager.texts[0], site.sms.texts) == ("firing a", [])

    run_virtual(main)


@pytest.mark.parametrize("outage", [DOWN, REFUSED], ids=["down", "refused"])
def test_the_fallback_gets_the_relapse_of_an_alert_whose_resolution_the_pager_has_missed(outage):
    async def main(clock):
        async with Site(clock) as site:
            await first_outage(site)
            site.pager.outage = outage
            site.post(A, is_resolved=True)
            await until(site, 320)
            site.post(A)
            await until(site, 610)
            assert site.sms.texts == ["firing a", "resolved a", "firing a"]

    run_virtual(main)


def test_a_resolution_that_the_fallback_has_just_got_does_not_put_off_a_new_alert():
    async def main(clock):
        async with Site(clock) as site:
            await first_outage(site, C)
            site.pager.outage = DOWN
            site.post(B)
            site.post(C, is_resolved=True)
            await until(site, 421)
            assert "b" in site.sms.texts[-1].split()

    run_virtual(main)


@pytest.mark.parametrize("others", [(), (C,)], ids=["alone", "beside one that fires on"])
def test_a_resolution_that_the_fallback_has_just_got_does_not_put_off_what_never_arrived(others):
    async def main(clock):
        async with Site(clock) as site:
            await first_outage(site, {"i": "steady"})
            site.pager.outage = DOWN
            site.post(A, is_resolved=True)
            await until(site, 301)
            site.post(B, *others)
            await until(site, 330)
            site.post(B, is_resolved=True)
            await until(site, 430)
            assert "b" in site.sms.texts[-1].split()

    run_virtual(main)


def test_a_fallback_without_resolutions_gets_a_relapse_as_its_very_first_message():
    async def main(clock):
        config = CONFIG.replace("sms/'", "sms/', send_resolved: false")
        async with Site(clock, interval="1m", config=config) as site:
            site.pager.outage = None
            site.post(A)
            await until(site, 30)
            site.post(A, is_resolved=True)
            await until(site, 70)
            site.pager.outage = DOWN
            site.post(A)
            await until(site, 200)
            assert timeline(site.sms) == [(190, "firing a")]

    run_virtual(main)
