"""When one node releases an acknowledged alert, and who may end an acknowledgement."""

from copy import replace

import pytest

from amfast._ext.alerts.fingerprint import label_fingerprint
from amfast.model.permission import ALL_GRANTS, OutOfScopeError
from amfast.model.silence import ACKNOWLEDGED, MatcherSpec, Silence
from amfast.model.timestamp import NS, Time, format_ms
from amfast.oncall.acknowledgements import AT_MOST_NS, Acknowledgements
from amfast.oncall.coverage import CHARS_MAX, coverages
from amfast.oncall.episode_ends import EpisodeEnds, PeersView, no_peers
from tests.support.alert_side import AlertSide
from tests.support.virtual import run_virtual
from tests.unit.oncall.episodes import member_of
from tests.unit.oncall.stored_alerts import post

DB, WEB = ({"alertname": "Down", "team": team} for team in ("db", "web"))
LONG_S = 10_000


class Desk(AlertSide):
    """The alerts and the acknowledgements of one node."""

    def __init__(self, clock, ask_peers=no_peers):
        super().__init__(clock)
        self.acknowledgements = Acknowledgements(self.silences, self.matching, clock)
        self.ends = EpisodeEnds(self.silences, self.store.episodes, self.matching, ask_peers, clock)

    async def matching(self, matchers):
        firing = [alert.labels for alert in self.store if alert.ends_at_ns > self.clock.now_ns()]
        return [
            labels
            for labels in firing
            if all(matcher.matches(labels.get(matcher.name, "")) for matcher in matchers)
        ]

    def fire(self, labels, for_s=LONG_S, since_s=0):
        post(self.store, self.clock, labels, -since_s, for_s)

    async def acknowledge(self, *alerts):
        created, _ = await self.acknowledgements.make(alerts, "ada", "", AT_MOST_NS, "", ALL_GRANTS)
        return created[0].id

    def acknowledge_by_matchers(self, annotations):
        now_ns = self.clock.now_ns()
        matchers = ((MatcherSpec(0, "alertname", "Down"),),)
        return self.silences.set(
            Silence("", matchers, now_ns, now_ns + AT_MOST_NS, 0, "ada", "ACK!", annotations)
        )

    def holds(self, silence_id):
        return self.silences.get(silence_id).state(self.clock.now_ns()) == "active"

    async def check_after(self, seconds):
        await self.clock.sleep(seconds)
        await self.ends.check()


async def one_member_is_dead(fingerprints):
    return PeersView(dict.fromkeys(fingerprints, ()), is_complete=False)


async def too_many_to_ask_about(_fingerprints):
    return PeersView({}, is_complete=True)


@pytest.mark.parametrize(
    ("fate", "ask_peers", "holds"),
    [
        ("expired", no_peers, False),
        ("expired", one_member_is_dead, True),
        ("resolved", one_member_is_dead, False),
        ("begun anew", one_member_is_dead, False),
        ("resolved", too_many_to_ask_about, True),
    ],
)
def test_an_alert_that_has_only_expired_is_released_once_all_members_confirm_it(fate, ask_peers, holds):
    async def main(clock):
        desk = Desk(clock, ask_peers)
        desk.fire(DB, for_s=60)
        silence_id = await desk.acknowledge(DB)
        await desk.check_after(30)
        if fate == "resolved":
            desk.fire(DB, for_s=0, since_s=30)
        await desk.check_after(400)
        if fate == "begun anew":
            desk.fire(DB)
        await desk.check_after(1)
        assert desk.holds(silence_id) == holds

    run_virtual(main)


@pytest.mark.parametrize(("since_s", "is_next_episode"), [(0, True), (700, False)])
def test_a_node_that_has_missed_the_episode_releases_at_a_flush_what_has_begun_since(
    since_s, is_next_episode
):
    async def main(clock):
        desk = Desk(clock)
        silence_id = await desk.acknowledge(DB)
        await desk.check_after(600)
        assert desk.holds(silence_id)
        desk.fire(DB, since_s=since_s)
        assert await desk.ends.check_alerts([(DB, [silence_id])]) == is_next_episode
        assert desk.holds(silence_id) != is_next_episode

    run_virtual(main)


