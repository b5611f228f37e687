"""Windows that are added again, copied, imported or moved. Virtual time begins on 2027-01-15 at 08:00 UTC."""

import logging
from copy import replace
from random import Random
from uuid import UUID

import pytest

from amfast.model.permission import OutOfScopeError
from amfast.model.schedule import schedule_of
from amfast.model.silence import ORIGIN, REPEAT, UNTIL, MatcherSpec, Silence, SilenceNotFound
from amfast.model.timestamp import NS, Time, format_ms
from amfast.mute.silences import Silences
from amfast.oncall.recurring_edits import RecurringEdits
from amfast.oncall.recurring_silences import RecurringSilences
from amfast.oncall.windows import day_of
from amfast.runtime.slices import completed, exhaust
from tests.support.states import marshalled
from tests.support.virtual import VirtualClock, VirtualLoop
from tests.unit.oncall.episodes import member_of

HOUR_NS = 3600 * NS
RUNS_NOW, RUNS_LATER = "daily 07:00-09:00 UTC", "daily 12:00-13:00 UTC"
DB, WEB = (((MatcherSpec(0, "team", team),),) for team in ("db", "web"))


class Planner:
    """The silences of one node, at which each post takes five seconds."""

    def __init__(self, clock, seed):
        log, rng = logging.getLogger("test"), Random(seed)
        self.clock = clock
        self.silences = Silences(
            clock=clock,
            retention_ns=120 * HOUR_NS,
            new_id=lambda: str(UUID(bytes=rng.randbytes(16), version=4)),
            log=log,
        )
        self.recurring_silences = RecurringSilences(self.silences, clock, log)
        self.edits = RecurringEdits(self.silences, self.recurring_silences, clock)

    def wish(self, repeat=RUNS_NOW, until="2027-06-30"):
        annotations = {REPEAT: repeat, UNTIL: until}
        _, starts_ns, ends_ns = next(schedule_of(annotations).windows(self.clock.now_ns()))
        return Silence("", DB, starts_ns, ends_ns, 0, "ada", "backups", annotations)

    def post(self, silence, **changes):
        silence_id = self.edits.set(replace(silence, **changes))
        self.pass_ns(5 * NS)
        return silence_id

    def pass_ns(self, duration_ns):
        self.clock.skew_ns += duration_ns
        exhaust(self.recurring_silences.check())

    def coming(self):
        unexpired = (
            silence for silence in self.silences.list() if silence.state(self.clock.now_ns()) != "expired"
        )
        return sorted(unexpired, key=lambda silence: silence.starts_at_ns)

    def starts(self):
        """The day and the hour at which each silence begins that has not ended."""
        return [format_ms(Time(silence.starts_at_ns))[8:13] for silence in self.coming()]

    def recurring_ids(self):
        return sorted(recurring.id for recurring in completed(self.recurring_silences.planned(1)))


@pytest.fixture
def node():
    loop = VirtualLoop()
    yield Planner(VirtualClock(loop), seed=1)
    loop.close()


@pytest.fixture
def other_node(node):
    return Planner(node.clock, seed=2)


def moved(window, hours):
    shift_ns = hours * HOUR_NS
    return replace(
        window, starts_at_ns=window.starts_at_ns + shift_ns, ends_at_ns=window.ends_at_ns + shift_ns
    )


def test_a_team_reaches_in_no_way_a_recurring_silence_whose_next_window_is_another_teams(node):
    recurring_id = node.post(node.wish())
    running, pending = node.coming()
    node.post(pending, matcher_sets=WEB)
    ordinary_id = node.post(node.wish(), annotations={})
    unrelated, grants = node.wish(RUNS_LATER), member_of("db")
    node.edits.check_reach(unrelated, grants)
    claiming = replace(unrelated, id=ordinary_id, annotations={**unrelated.annotations, ORIGIN: recurring_id})
    for posted in (node.wish(), replace(running, annotations={}), claiming):
        with pytest.raises(OutOfScopeError):
            node.edits.check_reach(node.edits.detached(posted, grants), grants)


def test_a_recurring_silence_that_was_given_to_another_team_is_that_teams_alone(node):
    recurring_id = node.post(node.wish(RUNS_LATER))
    node.post(node.coming()[0], matcher_sets=WEB)
    node.edits.check_scope(recurring_id, member_of("web"))
    with pytest.raises(OutOfScopeError):
        node.edits.check_scope(recurring_id, member_of("db"))


