# cython: freethreading_compatible=True
"""Parses the body of ``POST /api/v2/alerts`` and then stores it (docs/development/alertmanager/api.md, Posted alerts).

Nearly every posted alert was also posted a minute ago, with another end. So the parser looks up the bytes of each
alert, without the text of its end, by their hash, and if they are known it parses only the end. It also predicts the
next alert from the order of the last body, and then need not even search for the alert's end.

Many rules put their value into an annotation. Once an alert's annotations have changed, the hash leaves them out too,
and they are parsed like the end.
"""

cimport cython
from cpython.buffer cimport PyBUF_SIMPLE, PyBuffer_Release, PyObject_GetBuffer
from libc.stdint cimport INT64_MAX, UINT16_MAX, int32_t, int64_t, uint8_t, uint32_t
from libc.stdlib cimport free, malloc, realloc
from libc.string cimport memcmp, memcpy, memset

from amfast._ext.containers.arena cimport Arena, arena_free, arena_grow
from amfast._ext.codec.instant cimport ZERO_S, Instant, is_before, is_unset, later, near_instant, read_instant
from amfast._ext.alerts.pairs cimport GUESSES, Guess, PairText, Texts, number_pairs, sort_once
from amfast._ext.alerts.parsed_alert cimport (
    FINE, LANES, Complaint, ParsedAlert, complaint_about, complaint_text, compute_fingerprints, has_same_notes, hash_of,
    hash_without_notes,
)
from amfast._ext.alerts.posted_texts cimport is_key, is_plain_url
from amfast._ext.alerts.pool cimport room_for_pairs
from amfast._ext.codec.scan cimport (
    ARRAY, BOOLEAN, NO_FAULT, NO_MEMORY, NULL_VALUE, NUMBER, OBJECT, STRING, AFTER_ELEMENT, AFTER_KEY, AFTER_PAIR,
    AT_KEY, ENDED, Kind, Scan, Text, fail, fault_text, read_text, skip_space, skip_value,
)
from amfast._ext.containers.sections cimport section_of
from amfast._ext.containers.slots cimport NOTHING, amf_prefetch, slots_expect
from amfast._ext.alerts.table cimport ROW_BYTES, STORED, Form, Report, StoredAlert, Table, notes_of

cdef enum:
    ITEMS_MAX = 250000  # the limit for alerts in a body, and for pairs in an alert
    END_TEXT_MAX = 64
    PREDICTED_NOTES_MAX = 8192  # bytes; this limits what a wrong prediction costs
    # Effort is counted in bytes that are read and stored, each of which takes a few nanoseconds.
    EFFORT_AN_ALERT = 200  # added to the effort for the alert's bytes
    EFFORT_A_PAIR = 100  # added for each label or annotation that has to be interned
    HASHED_FOR_ONE = 8  # so many predicted bytes count as one

cdef enum Problem:
    NO_PROBLEM
    WRONG_TYPE
    WRONG_MAP
    WRONG_VALUE
    BAD_TIME  # Alertmanager stops reading at this fault
    BAD_URL  # Alertmanager stops reading at this fault too

# Copying this struct is faster than memset, which compilers turn into an instruction that starts slowly.
cdef ParsedAlert BLANK_ALERT
BLANK_ALERT.form = NOTHING
BLANK_ALERT.starts.s = BLANK_ALERT.ends.s = ZERO_S

cdef struct Trouble:
    # The first type error in an alert, and its position.
    Problem problem
    Kind kind
    const char* field
    uint32_t alert
    Text text


class BodyEmpty(ValueError):
    """The body contains no JSON value."""


class BodyError(ValueError):
    """The body is not JSON or has wrong types. The text describes the fault in Alertmanager's words."""


class BodyUnfinished(BodyError):
    """The body is right as far as it goes."""


class BodyInvalid(ValueError):
    """An alert has no labels or an invalid URL. ``args`` are the alert's index, and the URL or None."""


@cython.final
cdef class PostedAlerts:
    """The result of posting a body of alerts."""