def test_an_episode_is_watched_through_a_gap_without_asking_the_members():
    async def ask_peers(fingerprints):
        raise AssertionError(f"The members are asked about {fingerprints}.")

    async def main(clock):
        desk = Desk(clock, ask_peers)
        desk.fire(DB, for_s=60)
        silence_id = await desk.acknowledge(DB)
        await desk.check_after(350)
        assert not await desk.ends.check_alerts([(DB, [silence_id])])
        assert desk.ends.next_end_s() == 10
        assert desk.ends.labels == {label_fingerprint(DB): DB}

    run_virtual(main)


@pytest.mark.parametrize("is_of_karma", [True, False])
def test_one_that_names_no_alerts_ends_with_its_last_episode_unless_it_is_karmas(is_of_karma):
    async def main(clock):
        desk = Desk(clock)
        desk.fire(DB, for_s=60)
        desk.fire(WEB, for_s=600)
        silence_id = desk.acknowledge_by_matchers(
            {} if is_of_karma else {ACKNOWLEDGED: format_ms(Time(clock.now_ns()))}
        )
        await desk.check_after(1)
        await desk.check_after(400)
        await desk.ends.check_alerts([(DB, [silence_id])])
        assert desk.holds(silence_id)
        await desk.check_after(600)
        assert desk.holds(silence_id) == is_of_karma

    run_virtual(main)


def test_one_that_somebody_ends_while_the_members_are_asked_keeps_that_end():
    async def main(clock):
        async def ask_slowly(fingerprints):
            desk.silences.expire(silence_id)
            await clock.sleep(2)
            return await no_peers(fingerprints)

        desk = Desk(clock, ask_slowly)
        desk.fire(DB, for_s=60)
        silence_id = await desk.acknowledge(DB)
        await desk.check_after(400)
        assert desk.silences.get(silence_id).ends_at_ns == clock.now_ns() - 2 * NS

    run_virtual(main)


@pytest.mark.parametrize("known_alerts", [[DB, WEB], [DB], []])
def test_one_for_two_teams_is_ended_only_by_a_member_of_both_even_where_an_alert_is_unknown(known_alerts):
    async def main(clock):
        desk = Desk(clock)
        silence_id = await desk.acknowledge(DB, WEB)
        by_fingerprint = {label_fingerprint(labels): labels for labels in known_alerts}
        with pytest.raises(OutOfScopeError):
            await desk.acknowledgements.end(silence_id, by_fingerprint.get, "bob", member_of("db"))
        assert desk.holds(silence_id)
        assert await desk.acknowledgements.count_out_of_reach([DB, WEB], member_of("db")) == 1
        by_fingerprint = {label_fingerprint(labels): labels for labels in (DB, WEB)}
        await desk.acknowledgements.end(silence_id, by_fingerprint.get, "bob", member_of("db", "web"))
        assert not desk.holds(silence_id)

    run_virtual(main)


def test_ending_one_that_was_given_other_matchers_leaves_the_others_of_its_request():
    async def main(clock):
        desk = Desk(clock)
        await desk.acknowledge(DB, {"alertname": "Slow"})
        first, other = desk.silences.list()
        edited_id = desk.silences.set(replace(first, matcher_sets=((MatcherSpec(0, "team", "db"),),)))
        for silence_id in ("unknown", edited_id):
            await desk.acknowledgements.end(silence_id, {}.get, "ada", ALL_GRANTS)
        assert (desk.holds(edited_id), desk.holds(other.id)) == (False, True)

    run_virtual(main)


@pytest.mark.parametrize(("letters", "silences"), [("aa", 1), ("ab", 2)])
def test_long_values_divide_an_acknowledgement_only_if_an_expression_would_list_them(letters, silences):
    alerts = [
        labels | {"query": letter * CHARS_MAX} for labels, letter in zip((DB, WEB), letters, strict=True)
    ]
    assert len(list(coverages(alerts))) == silences