def test_each_author_who_adds_a_recurring_silence_again_changes_their_own(node):
    recurring_ids = [node.post(node.wish(), created_by=author) for author in ("ada", "bob")]
    assert node.post(node.wish(), created_by="bob", comment="new") == recurring_ids[1]
    assert {(window.created_by, window.comment) for window in node.coming()} == {
        ("ada", "backups"),
        ("bob", "new"),
    }


@pytest.mark.parametrize("is_copy", [False, True])
@pytest.mark.parametrize("is_ending", [False, True])
def test_ending_a_recurring_silence_like_a_colleagues_leaves_the_colleagues(node, is_copy, is_ending):
    recurring_id = node.post(node.wish())
    running, pending = node.coming()
    if is_ending:
        node.edits.expire(recurring_id, pending.id)
    before = node.coming()
    node.edits.end(node.post(running if is_copy else node.wish(), id="", created_by="bob"))
    assert node.coming() == before


@pytest.mark.parametrize(
    ("hours_later", "until", "starts"),
    [
        (0, "2027-06-30", ["15T08", "16T07"]),
        (2, "2027-06-30", ["15T08", "16T07"]),
        (0, "2027-01-15", ["15T08"]),
    ],
)
def test_adding_an_ended_recurring_silence_again_continues_it_after_its_running_window(
    node, hours_later, until, starts
):
    recurring_id = node.post(node.wish())
    running, pending = node.coming()
    node.post(running, ends_at_ns=running.ends_at_ns + hours_later * HOUR_NS)
    node.post(pending, annotations={UNTIL: "2027-01-15"})
    node.pass_ns(hours_later * HOUR_NS)
    assert node.post(node.wish(until=until)) == recurring_id
    assert (node.recurring_ids(), node.starts()) == ([recurring_id], starts)


def test_adding_a_recurring_silence_again_of_which_nothing_runs_mutes_at_once(node):
    node.edits.end(node.post(node.wish()))
    node.post(node.wish())
    assert node.starts() == ["15T08", "16T07"]


def test_extending_a_window_of_an_ended_recurring_silence_does_not_bring_that_back(node):
    recurring_id = node.post(node.wish())
    running = node.coming()[0]
    node.edits.end(recurring_id)
    node.post(running, ends_at_ns=running.ends_at_ns + HOUR_NS)
    assert (node.recurring_ids(), node.starts()) == ([], ["15T08"])


def test_a_window_whose_id_is_no_uuid_is_not_imported(node):
    with pytest.raises(SilenceNotFound):
        node.post(node.wish(), id="backups")


@pytest.mark.parametrize("order", [list, reversed])
def test_imported_windows_keep_their_ids_in_any_order_although_another_recurring_silence_has_ended(
    node, other_node, order
):
    node.post(node.wish())
    other_node.edits.end(other_node.post(node.wish(), matcher_sets=WEB))
    for window in order(node.coming()):
        assert other_node.post(window) == window.id
    assert other_node.starts() == ["15T08", "16T07"]


def test_an_import_that_begins_with_a_changed_next_window_gives_one_recurring_silence_under_its_id(
    node, other_node
):
    recurring_id = node.post(node.wish())
    node.post(node.coming()[1], matcher_sets=WEB)
    for window in reversed(node.coming()):
        other_node.post(window)
    other_node.edits.skip(recurring_id)
    assert (other_node.recurring_ids(), other_node.starts()) == ([recurring_id], ["15T08", "17T07"])


def test_an_ended_recurring_silence_is_restored_once_and_under_its_id_while_another_goes_on(node):
    recurring_id = node.post(node.wish())
    running = node.coming()[0]
    node.edits.end(recurring_id)
    other_id = node.post(node.wish(RUNS_LATER))
    for _ in range(2):
        node.post(running)
        assert (node.recurring_ids(), node.starts()) == (
            sorted([recurring_id, other_id]),
            ["15T08", "15T12", "16T07"],
        )


@pytest.mark.parametrize("order", [list, reversed])
def test_of_two_exports_the_one_that_has_skipped_a_window_holds(node, order):
    recurring_id = node.post(node.wish(RUNS_LATER))
    exports = node.coming()
    node.edits.skip(recurring_id)
    exports += node.coming()
    node.edits.end(recurring_id)
    for window in order(exports):
        node.post(window)
    assert (node.recurring_ids(), node.starts()) == ([recurring_id], ["16T12"])