@cython.final
cdef class AlertParser:
    """Reads bodies into a table."""

    cdef Table table
    cdef bint is_classic
    cdef object is_uri
    cdef Scan scan
    cdef Arena arena
    cdef ParsedAlert* alerts
    cdef uint32_t alerts_size, alerts_room
    cdef Trouble trouble
    cdef bint has_trouble
    cdef int64_t effort_left
    cdef Py_ssize_t behind_comma  # the position behind the last comma between alerts
    cdef uint32_t previous_form  # the form of the last stored alert, which may be from an earlier body
    cdef uint8_t[END_TEXT_MAX] end_text  # the end of the last predicted alert
    cdef uint32_t end_size
    cdef Instant end
    cdef Guess label_guesses[GUESSES]
    cdef Guess note_guesses[GUESSES]
    cdef Guess url_guess
    cdef public object on_untimely
    cdef StoredAlert untimely  # the alert of this body that ``on_untimely`` will get
    cdef Report untimely_report

    def __cinit__(self, Table table, *, bint classic_names, is_uri):
        self.table = table
        self.is_classic = classic_names
        self.is_uri = is_uri
        self.previous_form = NOTHING

    def __dealloc__(self):
        free(self.alerts)

    @cython.binding(True)  # Without this, a default that is no literal hides the signature from stubtest.
    def post(self, body, int64_t now_ns, int32_t offset_s, int64_t resolve_timeout_ns, int64_t effort=INT64_MAX):
        cdef Instant now = near_instant(now_ns, offset_s)
        cdef Instant timeout = later(&now, resolve_timeout_ns)
        cdef Py_buffer view
        self._open(body, &view, effort)
        try:
            if view.len // HASHED_FOR_ONE > effort:
                return None
            self._read(<const uint8_t*>view.buf, view.len, 0)
            if self.effort_left < 0:
                return None
            self._check(0)
            return self._store(&now, &timeout)
        finally:
            self._close(&view)

    def check_part(self, body, Py_ssize_t start, int64_t effort, uint32_t alerts_before=0, on_invalid=None):
        cdef Py_buffer view
        self._open(body, &view, effort)
        try:
            if not 0 <= start <= view.len:
                raise IndexError("the part is outside of the body")
            try:
                self.behind_comma = start
                start = self._read(<const uint8_t*>view.buf, view.len, start)
            except BodyUnfinished:
                if self.behind_comma == start:
                    raise
                start = self.behind_comma
                self.alerts_size -= 1
                self.has_trouble = self.has_trouble and self.trouble.alert < self.alerts_size
            try:
                self._check(alerts_before)
            except ValueError as error:
                if on_invalid is None:
                    raise
                on_invalid(error)
            return self.alerts_size, start
        finally:
            self._close(&view)

    cdef int _open(self, body, Py_buffer* view, int64_t effort) except -1:
        PyObject_GetBuffer(body, view, PyBUF_SIMPLE)
        memset(&self.arena, 0, sizeof(Arena))
        self.alerts_size = 0
        self.has_trouble = False
        self.effort_left = effort
        self.table.is_reading = True
        return 0

    cdef int _close(self, Py_buffer* view) except -1:
        arena_free(&self.arena)
        if self.alerts_room > 4096:
            free(self.alerts)
            self.alerts = NULL
            self.alerts_room = 0
        PyBuffer_Release(view)
        self.untimely = None
        self.table.end_body()
        return 0

    # Reading

    cdef Py_ssize_t _read(self, const uint8_t* body, Py_ssize_t size, Py_ssize_t start) except -1:
        """Read alerts until the effort is spent. Return the position behind the next comma, or 0 at the array's end."""
        cdef Scan* scan = &self.scan
        cdef uint32_t previous_form = self.previous_form
        cdef const uint8_t* alert_start
        cdef ParsedAlert* alert
        scan.at = body + start
        scan.end = body + size
        scan.fault = NO_FAULT
        skip_space(scan)
        if start == 0 and not self._enter_array():
            return 0
        while True:
            alert_start = scan.at
            alert = self._new_alert()
            if self._read_predicted(alert, previous_form):
                self.effort_left -= (scan.at - alert_start) // HASHED_FOR_ONE + (alert.notes_end - alert.notes_at)
            else:
                scan.at, scan.fault = alert_start, NO_FAULT
                alert[0] = BLANK_ALERT
                self._read_alert(alert)
                self.effort_left -= scan.at - alert_start
            self.effort_left -= EFFORT_AN_ALERT + EFFORT_A_PAIR * <int64_t>alert.notes.size
            previous_form = alert.form
            if previous_form == NOTHING:
                self.effort_left -= EFFORT_A_PAIR * <int64_t>alert.labels.size
            skip_space(scan)
            if scan.at < scan.end and scan.at[0] == c"]":
                return 0
            if scan.at == scan.end or scan.at[0] != c",":
                fail(scan, AFTER_ELEMENT)
                self._refuse()
            scan.at += 1
            self.behind_comma = scan.at - body
            if self.effort_left < 0:
                return self.behind_comma
            skip_space(scan)

    cdef bint _enter_array(self) except -1:
        """Move to the first alert of the body, and return whether there is one."""
        cdef Scan* scan = &self.scan
        cdef Kind kind
        if scan.at == scan.end:
            raise BodyEmpty
        if scan.at[0] != c"[":
            if not skip_value(scan, 0, &kind):
                self._refuse()
            if kind != NULL_VALUE:
                raise BodyError(f"json: cannot unmarshal {_KINDS[kind]} into Go value of type models.PostableAlerts")
            return False
        scan.at += 1
        skip_space(scan)
        return scan.at == scan.end or scan.at[0] != c"]"

    cdef ParsedAlert* _new_alert(self) except NULL:
        cdef (ParsedAlert*) alert, grown
        if self.alerts_size >= ITEMS_MAX:
            raise BodyError(f"it holds more than {ITEMS_MAX} alerts; send fewer at a time")
        if self.alerts_size == self.alerts_room:
            grown = <ParsedAlert*>realloc(self.alerts, (self.alerts_room * 2 + 64) * sizeof(ParsedAlert))
            if grown == NULL:
                raise MemoryError
            self.alerts = grown
            self.alerts_room = self.alerts_room * 2 + 64
        alert = &self.alerts[self.alerts_size]
        self.alerts_size += 1
        alert[0] = BLANK_ALERT
        return alert

    cdef bint _read_predicted(self, ParsedAlert* alert, uint32_t previous_form) except -1:
        """Read the next bytes if they have the predicted form. Otherwise, the caller has to reset scan and alert."""
        cdef Scan* scan = &self.scan
        cdef Form* form
        cdef Trouble trouble
        # The form of the last alert may have been freed since, and its number reused.
        if previous_form >= self.table.forms_size:
            return False
        alert.form = self.table.forms[previous_form].following
        if alert.form >= self.table.forms_size:
            return False
        form = &self.table.forms[alert.form]
        if not form.is_known or <Py_ssize_t>form.size > scan.end - scan.at:
            return False
        alert.raw, alert.raw_size = scan.at, form.size
        alert.end_at, alert.end_size = form.end_at, form.end_size
        if form.notes_at and not self._find_notes(alert, form.notes_at):
            return False
        if alert.end_at < alert.raw_size and not self._read_end(scan.at + alert.end_at, alert.end_size, &alert.ends):
            return False
        if form.hash != (hash_without_notes(self.table, alert) if form.notes_at else hash_of(self.table, alert)):
            return False
        if form.notes_at:
            scan.at += form.notes_at
            trouble.problem = NO_PROBLEM
            if not self._read_map(&alert.notes, b".annotations", &trouble) or trouble.problem != NO_PROBLEM:
                return False
        alert.starts = form.starts
        scan.at = alert.raw + alert.raw_size
        return True

    cdef bint _find_notes(self, ParsedAlert* alert, uint32_t notes_at) noexcept:
        """Find the end of the annotations that a predicted form leaves out, and add their size to the offsets."""
        cdef Scan ahead = self.scan
        cdef Kind kind
        cdef uint32_t size
        ahead.at += notes_at
        ahead.end = ahead.at + min(self.scan.end - alert.raw - alert.raw_size, <Py_ssize_t>PREDICTED_NOTES_MAX)
        if ahead.at == ahead.end or ahead.at[0] != c"{" or not skip_value(&ahead, 2, &kind):
            return False
        size = <uint32_t>(ahead.at - alert.raw) - notes_at
        alert.notes_at, alert.notes_end = notes_at, notes_at + size
        alert.raw_size += size
        if alert.end_at > notes_at:
            alert.end_at += size
        return True

    cdef inline bint _read_end(self, const uint8_t* text, uint32_t size, Instant* end) noexcept:
        """Parse the end of an alert. It is usually that of the alert before, because a rule's alerts end together."""
        if size == 0 or size != self.end_size or memcmp(text, self.end_text, size) != 0:
            if not read_instant(text, size, &self.end):
                self.end_size = 0
                return False
            memcpy(self.end_text, text, size)
            self.end_size = size
        end[0] = self.end
        return True

    cdef int _read_alert(self, ParsedAlert* alert) except -1:
        cdef Scan* scan = &self.scan
        cdef Kind kind
        cdef Trouble early  # in the annotations and times, which Alertmanager reads before the rest
        cdef Trouble late  # in the labels and the URL
        early.problem = late.problem = NO_PROBLEM
        alert.raw = scan.at
        alert.can_be_known = True
        if scan.at < scan.end and scan.at[0] == c"{":
            if not self._read_properties(alert, &early, &late):
                self._refuse()
        else:
            if not skip_value(scan, 1, &kind):
                self._refuse()
            early.problem = WRONG_TYPE
            early.field = NULL
            early.kind = kind
        if early.problem == NO_PROBLEM:
            early = late
        if early.problem != NO_PROBLEM:
            alert.can_be_known = False
            if not self.has_trouble:
                self.has_trouble = True
                self.trouble = early
                self.trouble.alert = self.alerts_size - 1
            return 0
        alert.raw_size = <uint32_t>(scan.at - alert.raw)
        if not alert.has_end:
            alert.end_at = alert.raw_size
        if not alert.can_be_known:
            return 0
        alert.hash = hash_of(self.table, alert)
        alert.form = self.table.find_form(alert.hash)
        if alert.form != NOTHING:
            alert.notes.size = 0
        elif alert.notes_at:
            alert.hash_without_notes = hash_without_notes(self.table, alert)
            alert.form = self.table.find_form(alert.hash_without_notes)
        return 0

    cdef bint _read_properties(self, ParsedAlert* alert, Trouble* early, Trouble* late) except -1:
        cdef Scan* scan = &self.scan
        cdef Text name
        cdef Kind kind
        scan.at += 1
        skip_space(scan)
        if scan.at < scan.end and scan.at[0] == c"}":
            scan.at += 1
            return True
        while True:
            if scan.at >= scan.end or scan.at[0] != c'"':
                return fail(scan, AT_KEY)
            if not read_text(scan, &self.arena, &name):
                return False
            skip_space(scan)
            if scan.at >= scan.end or scan.at[0] != c":":
                return fail(scan, AFTER_KEY)
            scan.at += 1
            skip_space(scan)
            if is_key(&name, b"labels", 6):
                if not self._read_map(&alert.labels, b"Alert.labels", late):
                    return False
            elif is_key(&name, b"annotations", 11):
                if not self._read_notes(alert, early):
                    return False
            elif is_key(&name, b"startsat", 8):
                if not self._read_time(alert, False, early):
                    return False
            elif is_key(&name, b"endsat", 6):
                if not self._read_time(alert, True, early):
                    return False
            elif is_key(&name, b"generatorurl", 12):
                if not self._read_url(alert, late):
                    return False
            elif not skip_value(scan, 2, &kind):
                return False
            skip_space(scan)
            if scan.at < scan.end and scan.at[0] == c",":
                scan.at += 1
                skip_space(scan)
            elif scan.at < scan.end and scan.at[0] == c"}":
                scan.at += 1
                return True
            else:
                return fail(scan, AFTER_PAIR)

    cdef bint _read_notes(self, ParsedAlert* alert, Trouble* trouble) except -1:
        cdef Py_ssize_t offset = self.scan.at - alert.raw
        cdef bint is_first = alert.notes_end == 0
        if not self._read_map(&alert.notes, b".annotations", trouble):
            return False
        alert.notes_at = offset if is_first and alert.notes.is_there and offset <= UINT16_MAX else 0
        alert.notes_end = <uint32_t>(self.scan.at - alert.raw)
        return True

    cdef bint _read_map(self, Texts* texts, const char* field, Trouble* trouble) except -1:
        """Read an object of strings. If a property is repeated, an object is merged into it and null empties it."""
        cdef Scan* scan = &self.scan
        cdef Kind kind
        cdef PairText* pair
        if scan.at >= scan.end or scan.at[0] != c"{":
            if not skip_value(scan, 2, &kind):
                return False
            if kind == NULL_VALUE:
                texts.size = 0
                texts.is_there = False
            elif trouble.problem == NO_PROBLEM:
                trouble.problem, trouble.kind, trouble.field = WRONG_MAP, kind, field
            return True
        texts.is_there = True
        scan.at += 1
        skip_space(scan)
        if scan.at < scan.end and scan.at[0] == c"}":
            scan.at += 1
            return True
        while True:
            pair = self._new_pair(texts)
            if scan.at >= scan.end or scan.at[0] != c'"':
                return fail(scan, AT_KEY)
            if not read_text(scan, &self.arena, &pair.name):
                return False
            skip_space(scan)
            if scan.at >= scan.end or scan.at[0] != c":":
                return fail(scan, AFTER_KEY)
            scan.at += 1
            skip_space(scan)
            if scan.at < scan.end and scan.at[0] == c'"':
                if not read_text(scan, &self.arena, &pair.value):
                    return False
            else:
                if not skip_value(scan, 3, &kind):
                    return False
                pair.value.at, pair.value.size = scan.at, 0
                if kind != NULL_VALUE and trouble.problem == NO_PROBLEM:
                    trouble.problem, trouble.kind, trouble.field = WRONG_VALUE, kind, field
            skip_space(scan)
            if scan.at < scan.end and scan.at[0] == c",":
                scan.at += 1
                skip_space(scan)
            elif scan.at < scan.end and scan.at[0] == c"}":
                scan.at += 1
                return True
            else:
                return fail(scan, AFTER_PAIR)

    cdef PairText* _new_pair(self, Texts* texts) except NULL:
        cdef PairText* grown
        cdef uint32_t room
        if texts.size >= ITEMS_MAX:
            raise BodyError(f"an alert holds more than {ITEMS_MAX} labels or annotations")
        if texts.size == texts.room:
            room = texts.room + max(texts.room // 2, 4)
            grown = <PairText*>arena_grow(
                &self.arena, texts.at, texts.room * sizeof(PairText), room * sizeof(PairText)
            )
            if grown == NULL:
                raise MemoryError
            texts.at = grown
            texts.room = room
        texts.size += 1
        texts.at[texts.size - 1].arrival = texts.size
        return &texts.at[texts.size - 1]

    cdef bint _read_time(self, ParsedAlert* alert, bint is_end, Trouble* trouble) except -1:
        cdef Scan* scan = &self.scan
        cdef Kind kind
        cdef Text text
        cdef Instant* time = &alert.ends if is_end else &alert.starts
        if scan.at >= scan.end or scan.at[0] != c'"':
            if not skip_value(scan, 2, &kind):
                return False
            # A null end may be followed by a second end, so such an alert is not remembered by its bytes.
            if is_end:
                alert.can_be_known = False
            if kind != NULL_VALUE and trouble.problem != BAD_TIME:
                trouble.problem, trouble.kind = BAD_TIME, kind
                trouble.field = b".endsAt" if is_end else b".startsAt"
            return True
        if not read_text(scan, &self.arena, &text):
            return False
        if is_end:
            if alert.has_end or not text.plain or text.size > END_TEXT_MAX:
                alert.can_be_known = False
            alert.has_end = True
            alert.end_at = <uint32_t>(text.at - alert.raw) if text.plain else 0
            alert.end_size = <uint8_t>text.size if text.size <= END_TEXT_MAX else 0
        if not read_instant(text.at, text.size, time) and trouble.problem != BAD_TIME:
            trouble.problem, trouble.kind = BAD_TIME, STRING
            trouble.field = b".endsAt" if is_end else b".startsAt"
            trouble.text = text
        return True

    cdef bint _read_url(self, ParsedAlert* alert, Trouble* trouble) except -1:
        cdef Scan* scan = &self.scan
        cdef Kind kind
        if scan.at < scan.end and scan.at[0] == c'"':
            return read_text(scan, &self.arena, &alert.url)
        if not skip_value(scan, 2, &kind):
            return False
        if kind == NULL_VALUE:
            alert.url.size = 0
        elif trouble.problem != BAD_URL:
            trouble.problem, trouble.kind, trouble.field = BAD_URL, kind, b"Alert.generatorURL"
        return True

    cdef int _refuse(self) except -1:
        if self.scan.fault == NO_MEMORY:
            raise MemoryError
        raise (BodyUnfinished if self.scan.fault == ENDED else BodyError)(fault_text(&self.scan))

    cdef str _trouble_text(self):
        cdef Trouble* trouble = &self.trouble
        if trouble.problem == BAD_TIME and trouble.kind == STRING:
            text = trouble.text.at[: min(trouble.text.size, <size_t>64)].decode("utf-8", "replace")
            return f"alert {trouble.alert}: {trouble.field[1:].decode('ascii')}: {text!r} is not an RFC 3339 time"
        kind = _KINDS[trouble.kind]
        if trouble.kind == NULL_VALUE:  # Alertmanager closes the connection here
            return f"json: cannot unmarshal null into Go value of type models.PostableAlert (alert {trouble.alert})"
        if trouble.field == NULL:
            return f"json: cannot unmarshal {kind} into Go value of type {_GO_STRUCT}"
        go_type = "models.LabelSet" if trouble.problem == WRONG_MAP else "string"
        return f"json: cannot unmarshal {kind} into Go struct field {trouble.field.decode('ascii')} of type {go_type}"

    # Checking

    cdef int _check(self, uint32_t alerts_before) except -1:
        """Raise for the first value of a wrong type, or else for the first alert with an invalid URL or no labels."""
        cdef uint32_t i
        cdef ParsedAlert* alert
        cdef Text valid_url = Text(NULL, 0, False)  # the last valid URL; the next one is usually the same
        if self.has_trouble:
            self.trouble.alert += alerts_before
            raise BodyError(self._trouble_text())
        for i in range(self.alerts_size):
            alert = &self.alerts[i]
            if alert.form != NOTHING:
                continue
            if alert.url.size and (
                valid_url.size != alert.url.size or memcmp(valid_url.at, alert.url.at, valid_url.size) != 0
            ):
                if not is_plain_url(alert.url.at, alert.url.size):
                    url = alert.url.at[: alert.url.size].decode("utf-8")
                    if not self.is_uri(url):
                        raise BodyInvalid(alerts_before + i, url)
                valid_url = alert.url
            if not alert.labels.is_there:
                raise BodyInvalid(alerts_before + i, None)
        return 0

    # Storing

    cdef PostedAlerts _store(self, Instant* now, Instant* timeout):
        cdef PostedAlerts posted = PostedAlerts()
        cdef uint32_t first = 0, i, last, recent = len(self.table.recent)
        # A row that is created for one alert must be found for the next, so fingerprints are computed in batches.
        while first < self.alerts_size:
            last = min(self.alerts_size, first + 64)
            self._intern(first, last)
            for i in range(first, last):
                self._store_alert(&self.alerts[i], posted, now, timeout)
            first = last
        if self.untimely is not None:
            self.on_untimely(self.untimely, self.untimely_report.starts.s, self.untimely_report.ends.s)
        posted.has_recent = len(self.table.recent) > recent
        posted.needs_follow_up = posted.has_recent or (
            posted.dropped or len(self.table.news) or len(self.table.posted) or self.table.router.has_waiting()
        )
        return posted

    cdef int _intern(self, uint32_t first, uint32_t last) except -1:
        """Intern the labels of the new alerts in a batch, and compute their fingerprints."""
        cdef ParsedAlert* waiting[LANES]
        cdef int count = 0
        cdef uint32_t i, j, size
        cdef ParsedAlert* alert
        for i in range(first, last):
            alert = &self.alerts[i]
            if alert.notes.size:
                sort_once(&alert.notes)
            if alert.form != NOTHING:
                self._expect_notes(&self.table.forms[alert.form])
                continue
            sort_once(&alert.labels)
            alert.pairs = <uint32_t*>malloc(max(alert.labels.size, 1) * sizeof(uint32_t))
            if alert.pairs == NULL:
                raise MemoryError
            number_pairs(self.table.pool, alert.labels.at, alert.labels.size, self.label_guesses, False)
            size = 0
            for j in range(alert.labels.size):
                if alert.labels.at[j].id != NOTHING:
                    alert.pairs[size] = alert.labels.at[j].id
                    size += 1
            alert.pairs_size = size
            alert.tag = self.table.tag_of_pairs(alert.pairs, size)
            slots_expect(section_of(&self.table.by_labels, alert.tag), alert.tag)
            waiting[count] = alert
            count += 1
            if count == LANES:
                compute_fingerprints(&self.arena, waiting, count)
                count = 0
        compute_fingerprints(&self.arena, waiting, count)
        return 0

    cdef inline void _expect_notes(self, Form* form) noexcept:
        """Prefetch the annotations that those of an alert will be compared with."""
        cdef uint32_t j
        if form.notes_at:
            for j in range(min(form.notes_size, <uint32_t>GUESSES)):
                amf_prefetch(self.table.pool.pairs[notes_of(form)[j]])

    cdef int _store_alert(self, ParsedAlert* alert, PostedAlerts posted, Instant* now, Instant* timeout) except -1:
        cdef Report reported
        cdef Complaint complaint
        cdef uint32_t row, form = alert.form, changed = NOTHING
        reported.starts, reported.ends = alert.starts, alert.ends
        reported.is_timeout = is_unset(&reported.ends)
        if is_unset(&reported.starts):
            reported.starts = now[0] if reported.is_timeout else reported.ends
        if reported.is_timeout:
            reported.ends = timeout[0]
        if is_before(now, &reported.ends):
            posted.firing += 1
        else:
            posted.resolved += 1
        complaint = complaint_about(alert, &reported, self.is_classic)
        if complaint != FINE:
            if posted.complaints is None:
                posted.complaints = []
            posted.complaints.append(complaint_text(alert, complaint, self.is_classic))
            self._drop_pairs(alert)
            return 0
        if form == NOTHING and alert.can_be_known:
            form = self.table.find_form(alert.hash)  # an earlier alert of this body may have added it
            if form == NOTHING and alert.notes_at:
                form = self.table.find_form(alert.hash_without_notes)
        if form != NOTHING:
            self._drop_pairs(alert)
            row = self.table.forms[form].row
            if self.table.forms[form].notes_at:
                changed = self._changed_form(alert, form)
        else:
            row = self.table.find_row(alert.tag, alert.fingerprint, alert.pairs, alert.pairs_size)
            if row == NOTHING:
                row = self.table.new_row(alert.tag, alert.fingerprint, alert.pairs, alert.pairs_size)
                alert.pairs = NULL
            else:
                self._drop_pairs(alert)
            form = self._new_form(alert, row)
        if self.previous_form < self.table.forms_size:
            self.table.forms[self.previous_form].following = form
        self.previous_form = form
        cdef bint is_untimely = self._is_untimely(row, &reported, now)
        if self.table.report(row, form if changed == NOTHING else changed, &reported, now):
            posted.dropped += 1
            return 0
        posted.stored += 1
        if changed != NOTHING and self.table.rows[row].current_form == changed:
            self._take_notes(form, changed)
        if is_untimely and self.on_untimely is not None:
            self._keep_untimely(row, &reported)
        return 0

    cdef inline bint _is_untimely(self, uint32_t row, Report* reported, Instant* now) noexcept:
        cdef int64_t stored_end_s
        if reported.is_timeout:
            return False
        if reported.starts.s > now.s:
            return True
        if not self.table.states[row] & STORED:
            return reported.ends.s < now.s
        stored_end_s = self.table.rows[row].ends.s
        return min(stored_end_s, reported.ends.s) < now.s and stored_end_s != reported.ends.s

    cdef int _keep_untimely(self, uint32_t row, Report* reported) except -1:
        if self.untimely is None or self.table.rows[row].fingerprint < self.table.rows[self.untimely.row].fingerprint:
            self.untimely = self.table.look_at(row)
            self.untimely_report = reported[0]
        return 0

    cdef uint32_t _new_form(self, ParsedAlert* alert, uint32_t row) except? 0xFFFFFFFF:
        cdef uint32_t number = self.table.new_form(row), current = self.table.rows[row].current_form
        cdef Form* form = &self.table.forms[number]
        cdef PairText url
        self.table.parsed_bytes += ROW_BYTES + alert.raw_size
        self._intern_notes(alert, form)
        url.name.at, url.name.size = b"generatorURL", 12
        url.value = alert.url
        number_pairs(self.table.pool, &url, 1, &self.url_guess, False)
        form.url = url.id
        form.starts = alert.starts
        if not alert.can_be_known:
            return number
        form.hash, form.size = alert.hash, alert.raw_size
        form.end_at, form.end_size = alert.end_at, alert.end_size
        if alert.notes_at and current != NOTHING and not has_same_notes(form, &self.table.forms[current]):
            form.hash, form.notes_at = alert.hash_without_notes, alert.notes_at
            form.size -= alert.notes_end - alert.notes_at
            if form.end_at > form.notes_at:
                form.end_at -= alert.notes_end - alert.notes_at
        self.table.remember_form(number)
        return number

    cdef int _intern_notes(self, ParsedAlert* alert, Form* form) except -1:
        cdef uint32_t* notes = room_for_pairs(&form.notes, alert.notes.size)
        cdef uint32_t j
        number_pairs(self.table.pool, alert.notes.at, alert.notes.size, self.note_guesses, True)
        for j in range(alert.notes.size):
            notes[j] = alert.notes.at[j].id
        form.notes_size = alert.notes.size
        return 0

    cdef uint32_t _changed_form(self, ParsedAlert* alert, uint32_t known) except? 0xFFFFFFFF:
        """Return a copy of a known form with an alert's annotations, or NOTHING if the form has these already.

        The known form keeps its annotations for now, because the table may refuse the report or the new texts.
        """
        cdef uint32_t number = self.table.new_form(self.table.forms[known].row), j, pair
        cdef (Form*) form = &self.table.forms[number], original = &self.table.forms[known]
        for j in range(min(original.notes_size, <uint32_t>GUESSES)):
            pair = notes_of(original)[j]
            self.note_guesses[j] = Guess(self.table.pool.pairs[pair].name, pair)
        self._intern_notes(alert, form)
        if has_same_notes(form, original):
            self.table._drop_form(number)
            return NOTHING
        self.table.parsed_bytes += ROW_BYTES + alert.raw_size
        form.starts, form.url = original.starts, original.url
        if form.url != NOTHING:
            self.table.pool.pairs[form.url].refs += 1
        return number

    cdef int _take_notes(self, uint32_t known, uint32_t changed) except -1:
        """Move the annotations of a row's current form into the known form of which it is a copy, and free the copy."""
        cdef (Form*) form = &self.table.forms[known], copy = &self.table.forms[changed]
        form.notes, copy.notes = copy.notes, form.notes
        form.notes_size, copy.notes_size = copy.notes_size, form.notes_size
        self.table.rows[form.row].current_form = known
        self.table._drop_form(changed)
        if self.table.forms_max == 0:  # Memory is short, and only the texts of the current form were admitted.
            self.table.crowded.append(self.table.look_at(form.row))
        return 0

    cdef void _drop_pairs(self, ParsedAlert* alert) noexcept:
        cdef uint32_t i
        if alert.pairs != NULL:
            for i in range(alert.pairs_size):
                self.table.pool.drop(alert.pairs[i])
            free(alert.pairs)
            alert.pairs = NULL


_KINDS = {
    OBJECT: "object", ARRAY: "array", STRING: "string", NUMBER: "number", BOOLEAN: "bool", NULL_VALUE: "null",
}

_GO_STRUCT = """\
struct { Annotations models.LabelSet "json:\\"annotations,omitempty\\""; \
EndsAt strfmt.DateTime "json:\\"endsAt,omitempty\\""; StartsAt strfmt.DateTime "json:\\"startsAt,omitempty\\"" }"""
