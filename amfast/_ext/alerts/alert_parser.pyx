# cython: freethreading_compatible=True
"""Parses the body of ``POST /api/v2/alerts`` and then stores it (docs/development/alertmanager/api.md, Posted alerts).

Nearly every posted alert was also posted a minute ago, with another end. So the parser looks up the bytes of each
alert, without the text of its end, by their hash, and if they are known it parses only the end. It also predicts the
next alert from the order of the last body, and then need not even search for the alert's end.
"""

cimport cython
from cpython.buffer cimport PyBUF_SIMPLE, PyBuffer_Release, PyObject_GetBuffer
from libc.stdint cimport INT64_MAX, int32_t, int64_t, uint8_t, uint16_t, uint32_t, uint64_t
from libc.stdlib cimport free, malloc, realloc
from libc.string cimport memcmp, memcpy, memset

from amfast._ext.containers.arena cimport Arena, arena_free, arena_grow, arena_take
from amfast._ext.codec.fnv cimport FNV_PRIME, FNV_START, fnv
from amfast._ext.codec.instant cimport ZERO_S, Instant, is_before, is_unset, later, near_instant, read_instant
from amfast._ext.alerts.pairs cimport GUESSES, Guess, PairText, Texts, number_pairs, sort_once
from amfast._ext.alerts.posted_texts cimport is_key, is_plain_url
from amfast._ext.alerts.pool cimport room_for_pairs
from amfast._ext.codec.scan cimport (
    ARRAY, BOOLEAN, NO_FAULT, NO_MEMORY, NULL_VALUE, NUMBER, OBJECT, STRING, AFTER_ELEMENT, AFTER_KEY, AFTER_PAIR,
    AT_KEY, ENDED, Kind, Scan, Text, fail, fault_text, read_text, skip_space, skip_value,
)
from amfast._ext.containers.sections cimport section_of
from amfast._ext.containers.slots cimport NOTHING, slots_expect
from amfast._ext.alerts.table cimport ROW_BYTES, STORED, Form, Report, StoredAlert, Table
from amfast._ext.codec.xxh64 cimport xxh64_with

cdef enum:
    ITEMS_MAX = 250000  # the limit for alerts in a body, and for pairs in an alert
    LANES = 4  # fingerprints that are computed in parallel, since each waits for its multiplications
    END_TEXT_MAX = 64
    # Effort is counted in bytes that are read and stored, each of which takes a few nanoseconds.
    EFFORT_AN_ALERT = 200  # added to the effort for the alert's bytes
    EFFORT_A_PAIR = 100  # added for each label or annotation of a new alert
    HASHED_FOR_ONE = 8  # so many predicted bytes count as one

cdef enum Problem:
    NO_PROBLEM
    WRONG_TYPE
    WRONG_MAP
    WRONG_VALUE
    BAD_TIME  # Alertmanager stops reading at this fault
    BAD_URL  # Alertmanager stops reading at this fault too

cdef enum Complaint:
    FINE
    ENDS_FIRST
    NO_LABELS
    BAD_LABEL
    BAD_ANNOTATION

