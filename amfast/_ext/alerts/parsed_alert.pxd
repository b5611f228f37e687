# One alert of a body between reading and storing: its hashes, its fingerprint, and why it may be invalid.

from libc.stdint cimport uint8_t, uint32_t, uint64_t
from libc.string cimport memcmp, memcpy

from amfast._ext.alerts.pairs cimport PairText, Texts
from amfast._ext.alerts.table cimport Form, Report, Table, notes_of
from amfast._ext.codec.fnv cimport FNV_PRIME, FNV_START, fnv
from amfast._ext.codec.instant cimport Instant, is_before
from amfast._ext.codec.scan cimport Text
from amfast._ext.codec.xxh64 cimport xxh64_with
from amfast._ext.containers.arena cimport Arena, arena_take
from amfast._ext.containers.slots cimport NOTHING

cdef enum:
    LANES = 4  # fingerprints that are computed in parallel, since each waits for its multiplications

cdef enum Complaint:
    FINE
    ENDS_FIRST
    NO_LABELS
    BAD_LABEL
    BAD_ANNOTATION

cdef struct ParsedAlert:
    Instant starts
    Instant ends
    uint32_t form  # the form with the same bytes; if it is NOTHING, all the following fields apply
    Texts notes  # empty if they are part of the form's bytes
    Texts labels
    Text url
    const uint8_t* raw
    uint32_t raw_size
    uint32_t end_at  # the offset of the end's text, or ``raw_size`` without one
    uint32_t notes_at  # the offset of the annotations' object, or 0 if a form cannot leave it out
    uint32_t notes_end
    uint8_t end_size
    bint has_end
    bint can_be_known
    uint64_t hash  # of the bytes without the end
    uint64_t hash_without_notes
    uint64_t fingerprint
    uint32_t* pairs  # of the labels, malloc'ed
    uint32_t pairs_size
    uint32_t tag  # where the row with these pairs is looked up


cdef inline uint64_t hash_around(
    Table table, uint64_t state, const uint8_t* raw, uint32_t size, uint32_t gap_at, uint32_t gap_size
) noexcept:
    state = xxh64_with(raw, gap_at, state, table.factor)
    return xxh64_with(raw + gap_at + gap_size, size - gap_at - gap_size, state, table.factor)


cdef inline uint64_t hash_of(Table table, ParsedAlert* alert) noexcept:
    """Hash all bytes of an alert except those of its end."""
    return hash_around(table, table.seed, alert.raw, alert.raw_size, alert.end_at, alert.end_size)


cdef inline uint64_t hash_without_notes(Table table, ParsedAlert* alert) noexcept:
    """Hash all bytes of an alert except those of its end and of its annotations."""
    cdef const uint8_t* behind = alert.raw + alert.notes_end
    cdef uint32_t behind_size = alert.raw_size - alert.notes_end
    cdef uint64_t state
    if alert.end_at < alert.notes_at:
        state = hash_around(table, table.seed, alert.raw, alert.notes_at, alert.end_at, alert.end_size)
        return xxh64_with(behind, behind_size, state, table.factor)
    state = xxh64_with(alert.raw, alert.notes_at, table.seed, table.factor)
    return hash_around(table, state, behind, behind_size, alert.end_at - alert.notes_end, alert.end_size)


cdef inline bint has_same_notes(Form* form, Form* other) noexcept:
    return form.notes_size == other.notes_size and (
        memcmp(notes_of(form), notes_of(other), form.notes_size * sizeof(uint32_t)) == 0
    )


cdef inline int join_labels(Arena* arena, ParsedAlert* alert, const uint8_t** text, size_t* size) except -1:
    cdef size_t room = 0
    cdef uint32_t j
    cdef uint8_t* out
    cdef PairText* pair
    for j in range(alert.labels.size):
        room += alert.labels.at[j].name.size + alert.labels.at[j].value.size + 2
    out = <uint8_t*>arena_take(arena, room)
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


cdef inline int compute_fingerprints(Arena* arena, ParsedAlert** alerts, int count) except -1:
    """Compute FNV-1a (64 bit) over name, 0xFF, value, 0xFF of each label, for several alerts in parallel."""
    cdef const uint8_t* texts[LANES]
    cdef size_t sizes[LANES]
    cdef uint64_t states[LANES]
    cdef size_t shared = 0, j
    cdef int i
    for i in range(count):
        join_labels(arena, alerts[i], &texts[i], &sizes[i])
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


cdef inline bint is_valid_name(Text* name, bint is_classic) noexcept:
    cdef size_t i
    if name.size == 0:
        return False
    if is_classic:
        if 48 <= name.at[0] <= 57:
            return False
        for i in range(name.size):
            if not (
                97 <= name.at[i] <= 122 or 65 <= name.at[i] <= 90 or 48 <= name.at[i] <= 57 or name.at[i] == c"_"
            ):
                return False
    return True


cdef inline Complaint complaint_about(ParsedAlert* alert, Report* reported, bint is_classic) noexcept:
    cdef uint32_t i
    if is_before(&reported.ends, &reported.starts):
        return ENDS_FIRST
    if alert.form == NOTHING:  # The labels of a form were validated when it was first posted.
        if alert.pairs_size == 0:
            return NO_LABELS
        for i in range(alert.labels.size):
            if alert.labels.at[i].value.size and not is_valid_name(&alert.labels.at[i].name, is_classic):
                return BAD_LABEL
    for i in range(alert.notes.size):
        if not is_valid_name(&alert.notes.at[i].name, is_classic):
            return BAD_ANNOTATION
    return FINE


cdef inline object complaint_text(ParsedAlert* alert, Complaint complaint, bint is_classic):
    cdef Texts* texts = &alert.labels if complaint == BAD_LABEL else &alert.notes
    cdef uint32_t i = 0
    if complaint == ENDS_FIRST:
        return "start time must be before end time", None
    if complaint == NO_LABELS:
        return "at least one label pair required", None
    for i in range(texts.size):
        if (complaint == BAD_ANNOTATION or texts.at[i].value.size) and not is_valid_name(&texts.at[i].name, is_classic):
            break
    name = texts.at[i].name.at[: texts.at[i].name.size].decode("utf-8")
    if complaint == BAD_LABEL:
        return "invalid label set: invalid name ", name
    return "invalid annotations: invalid name ", name
