"""Histograms for metrics."""

from collections.abc import Sequence
from typing import Self, final

@final
class Histogram:
    """Observations by bucket: one for each upper bound, and one above them. Raises ValueError for more than 16 bounds.

    Without bounds there are the client libraries' usual ones, in seconds. A ``native`` histogram counts besides in
    buckets that grow by 2 to the 1/8, as Prometheus' native histograms do.
    """

    def __new__(cls, bounds: Sequence[float] = ..., native: bool = True) -> Self: ...
    @property
    def bounds(self) -> tuple[float, ...]: ...
    @property
    def counts(self) -> list[int]:
        """The number of observations in each bucket, not cumulative. The last bucket is above all bounds."""

    @property
    def total(self) -> float: ...
    def observe(self, value: float) -> None: ...
    def sparse(self) -> tuple[int, int, dict[int, int]] | None:
        """What Prometheus calls the schema, how many were zero, and the buckets that hold any, by number, ascending.

        Bucket ``i`` ends with 2 to the ``i / 2 ** schema``. Where there would be more than 100, they are wider. None
        for a histogram that is not native.
        """
