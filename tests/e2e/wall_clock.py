"""A wall clock for one node, which can be set wrong while the node runs."""

from pathlib import Path

from tests.support.preloaded import library_of

_SOURCE = Path(__file__).with_name("wall_clock.c")


class WallClock:
    """``prefix`` stands before the command of the node that shall go by it."""

    def __init__(self, folder: Path, name: str) -> None:
        self._file = folder / f"{name}.clock"
        self.set_wrong(0)
        self.prefix = ("env", f"LD_PRELOAD={library_of(_SOURCE, folder)}", f"WALL_CLOCK={self._file}")

    def set_wrong(self, seconds: int) -> None:
        """Have it so many seconds ahead from now on; 0 puts it right."""
        with self._file.open("r+b" if self._file.exists() else "wb") as file:
            file.write(seconds.to_bytes(8, "little", signed=True))
