"""Frames with checksums: what is read of a file after damage, and what a crash may leave."""

import io
import struct

import pytest

from amfast.storage.frames import MARK, FrameReader, frame, frames_of

HEADER = b"a file 2\n"
CONTENTS = [b"first", b"", b"x" * 300, b"last"]


@pytest.fixture(autouse=True)
def _small_portions(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("amfast.storage.frames._READ_BYTES", 20)


def read(data: bytes) -> tuple[list[bytes], FrameReader]:
    reader = frames_of(io.BytesIO(data), HEADER)
    return list(reader), reader


@pytest.mark.parametrize("place", range(len(CONTENTS)))
def test_what_stands_before_a_frame_costs_nothing_but_itself(place: int) -> None:
    before, after = (b"".join(map(frame, some)) for some in (CONTENTS[:place], CONTENTS[place:]))
    for size in range(1, 50):
        for junk in (b"?" * size, MARK[:1] * size, bytes(size)):
            found, reader = read(HEADER + before + junk + after)
            assert found == CONTENTS
            assert (reader.damages, reader.lost_bytes) == ([len(HEADER + before)], size)


def test_a_frame_that_was_never_finished_is_no_damage() -> None:
    whole = HEADER + frame(b"first")
    for size in range(len(frame(CONTENTS[2]))):
        for end in (b"", bytes(1), bytes(100)):
            found, reader = read(whole + frame(CONTENTS[2])[:size] + end)
            assert (found, reader.end, reader.damages, reader.lost_bytes) == ([b"first"], len(whole), [], 0)


@pytest.mark.parametrize(
    "last",
    [
        b"what no frame begins with",
        frame(b"x" * 300)[:-1] + b"y",
        MARK + struct.pack("<I", 999) + frame(b"x" * 300)[len(MARK) + 4 :],
        frame(b"x" * 300).replace(struct.pack("<I", 300), struct.pack("<I", 1)),
    ],
    ids=["no frame", "another end", "another length", "a short length"],
)
def test_a_last_frame_that_once_was_good_is_damage(last: bytes) -> None:
    whole = HEADER + frame(b"first")
    found, reader = read(whole + last)
    assert (found, reader.damages, reader.lost_bytes) == ([b"first"], [len(whole)], len(last))


def test_a_file_that_is_made_to_be_read_again_and_again_is_not() -> None:
    class Counted(io.BytesIO):
        taken = 0

        def read(self, size: int | None = -1, /) -> bytes:
            found = super().read(size)
            self.taken += len(found)
            return found

    count = 2000
    heads = [MARK + struct.pack("<II", 16 * (count - number - 1), 0) for number in range(count)]
    file = Counted(HEADER + b"".join(heads))
    assert list(frames_of(file, HEADER)) == []
    assert file.taken < 6 * 16 * count
