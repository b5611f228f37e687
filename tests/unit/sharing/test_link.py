"""What a link asks of its member, and when. The two stores are joined without a network."""

import asyncio
import logging

import pytest

from amfast._ext.sharing.copies import RECORDS_MAX, Copies
from amfast._ext.sharing.records import pack, unpack
from amfast._ext.sharing.reports import Reports
from amfast.cluster.requests import RequestError
from amfast.sharing.conflicts import judge
from amfast.sharing.link import RETRY_S, WAIT_MAX_S, WAIT_MIN_S, Link, LinkContext, SharingCounts
from amfast.sharing.messages import FETCH, PULL, RENEW, ReadPosition
from amfast.sharing.source import PullSource
from tests.support.alert_side import LOG, make_store, post
from tests.support.alerts import alert, at
from tests.support.virtual import run_virtual

ANSWER_S = 0.001


def shared_store(clock):
    store = make_store(clock)
    reports = Reports(store.table)
    store.watch(reports)
    return store, reports, Copies(reports, judge, store.post_copies)


class Follower:
    """A node with a link to a member, which has so many alerts that end at 100 s."""

    def __init__(self, clock, alerts=1):
        self.clock = clock
        self.member, *member_parts = shared_store(clock)
        post(self.member, *(alert(i=str(number), ends=100) for number in range(alerts)))
        self.source = PullSource(*member_parts, clock, epoch=1)
        self.store, self.reports, copies = shared_store(clock)
        self.counts = SharingCounts()
        self.requests, self.held_flushes, self.learned_sizes = [], [], []
        self.failures_left = self.asked_s = 0
        context = LinkContext(
            self._ask, self.store, self.reports, copies, clock, LOG, self.counts, self._learn, lambda: None
        )
        self.link = Link("member", context)
        self._following = asyncio.create_task(self.link.follow())

    async def _ask(self, _name, request):
        (kind, *position), body = unpack(request)
        self.requests.append(kind)
        self.asked_s = self.clock.elapsed_s
        await self.clock.sleep(ANSWER_S)
        if self.failures_left:
            self.failures_left -= 1
            raise RequestError("no answer")
        if kind == PULL:
            self.held_flushes.append(self.store.arrivals.is_in_flight)
            return pack(*self.source.pull(ReadPosition(*position)))
        return self.source.fetch(body) if kind == FETCH else self.source.renew(body)

    async def _learn(self, _running_s):
        self.learned_sizes.append(len(self.store))

    async def miss_a_repeat(self):
        """Only the member learns that an alert ends at 500 s. Return the question about it, once that is due."""
        await self.clock.sleep(10)
        post(self.member, alert(i="0", ends=500))
        await self.clock.sleep(80)
        self.requests.clear()
        return self.reports.sweep(0, RECORDS_MAX, self.clock.monotonic_us(), self.clock.now_ns())[1]

    async def wait_after_announcement_s(self):
        announced_s = self.clock.elapsed_s
        self.link.note_announcement()
        await self.clock.sleep(2 * WAIT_MAX_S)
        return round(self.asked_s - announced_s, 3)


def test_flushes_wait_for_alerts_that_take_several_answers_and_the_member_is_learned_with_the_last():
    async def main(clock):
        node = Follower(clock, RECORDS_MAX + 1)
        await clock.sleep(0.5)
        assert node.learned_sizes == [RECORDS_MAX + 1]
        assert node.held_flushes == [False, True]
        assert not node.store.arrivals.is_in_flight

    run_virtual(main)


def test_a_scan_that_brings_nothing_new_holds_up_no_flush():
    async def main(clock):
        node = Follower(clock, RECORDS_MAX + 1)
        await clock.sleep(0.5)
        node.held_flushes.clear()
        node.source.offer_all()
        node.link.check()
        await clock.sleep(0.5)
        assert node.held_flushes == [False, False]

    run_virtual(main)


def test_questions_about_ends_share_one_request_and_need_no_scan():
    async def main(clock):
        node = Follower(clock)
        question = await node.miss_a_repeat()
        node.link.renew(question)
        node.link.renew(question)
        await clock.sleep(1)
        assert [stored.ends_at_ns for stored in node.store] == [at(500).ns]
        assert (node.requests, node.counts.scans) == ([RENEW], 1)

    run_virtual(main)


def test_a_scan_replaces_the_questions_that_wait_behind_a_failed_request():
    async def main(clock):
        node = Follower(clock)
        question = await node.miss_a_repeat()
        node.failures_left = 1
        node.link.check()
        await clock.sleep(ANSWER_S / 2)
        node.link.renew(question)
        await clock.sleep(2 * RETRY_S)
        assert [stored.ends_at_ns for stored in node.store] == [at(500).ns]
        assert (node.requests, node.counts.scans) == ([PULL, PULL], 2)

    run_virtual(main)


@pytest.mark.parametrize(("failures", "levels"), [(1, []), (5, ["WARNING", "INFO"])])
def test_a_recovery_is_logged_only_after_a_warning(caplog, failures, levels):
    async def main(clock):
        Follower(clock).failures_left = failures
        await clock.sleep(10 * RETRY_S)

    caplog.set_level(logging.INFO, LOG.name)
    run_virtual(main)
    assert [record.levelname for record in caplog.records] == levels


@pytest.mark.parametrize("relief", ["news", "quiet"])
def test_the_wait_before_a_pull_doubles_while_announcements_follow_each_other_and_bring_nothing(relief):
    async def main(clock):
        node = Follower(clock)
        await clock.sleep(1)
        waits_s = [await node.wait_after_announcement_s() for _ in range(8)]
        assert waits_s == [0.005, 0.01, 0.02, 0.04, 0.08, 0.16, 0.2, 0.2]
        if relief == "news":
            post(node.member, alert(i="new"))
            await node.wait_after_announcement_s()
        else:
            await clock.sleep(2)
        assert await node.wait_after_announcement_s() == WAIT_MIN_S

    run_virtual(main)


def test_a_member_that_is_up_to_date_is_not_given_all_alerts_again():
    async def main(clock):
        source = Follower(clock).source
        head, records = source.pull(ReadPosition())
        assert records
        assert source.pull(ReadPosition(head.epoch, head.logged, head.scanned))[1] == b""

    run_virtual(main)
