"""What integrations keep from one notification of a group to the next, in the form in which log entries carry it.

An entry has a field for each name, with the name and an encoded value: a text, a whole number or a double. Integrations
here know texts only; the rest goes from entry to entry as it is.
"""

from collections.abc import Collection, Iterator, Mapping
from typing import Final

# A part is a text and bytes, which is also the form of a field here, and of a text value.
from amfast._ext.codec.pb import EntryFields, decode_part, encode_part

ALL_LISTED_AT: Final = "only_changes.all_listed_ns"
"""After a message that listed only changes, this text has the time of the last one that listed all alerts."""
LISTED: Final = "only_changes.listed"
"""The hashes of the alerts that such a message has listed, unless they are many. Peers need them for their history."""
LEFT_OUT: Final = "amfast.left_out"
"""The hashes of the resolved alerts that an entry has and its message lacks, unless they are many."""
ENDED: Final = "amfast.ended"
"""The hashes of the firing alerts of an entry that had ended before its message. It is empty if they are many."""
UNANNOUNCED: Final = "amfast.unheard"
"""The hashes of the resolved alerts of an entry that were not announced before. It is empty if they are many."""
NO_RESOLUTIONS: Final = "amfast.no_resolutions"
"""An entry with resolved alerts has this if it was written without ``send_resolved``, which may be on by now."""
_LISTED_MAX: Final = 64
ACKNOWLEDGED_AT: Final = "amfast.acknowledged_ns"
"""When a message took some of its alerts for acknowledged. Its entry is written only after the answer."""
KEY_SUFFIX: Final = "fallback.key_suffix"
"""What the messages of an open incident have behind the key of their group. A reload must not change that."""
WAS_CUT: Final = "amfast.cut"
"""An entry has this text if its message has only counted some of the alerts."""
WARNING: Final = "amfast.warning"
"""What did not work of a message that was delivered, such as a recipient whom the mail server rejected."""
NOTES: Final = (
    ALL_LISTED_AT,
    LISTED,
    LEFT_OUT,
    ENDED,
    UNANNOUNCED,
    NO_RESOLUTIONS,
    ACKNOWLEDGED_AT,
    KEY_SUFFIX,
    WAS_CUT,
    WARNING,
)
"""The texts that the node adds to an entry. An integration does not get them back as its own."""
WARNING_CHARS_MAX: Final = 300
_DIGITS_MAX: Final = 20
_FIELD: Final = b"\x42"
"""The tag of each field of the entry."""
_TEXT: Final = b"\x0a"
"""The tag of a value that is a text."""
_MORE: Final = 0x80


def texts_in(data: bytes) -> dict[str, str]:
    """The texts of an entry by name."""
    return {name: decode_part(value)[0] for name, value in _values(data).items() if value[:1] == _TEXT}


def all_listed_ns(entry: EntryFields) -> int:
    """The time of the last message that listed all alerts, up to the message of an entry."""
    return _time_ns(entry, ALL_LISTED_AT)


def listed_text(hashes: Collection[int], name: str = LISTED) -> dict[str, str]:
    """The text that names some alerts, by default those of a message of changes."""
    if len(hashes) > _LISTED_MAX:
        return {}
    return {name: " ".join(map(str, sorted(hashes)))}


def listed_in(texts: Mapping[str, str], name: str = LISTED) -> frozenset[int] | None:
    """The alerts that :func:`listed_text` has named; None if an entry has no such text."""
    if name not in texts:
        return None
    try:
        return frozenset(map(int, texts[name].split(maxsplit=_LISTED_MAX)))
    except ValueError:
        return None


def surely_firing_in(entry: EntryFields) -> frozenset[int]:
    """The firing alerts of an entry, without those that its message may have announced after their end."""
    return _without_noted(entry.firing, entry, ENDED)


def announced_in(entry: EntryFields) -> frozenset[int]:
    """The alerts of an entry that its own message, or one before it, has had as firing."""
    return _without_noted(entry.resolved, entry, UNANNOUNCED).union(entry.firing)


def _without_noted(hashes: Collection[int], entry: EntryFields, name: str) -> frozenset[int]:
    noted = listed_in(texts_in(entry.receiver_data), name)
    if noted is None:
        return frozenset(hashes)
    return frozenset(hashes) - noted if noted else frozenset()


def acknowledged_ns(entry: EntryFields) -> int:
    """The time from which the end of an acknowledgement has to be notified to an entry's receiver."""
    return _time_ns(entry, ACKNOWLEDGED_AT)


def _time_ns(entry: EntryFields, name: str) -> int:
    return min([*numbers_in(texts_in(entry.receiver_data).get(name, ""))[:1], entry.timestamp_ns])


def numbers_in(text: str) -> list[int]:
    """The words of a text that are unsigned 64-bit numbers."""
    numbers = (int(word) for word in text.split() if word.isdecimal() and len(word) <= _DIGITS_MAX)
    return [number for number in numbers if number < 1 << 64]


def with_texts(data: bytes, texts: Mapping[str, str]) -> bytes:
    """The data of an entry with these texts instead of its own."""
    values = {name: value for name, value in _values(data).items() if value[:1] != _TEXT}
    for name, text in texts.items():
        # The codec leaves an empty text out, so its tag and length are written here.
        values[_clean(name)] = encode_part(_clean(text), b"") or _TEXT + b"\0"
    return b"".join(_delimited(encode_part(name, value)) for name, value in values.items())


def _values(data: bytes) -> dict[str, bytes]:
    """The encoded values by name. What cannot be read counts for nothing: the alerts must be notified anyway."""
    try:
        values = dict(map(decode_part, _fields(data)))
        for value in values.values():
            decode_part(value)
    except ValueError:
        return {}
    return values


def _fields(data: bytes) -> Iterator[bytes]:
    """The content of each field. Their lengths were checked when the entry was read."""
    offset = 0
    while offset < len(data):
        size = shift = 0
        is_open = True
        while is_open:
            offset += 1
            size |= (data[offset] & ~_MORE) << shift
            shift += 7
            is_open = data[offset] >= _MORE
        offset += 1 + size
        yield data[offset - size : offset]


def _delimited(field: bytes) -> bytes:
    head = bytearray(_FIELD)
    size = len(field)
    while size >= _MORE:
        head.append(size & ~_MORE & 0xFF | _MORE)
        size >>= 7
    head.append(size)
    return bytes(head) + field


def _clean(text: str) -> str:
    """Replace lone surrogates. A receiver's JSON may hold them, and no other node could read them."""
    return text.encode("utf-8", "replace").decode()