cdef struct ParsedAlert:
    Instant starts
    Instant ends
    uint32_t form  # the form with the same bytes; if it is NOTHING, the following fields apply
    Texts labels
    Texts notes
    Text url
    const uint8_t* raw
    uint32_t raw_size
    uint32_t end_at
    uint16_t end_size
    bint has_end
    bint can_be_known
    uint64_t hash
    uint64_t fingerprint
    uint32_t* pairs  # of the labels, malloc'ed
    uint32_t pairs_size
    uint32_t tag  # where the row with these pairs is looked up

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
            if self._read_predicted(previous_form):
                self.effort_left -= EFFORT_AN_ALERT + (scan.at - alert_start) // HASHED_FOR_ONE
            else:
                self._read_alert()
                self.effort_left -= EFFORT_AN_ALERT + (scan.at - alert_start)
            alert = &self.alerts[self.alerts_size - 1]
            previous_form = alert.form
            if previous_form == NOTHING:
                self.effort_left -= EFFORT_A_PAIR * <int64_t>(alert.labels.size + alert.notes.size)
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

    cdef bint _read_predicted(self, uint32_t previous_form) except -1:
        """If the next bytes are the predicted alert, apart from its end, add it to ``alerts`` and return True."""
        cdef Scan* scan = &self.scan
        cdef Form* form
        cdef uint32_t number
        cdef ParsedAlert* alert
        cdef Instant ends
        # The form of the last alert may have been freed since, and its number reused.
        if previous_form >= self.table.forms_size:
            return False
        number = self.table.forms[previous_form].following
        if number >= self.table.forms_size:
            return False
        form = &self.table.forms[number]
        if not form.is_known or <Py_ssize_t>form.size > scan.end - scan.at:
            return False
        ends.s, ends.ns, ends.offset_s = ZERO_S, 0, 0
        if form.has_end and not self._read_end(scan.at + form.end_at, form.end_size, &ends):
            return False
        if self._hash(scan.at, form.size, form.end_at, form.end_size) != form.hash:
            return False
        alert = self._new_alert()
        alert.form = number
        alert.starts = form.starts
        alert.ends = ends
        scan.at += form.size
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

    cdef inline uint64_t _hash(self, const uint8_t* raw, uint32_t size, uint32_t end_at, uint32_t end_size) noexcept:
        """Hash all bytes of an alert except those of its end."""
        cdef uint64_t state = xxh64_with(raw, end_at, self.table.seed, self.table.factor)
        return xxh64_with(raw + end_at + end_size, size - end_at - end_size, state, self.table.factor)

    cdef int _read_alert(self) except -1:
        cdef Scan* scan = &self.scan
        cdef ParsedAlert* alert = self._new_alert()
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
        if alert.can_be_known:
            alert.hash = self._hash(alert.raw, alert.raw_size, alert.end_at, alert.end_size)
            alert.form = self.table.find_form(alert.hash)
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
                if not self._read_map(&alert.notes, b".annotations", early):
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
            alert.end_size = <uint16_t>text.size if text.size <= END_TEXT_MAX else 0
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
            if alert.form != NOTHING:
                continue
            sort_once(&alert.labels)
            sort_once(&alert.notes)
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
                self._fingerprints(waiting, count)
                count = 0
        self._fingerprints(waiting, count)
        return 0

    cdef int _fingerprints(self, ParsedAlert** alerts, int count) except -1:
        """Compute FNV-1a (64 bit) over name, 0xFF, value, 0xFF of each label, for several alerts in parallel."""
        cdef const uint8_t* texts[LANES]
        cdef size_t sizes[LANES]
        cdef uint64_t states[LANES]
        cdef size_t shared = 0, j
        cdef int i
        for i in range(count):
            self._join(alerts[i], &texts[i], &sizes[i])
            states[i] = FNV_START
            shared = sizes[i] if i == 0 else min(shared, sizes[i])
        if count == LANES:
            for j in range(shared):
                states[0] = (states[0] ^ texts[0][j]) * FNV_PRIME
                states[1] = (states[1] ^ texts[1][j]) * FNV_PRIME
                states[2] = (states[2] ^ texts[2][j]) * FNV_PRIME
                states[3] = (states[3] ^ texts[3][j]) * FNV_PRIME
        else:
            shared = 0
        for i in range(count):
            alerts[i].fingerprint = fnv(states[i], texts[i] + shared, sizes[i] - shared)
        return 0

    cdef int _join(self, ParsedAlert* alert, const uint8_t** text, size_t* size) except -1:
        cdef size_t room = 0
        cdef uint32_t j
        cdef uint8_t* out
        cdef PairText* pair
        for j in range(alert.labels.size):
            room += alert.labels.at[j].name.size + alert.labels.at[j].value.size + 2
        out = <uint8_t*>arena_take(&self.arena, room)
        if out == NULL:
            raise MemoryError
        text[0] = out
        for j in range(alert.labels.size):
            pair = &alert.labels.at[j]
            if pair.value.size == 0:
                continue
            memcpy(out, pair.name.at, pair.name.size)
            out += pair.name.size
            out[0] = 0xFF
            memcpy(out + 1, pair.value.at, pair.value.size)
            out += 1 + pair.value.size
            out[0] = 0xFF
            out += 1
        size[0] = out - text[0]
        return 0

    cdef int _store_alert(self, ParsedAlert* alert, PostedAlerts posted, Instant* now, Instant* timeout) except -1:
        cdef Report reported
        cdef Complaint complaint
        cdef uint32_t row, form = alert.form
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
        complaint = self._complaint(alert, &reported)
        if complaint != FINE:
            if posted.complaints is None:
                posted.complaints = []
            posted.complaints.append(self._complaint_text(alert, complaint))
            self._drop_pairs(alert)
            return 0
        if form == NOTHING and alert.can_be_known:
            form = self.table.find_form(alert.hash)  # an earlier alert of this body may have added it
        if form != NOTHING:
            self._drop_pairs(alert)
            row = self.table.forms[form].row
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
        if self.table.report(row, form, &reported, now):
            posted.dropped += 1
        else:
            posted.stored += 1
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
        cdef uint32_t number = self.table.new_form(row), j
        cdef Form* form = &self.table.forms[number]
        cdef uint32_t* notes = room_for_pairs(&form.notes, alert.notes.size)
        cdef PairText url
        self.table.parsed_bytes += ROW_BYTES + alert.raw_size
        if alert.notes.size:
            number_pairs(self.table.pool, alert.notes.at, alert.notes.size, self.note_guesses, True)
            for j in range(alert.notes.size):
                notes[j] = alert.notes.at[j].id
            form.notes_size = alert.notes.size
        url.name.at, url.name.size = b"generatorURL", 12
        url.value = alert.url
        number_pairs(self.table.pool, &url, 1, &self.url_guess, False)
        form.url = url.id
        form.starts = alert.starts
        if alert.can_be_known:
            form.hash = alert.hash
            form.size = alert.raw_size
            form.end_at = alert.end_at
            form.end_size = alert.end_size
            form.has_end = alert.has_end
            self.table.remember_form(number)
        return number

    cdef void _drop_pairs(self, ParsedAlert* alert) noexcept:
        cdef uint32_t i
        if alert.pairs != NULL:
            for i in range(alert.pairs_size):
                self.table.pool.drop(alert.pairs[i])
            free(alert.pairs)
            alert.pairs = NULL

    cdef Complaint _complaint(self, ParsedAlert* alert, Report* reported) noexcept:
        cdef uint32_t i
        if is_before(&reported.ends, &reported.starts):
            return ENDS_FIRST
        if alert.form != NOTHING:
            return FINE  # the rest was validated when these bytes were first posted
        if alert.pairs_size == 0:
            return NO_LABELS
        for i in range(alert.labels.size):
            if alert.labels.at[i].value.size and not self._is_name(&alert.labels.at[i].name):
                return BAD_LABEL
        for i in range(alert.notes.size):
            if not self._is_name(&alert.notes.at[i].name):
                return BAD_ANNOTATION
        return FINE

    cdef inline bint _is_name(self, Text* name) noexcept:
        cdef size_t i
        if name.size == 0:
            return False
        if self.is_classic:
            if 48 <= name.at[0] <= 57:
                return False
            for i in range(name.size):
                if not (
                    97 <= name.at[i] <= 122 or 65 <= name.at[i] <= 90 or 48 <= name.at[i] <= 57 or name.at[i] == c"_"
                ):
                    return False
        return True

    cdef object _complaint_text(self, ParsedAlert* alert, Complaint complaint):
        cdef Texts* texts = &alert.labels if complaint == BAD_LABEL else &alert.notes
        cdef uint32_t i = 0
        if complaint == ENDS_FIRST:
            return "start time must be before end time", None
        if complaint == NO_LABELS:
            return "at least one label pair required", None
        for i in range(texts.size):
            if (complaint == BAD_ANNOTATION or texts.at[i].value.size) and not self._is_name(&texts.at[i].name):
                break
        name = texts.at[i].name.at[: texts.at[i].name.size].decode("utf-8")
        if complaint == BAD_LABEL:
            return "invalid label set: invalid name ", name
        return "invalid annotations: invalid name ", name


_KINDS = {
    OBJECT: "object", ARRAY: "array", STRING: "string", NUMBER: "number", BOOLEAN: "bool", NULL_VALUE: "null",
}

_GO_STRUCT = """\
struct { Annotations models.LabelSet "json:\\"annotations,omitempty\\""; \
EndsAt strfmt.DateTime "json:\\"endsAt,omitempty\\""; StartsAt strfmt.DateTime "json:\\"startsAt,omitempty\\"" }"""
