from collections.abc import Iterable

def format_times_ms(times: Iterable[tuple[int, int]]) -> list[str]:
    """Format times as the API does: in RFC 3339, truncated to exactly three digits of fraction."""

def read_time(text: str) -> tuple[int, int] | None:
    """Parse a time as the API does. Return nanoseconds since the epoch and seconds east of UTC, or None if invalid."""
