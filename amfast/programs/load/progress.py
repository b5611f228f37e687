"""Shows the progress of a run in one line of the terminal."""

from typing import TextIO

from amfast.programs.load.tally import Second, Tally


class ProgressDisplay:
    """The progress of a run. It shows only steps if the output is no terminal."""

    def __init__(self, out: TextIO, *, quiet: bool = False) -> None:
        self.label = ""
        """The text before the line."""
        self._out = out
        self._quiet = quiet
        self._shown = not quiet and out.isatty()
        self._before_s = 0.0

    def __call__(self, second: Second, tally: Tally) -> None:
        if self._shown:
            self.show(self.text(second, tally))

    def show(self, text: str) -> None:
        """Replace the line."""
        if self._shown:
            self._out.write(f"\r\x1b[K{text}")
            self._out.flush()

    def step(self, text: str) -> None:
        """Write a line that stays, also into a log."""
        if not self._quiet:
            self.end()
            self._out.write(f"{self.label}: {text}\n")
            self._out.flush()

    def text(self, second: Second, tally: Tally) -> str:
        """Format the line of progress."""
        stretch_s = second.at_s - self._before_s
        self._before_s = second.at_s
        rate = second.alerts / stretch_s if stretch_s > 0 else 0.0
        latency = ""
        if second.p50_ms is not None and second.p99_ms is not None:
            latency = f"  POST p50 {second.p50_ms:.2f} ms, p99 {second.p99_ms:.2f} ms"
        prefix = f"{self.label}: " if self.label else ""
        return (
            f"{prefix}{second.at_s:.0f} s  {tally.alerts:,} alerts, {rate:,.0f}/s{latency}  "
            f"{second.requests:,} requests  {tally.problems:,} problems"
        )

    def begin(self, label: str) -> None:
        """Begin the line of another run."""
        self.label = label
        self._before_s = 0.0

    def end(self) -> None:
        """End the line, so that other output can follow."""
        if self._shown:
            self._out.write("\r\x1b[K")
            self._out.flush()
