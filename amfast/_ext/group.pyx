# cython: freethreading_compatible=True
"""A group of alerts, and the steps of its flushes in which nothing is waited for."""

cimport cython
from libc.stdint cimport uint64_t

from amfast._ext.flush cimport Flush, SentFlush
from amfast._ext.alerts.grouping cimport Members, Places
from amfast._ext.log_levels cimport DEBUG, is_logged
from amfast._ext.alerts.snapshot cimport Snapshot

from amfast._ext.flush_timers import SPACING_US as _SPACING_US

cdef enum:
    ALERTS_A_SLICE = 1000  # looked at before the event loop may go on: a millisecond
    COMPARISONS_A_SLICE = 30000
    ANSWER_US = 2000000  # after its turn, by which a group has told what there was: as long as turns count as one
    EARLY_US = 500000

cdef frozenset NOTHING = frozenset()
cdef long long NEVER_US = -1 << 62
cdef long long LATE_MAX_US = _SPACING_US
"""A flush that waited for others no longer than this sees what it would have seen on time. So whether the repeat interval
is over does not depend on how many groups are due."""


cdef class Sent:
    """See the stub."""


@cython.final
cdef class GroupRoute:
    """See the stub."""

    def __init__(self, route, pipeline, context, Places places not None, make_tail, make_alert):
        options = route.options
        self.route, self.pipeline, self.context, self.places = route, pipeline, context, places
        self.make_tail, self.make_alert = make_tail, make_alert
        self.receiver, self.labels = options.receiver, options.labels
        self.keeps_tail = not options.labels_are_templates
        self.has_receivers = pipeline.has_receivers
        self.renders_labels = self.has_receivers and options.labels_are_templates
        self.wait_us = options.group_wait_ns // 1000
        self.period_us = options.group_interval_ns // 1000
        self.repeat_ns = options.repeat_interval_ns
        self.longest_us = options.flush_limit_us


cdef inline object known(long long time_us):
    return None if time_us == NEVER_US else time_us


