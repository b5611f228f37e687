"""Counts alerts for the API: which labels they have, and which silences match them."""

from __future__ import annotations

from collections.abc import Generator

from amfast._ext.alerts.grouping import GroupRows
from amfast._ext.listing.label_counts import LabelCounts
from amfast._ext.listing.listing import Listing
from amfast._ext.listing.text_search import TextSearch
from amfast.model.json_text import encode_for_html
from amfast.web.ports import LabelsAsked


def count_labels(
    listing: Listing, asked: LabelsAsked, group: GroupRows | None = None
) -> Generator[None, None, bytes]:
    """Count in steps the label names and values that contain the requested text, and return JSON."""
    tally = LabelCounts(listing, group)
    while not tally.count_labels():
        yield
    part = asked.part.lower()
    found = [it for it in tally.names_found() if part in it[0].lower() and asked.name in ("", it[0])]
    found.sort(key=lambda it: (not it[0].lower().startswith(part), -it[1], it[0]))
    names = [{"name": name, "alerts": alerts, "values": values} for name, alerts, values in found]
    word = TextSearch(asked.part)
    while (pairs := tally.labels_with(word, asked.name, asked.limit)) is None:
        yield
    labels = [{"name": name, "value": value, "alerts": alerts} for name, value, alerts in pairs]
    return as_json({"names": names[: asked.limit], "labels": labels})


def count_by_silence(listing: Listing) -> Generator[None, None, dict[str, int]]:
    """Count the alerts that each silence matches, without the silences that match none."""
    tally = LabelCounts(listing)
    while (found := tally.count_by_silence()) is None:
        yield
    return found


def count_alerts(listing: Listing, group: GroupRows | None) -> Generator[None, None, int]:
    """Count the alerts, in steps."""
    tally = LabelCounts(listing, group)
    while (count := tally.count_alerts()) is None:
        yield
    return count


def label_sets(
    listing: Listing, group: GroupRows | None, most: int
) -> Generator[None, None, list[dict[str, str]]]:
    """Collect the labels of at most so many alerts, in steps."""
    tally = LabelCounts(listing, group)
    while (found := tally.label_sets(most)) is None:
        yield
    return found


def as_json(value: object) -> bytes:
    """The body of an answer with this value."""
    return encode_for_html(value).encode("utf-8", "replace") + b"\n"
