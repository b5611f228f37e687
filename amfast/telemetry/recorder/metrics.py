"""The counters of the recorder. A series exists from the first time that it is counted."""

from collections import Counter
from collections.abc import Iterator

from amfast.model.metric import Family


class RecorderCounts:
    """One set of counters. It stays when the configuration is reloaded."""

    def __init__(self) -> None:
        self.recorded: Counter[tuple[str, str, str]] = Counter()
        """This counts events by kind, output and result."""
        self.bytes_written: Counter[tuple[str, str]] = Counter()
        """This counts bytes by kind of event and output."""
        self.dropped: Counter[str] = Counter()
        """Events that were dropped because the queue was full, by kind."""
        self.serialize_errors: Counter[str] = Counter()
        """Events that could not be serialized, by kind."""
        self.output_drops: Counter[str] = Counter()
        """Events that were dropped because the queue of an output was full, by output."""
        self.kafka_errors: Counter[tuple[str, str]] = Counter()
        """This counts errors by output and kind of error."""

    def wrote(self, kind: str, output: str, size: int) -> None:
        """Count an event that an output has written."""
        self.recorded[kind, output, "success"] += 1
        self.bytes_written[kind, output] += size

    def failed(self, kind: str, output: str) -> None:
        """Count an event that an output could not write."""
        self.recorded[kind, output, "error"] += 1

    def metrics(self) -> Iterator[Family]:
        one_label = (
            ("events_dropped_total", "Events dropped, the queue was full.", self.dropped, "event_type"),
            (
                "event_serialize_errors_total",
                "Events that could not be serialized.",
                self.serialize_errors,
                "event_type",
            ),
            (
                "event_output_drops_total",
                "Events that an output dropped, its own queue was full.",
                self.output_drops,
                "output",
            ),
        )
        for name, text, counter, label in one_label:
            samples = [((value,), float(count)) for value, count in counter.items()]
            yield Family(f"alertmanager_{name}", "counter", text, samples, (label,))
        more_labels = (
            (
                "events_recorded_total",
                "Events handed to outputs.",
                self.recorded,
                ("event_type", "output", "result"),
            ),
            (
                "event_recorder_bytes_written_total",
                "Bytes handed to outputs.",
                self.bytes_written,
                ("event_type", "output"),
            ),
            (
                "event_kafka_produce_errors_total",
                "Events that Kafka did not take.",
                self.kafka_errors,
                ("output", "error_type"),
            ),
        )
        for name, text, counts, labels in more_labels:
            series = [(values, float(count)) for values, count in counts.items()]
            yield Family(f"alertmanager_{name}", "counter", text, series, labels)
