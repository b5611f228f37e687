from collections.abc import Iterable

def format_times_ms(times: Iterable[tuple[int, int]]) -> list[str]:
    """RFC 3339 with exactly three digits of fraction, cut off, as the API prints times that follow one another."""

def read_time(text: str) -> tuple[int, int] | None:
    """Nanoseconds since the epoch, and seconds east of UTC, of a time as the API takes it; None if it is none."""
