"""Checksummed frames, the format of amfast's own files.

Such a file begins with a line that names it and its version. A frame is a mark, the length of its content (4 bytes,
little endian), the CRC-32 of length and content, and the content. The mark is not valid UTF-8, so no name or comment
can contain it. After damage, reading goes on at the next mark.
"""

import os
import struct
import zlib
from collections.abc import Iterator
from typing import BinaryIO, Final

CONTENT_BYTES_MAX: Final = 64 << 20
"""The longest content of a frame. Only content that cannot be divided may be longer.

Released versions take a longer frame for damage.
"""
MARK: Final = b"\xffamfast\xfe"

_LENGTH = struct.Struct("<I")
_HEAD_BYTES: Final = len(MARK) + 2 * _LENGTH.size
_READ_BYTES: Final = 1 << 20
"""Searches through damaged data read this much at a time."""
_READS_MAX: Final = 4
"""A damaged file is read at most this many times over. A crafted file could otherwise take far longer."""


def frame(content: bytes) -> bytes:
    """The content as a frame."""
    length = _LENGTH.pack(len(content))
    return b"".join((MARK, length, _LENGTH.pack(zlib.crc32(content, zlib.crc32(length))), content))


def frames_of(file: BinaryIO, header: bytes) -> FrameReader:
    """The frames after the header line of a file. Raises ValueError if the line names another version, and OSError."""
    first_line = file.read(len(header))
    if first_line != header:
        if first_line.startswith(header[: header.rindex(b" ") + 1]):
            raise ValueError("it is of another version")
        file.seek(0)  # The header line is damaged.
    return FrameReader(file)


class FrameReader:
    """Reads the contents of the good frames of a file, from its present position.

    Afterwards ``end`` is where the last good frame ends, and ``damages`` has the offsets of damaged frames. An
    unfinished frame at the end of the file, cut off or filled with zeros, is what a crash leaves, and no damage.
    Reading raises OSError.
    """

    def __init__(self, file: BinaryIO) -> None:
        self._file = file
        self.end = file.tell()
        self.size = file.seek(0, os.SEEK_END)
        self.damages: list[int] = []
        self.lost_bytes = 0
        """The number of damaged bytes."""
        self._bytes_left = _READS_MAX * (self.size + _READ_BYTES)

    def __iter__(self) -> Iterator[bytes]:
        offset: int | None = self.end
        while offset is not None and self._bytes_left > 0:
            content = self._content(offset)
            if content is None:
                offset = self._next_mark(offset + 1)
                continue
            if offset != self.end:
                self._note_damage(offset)
            self.end = offset = offset + _HEAD_BYTES + len(content)
            yield content
        if self.end < self.size and not self._is_unfinished():
            self._note_damage(self.size)

    def _note_damage(self, end: int) -> None:
        self.damages.append(self.end)
        self.lost_bytes += end - self.end

    def _read(self, offset: int, size: int) -> bytes:
        self._file.seek(offset)
        self._bytes_left -= size
        return self._file.read(size)

    def _content(self, offset: int) -> bytes | None:
        """The content of the frame at this offset; None if there is no good one."""
        head = self._read(offset, _HEAD_BYTES)
        if len(head) < _HEAD_BYTES or not head.startswith(MARK):
            return None
        length, checksum = struct.unpack_from("<II", head, len(MARK))
        if length > self.size - offset - _HEAD_BYTES:
            return None
        content = self._read(offset + _HEAD_BYTES, length)
        if zlib.crc32(content, zlib.crc32(_LENGTH.pack(length))) != checksum:
            return None
        return content

    def _next_mark(self, start: int) -> int | None:
        while start < self.size and self._bytes_left > 0:
            chunk = self._read(start, _READ_BYTES)
            if (index := chunk.find(MARK)) >= 0:
                return start + index
            start += max(len(chunk) - len(MARK) + 1, 1)
        return None

    def _is_unfinished(self) -> bool:
        """Whether the bytes after the last good frame are an unfinished one."""
        head = self._read(self.end, _HEAD_BYTES)
        if self._read(self.size - 1, 1) == b"\0":
            return True
        if not head.startswith(MARK[: len(head)]):
            return False
        if len(head) < _HEAD_BYTES:
            return True
        length, checksum = struct.unpack_from("<II", head, len(MARK))
        start = self.end + _HEAD_BYTES
        if length <= self.size - start:
            return False
        computed = zlib.crc32(_LENGTH.pack(self.size - start))
        for offset in range(start, self.size, _READ_BYTES):
            computed = zlib.crc32(self._read(offset, _READ_BYTES), computed)
        is_whole = computed == checksum  # The frame is whole, and only its length is damaged.
        return not is_whole