cdef class PlainGroup:
    """See the stub."""

    def __init__(self, GroupRoute way not None, tuple values not None, first_starts_ns):
        self._way = way
        self.members = Members(way.places, way.receiver, way.make_tail, values, way.keeps_tail)
        self._first_starts_us = first_starts_ns // 1000
        self._due_us = self._flushed_us = NEVER_US
        self._owed = NOTHING

    @property
    def route(self):
        return self._way.route

    @property
    def pipeline(self):
        return self._way.pipeline

    @property
    def _context(self):
        return self._way.context

    @property
    def values(self):
        return self.members.values

    @property
    def due_us(self):
        return known(self._due_us)

    @due_us.setter
    def due_us(self, time_us):
        self._due_us = NEVER_US if time_us is None else time_us

    @property
    def flushed_us(self):
        return known(self._flushed_us)

    @flushed_us.setter
    def flushed_us(self, time_us):
        self._flushed_us = NEVER_US if time_us is None else time_us

    @property
    def labels(self):
        if self._labels is None:
            self._labels = self._way.route.group_labels(self.members.values)
        return self._labels

    @property
    def key(self):
        if self._key is None:
            self._key = self._way.route.group_key(self.labels)
        return self._key

    @property
    def is_flushing(self):
        return self._flushing is not None

    # A flush begins

    def start(self, long long now_ns, long long now_us):
        context = self._way.context
        cdef long long due_us = self._due_us, wait_us = self._way.wait_us
        if due_us == NEVER_US:
            self._beat_us = now_us if self._first_starts_us + wait_us < now_ns // 1000 else now_us + wait_us
            due_us = max(self._beat_us, <long long>context.not_before_us)
        context.flush_timers.put(due_us, self)

    def tick(self):
        if self._is_halted:
            return
        context = self._way.context
        cdef long long began_us, now_us = context.clock.monotonic_us(), late_us = 0
        cdef double wait_s = self.put_off_s(context.has_met)
        if wait_s:
            self._beat_us = now_us + <long long>(wait_s * 1e6)
            context.flush_timers.put(self._beat_us, self)
            return
        # Timers may be early.
        began_us = max(now_us, self._due_us)
        if now_us - self._due_us <= LATE_MAX_US:
            late_us = max(now_us - self._due_us, 0)
        context.flush_timers.put(self.due_after(began_us), self)
        if self._flushing is not None:
            self._tick_missed = True
        else:
            self._start_flush(late_us)

    cpdef double put_off_s(self, has_met) except -1:
        context = self._way.context
        if has_met(self.key) or self._is_in_step(context.met_us()):
            return context.cluster_wait_s() if self._flushes else 0.0
        return 0.0

    cdef bint _is_in_step(self, long long met_us) except -1:
        """Whether this group would have told at that time, too, within one interval before now."""
        context = self._way.context
        cdef long long period_us = self._way.period_us, apart_us
        if met_us == 0 or <long long>context.clock.monotonic_us() - met_us > period_us:
            return False
        apart_us = (met_us - self._due_us - <long long>(<double>context.cluster_wait_s() * 1e6)) % period_us
        if apart_us < 0:
            apart_us += period_us
        return apart_us < ANSWER_US or apart_us > period_us - EARLY_US

    cpdef long long due_after(self, long long began_us) noexcept:
        # As Python counts: the rest is never negative.
        cdef long long period_us = self._way.period_us, rest = (began_us - self._beat_us) % period_us
        return began_us + period_us - (rest + period_us if rest < 0 else rest)

    cpdef long long _limit_us(self) except -1:
        cdef double wait_s = self._way.context.cluster_wait_s()
        return self._way.longest_us + <long long>(wait_s * 1e6)

    cdef int _start_flush(self, long long late_us) except -1:
        context = self._way.context
        cdef long long now_us = context.clock.monotonic_us(), now_ns = context.clock.now_ns() - late_us * 1000
        cdef Snapshot snapshot
        cdef Flush flush
        self._flushes += 1
        self._is_late = False
        self._has_failed = True
        self._flushed_us = now_us
        self._began_us = self._began_us or now_us
        if is_logged(context.log, DEBUG):
            self._log_flush()
        if self._cache is not None and self._is_cached(self._cache, now_ns):
            return 0
        flush = self._flush_at(now_ns, now_us + self._limit_us())
        flush.began_us = self._began_us
        try:
            snapshot = self._snapshot_at_once(now_ns)
            outcome = None if snapshot is None else self._way.pipeline(flush, snapshot.told())
            if snapshot is not None and isinstance(outcome, SentFlush):
                self._wait_for_answer(flush, snapshot, outcome)
                return 0
            if snapshot is None or not isinstance(outcome, frozenset):
                self._finish_in_task(flush, snapshot, outcome)
                return 0
            self._forget_ended(snapshot, outcome, flush.told_of is not None)
            self._keep_cache(flush, snapshot)
        except Exception as defect:
            self._log_defect(defect)
        self._end_flush()
        return 0

    cpdef Flush _flush_at(self, long long now_ns, long long deadline_us):
        cdef Flush flush = Flush.__new__(Flush)
        route = self._way.route
        flush.receiver, flush.group_key, flush.group_labels = self.members.receiver, self.key, self.labels
        flush.repeat_interval_ns, flush.now_ns, flush.deadline_us = self._way.repeat_ns, now_ns, deadline_us
        flush.next_us = known(self._due_us)
        flush.route_labels = self._way.labels
        flush.active_time_intervals = route.active_time_intervals
        flush.mute_time_intervals = route.mute_time_intervals
        flush.mark_muted, flush.renew, flush.look_again = self._mark_muted, self._renew, self._look_again
        flush.number = self._flushes
        flush.told_of = self._told_to()
        return flush

    cdef object _told_to(self):
        """The group as events tell of it; None where nobody records any."""
        recording = self._way.context.recording
        if recording.record is not None:
            return self._told_of_with_route
        return None if recording.keep is None else self.told_of

    cdef Snapshot _snapshot_at_once(self, long long now_ns):
        """The members in group order, as a flush sees them; None where that, or what follows, takes several slices."""
        cdef Snapshot snapshot
        if self._way.renders_labels or self.members.size > ALERTS_A_SLICE:
            return None
        if not self.members.sort_some(COMPARISONS_A_SLICE):
            return None
        snapshot = Snapshot(self.members, now_ns, self._way.make_alert)
        snapshot.look(ALERTS_A_SLICE, self._way.has_receivers or self._way.context.recording.record is not None)
        return snapshot

    # A flush goes on

    cdef int _wait_for_answer(self, Flush flush, Snapshot snapshot, SentFlush outcome) except -1:
        cdef Sent sent = Sent.__new__(Sent)
        sent.flush, sent.snapshot, sent.outcome = flush, snapshot, outcome
        self._way.context.deadlines.add(self, flush.deadline_us)
        self._flushing = sent
        outcome.on_end = self._go_on
        return 0

    def _go_on(self, outcome):
        cdef Sent sent
        if not isinstance(self._flushing, Sent):
            return
        sent = self._flushing
        if not isinstance(outcome, frozenset):
            self._finish_in_task(sent.flush, sent.snapshot, outcome)
            return
        self._way.context.deadlines.discard(self, sent.flush.deadline_us)
        self._flushing = None
        try:
            self._forget_ended(sent.snapshot, outcome, sent.flush.told_of is not None)
        except Exception as defect:
            self._log_defect(defect)
        self._end_flush()

    # A flush ends

    cpdef _keep_cache(self, Flush flush, Snapshot snapshot):
        if flush.cache is not None and not snapshot.has_ended and flush.cache.had_nothing_to_say:
            self._cache, self._cache_version = flush.cache, snapshot.version

    cpdef _forget_ended(self, Snapshot snapshot, frozenset owed, bint is_recorded):
        record = self._way.context.recording.record if is_recorded else None
        if owed or record is not None:
            owed = self._still_owed(snapshot, owed, record)
        self._owed = owed
        self._has_failed = False
        snapshot.forget_ended(owed)
        if owed and len(owed) == self.members.size:
            self.members.on_join = self._wake

    cpdef _end_flush(self):
        self._began_us = 0
        if self._is_halted:
            return  # what it holds is taken over
        if self.members.size == 0:
            self._due_us = NEVER_US
            self.members.close()
            self._way.context.on_empty(self)
        elif self._tick_missed:
            self._tick_missed = False
            self._start_flush(0)