@pytest.mark.parametrize(("position", "until"), [(0, "2027-02-01"), (1, "2027-06-30")])
def test_a_copy_without_an_id_shortens_its_own_recurring_silence_and_no_other_that_mutes_the_same(
    node, position, until
):
    recurring_ids = [node.post(node.wish(RUNS_LATER), matcher_sets=matchers) for matchers in (DB, WEB)]
    pattern = node.silences.get(recurring_ids[position])
    node.post(pattern, id="", matcher_sets=DB, annotations={**pattern.annotations, UNTIL: "2027-02-01"})
    assert node.silences.get(recurring_ids[0]).annotations[UNTIL] == until
    assert node.recurring_ids() == sorted(recurring_ids)


def test_a_copy_of_the_next_window_with_other_times_does_not_move_that_window(node):
    node.post(node.wish())
    node.post(moved(node.coming()[1], 5), id="")
    assert node.starts() == ["15T08", "16T07", "16T12"]


def test_giving_the_same_new_schedule_twice_leaves_a_moved_window_where_it_is(node):
    recurring_id = node.post(node.wish())
    node.post(node.wish(RUNS_LATER), id=recurring_id)
    node.post(moved(node.coming()[1], 3))
    node.post(node.wish(RUNS_LATER), id=recurring_id)
    assert node.starts() == ["15T08", "15T15"]


def test_a_window_that_a_client_without_annotations_moves_earlier_leaves_its_day_free(node):
    node.post(node.wish(RUNS_LATER))
    node.post(moved(node.coming()[0], -3), annotations={})
    node.pass_ns(HOUR_NS)
    assert node.starts() == ["15T09", "16T12"]


def test_a_window_becomes_a_later_one_with_its_very_times_but_not_with_its_end_alone(node):
    node.post(node.wish(RUNS_LATER))
    (window,) = node.coming()
    node.post(window, ends_at_ns=moved(window, 48).ends_at_ns)
    assert list(map(day_of, node.coming())) == ["2027-01-15"]
    node.post(moved(window, 48))
    assert list(map(day_of, node.coming())) == ["2027-01-17"]


def test_a_node_that_learns_of_an_earlier_last_day_ends_all_later_windows_at_one_check(node, other_node):
    node.post(node.wish(RUNS_LATER))
    other_node.silences.merge(marshalled(node.silences))
    node.post(node.coming()[0], annotations={UNTIL: "2027-01-15"})
    other_node.pass_ns(28 * HOUR_NS)
    assert other_node.starts() == ["16T12", "17T12"]
    other_node.silences.merge(marshalled(node.silences))
    other_node.pass_ns(NS)
    assert other_node.starts() == []


def test_a_schedule_that_cannot_be_read_is_logged_once(node, caplog):
    node.silences.set(replace(node.wish(), annotations={REPEAT: "whenever"}))
    for repeat in (RUNS_NOW, RUNS_LATER):
        node.post(node.wish(repeat))
        assert caplog.text.count("A maintenance window does not repeat") == 1


@pytest.mark.parametrize("has_ended", [False, True])
def test_a_recurring_silence_stays_its_authors_when_a_colleague_edits_and_skips_the_next_window(
    node, has_ended
):
    recurring_id = node.post(node.wish())
    node.post(node.coming()[-1], created_by="bob")
    node.edits.skip(recurring_id)
    if has_ended:
        node.edits.finish(recurring_id)
        node.post(node.coming()[-1], comment="later")
    before = node.coming()[-1]
    assert node.post(node.wish()) == recurring_id
    assert [window for window in node.coming() if window.starts_at_ns > node.clock.now_ns()] == [before]


def test_ones_own_recurring_silence_goes_before_a_colleagues_of_which_one_has_edited_a_window(node):
    recurring_ids = {author: node.post(node.wish(), created_by=author) for author in ("ada", "bob")}
    for author, colleague in ("ada", "bob"), ("bob", "ada"):
        node.post(node.silences.get(recurring_ids[colleague]), created_by=author)
        assert node.post(node.wish(), created_by=author) == recurring_ids[author]
