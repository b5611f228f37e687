"""Counts alerts for the API: which labels they have, and which silences match them."""

from collections.abc import Generator
from typing import Final

from amfast._ext.alerts.grouping import GroupRows
from amfast._ext.listing.alert_states import AlertStates
from amfast._ext.listing.label_counts import LabelCounts
from amfast._ext.listing.listing import Listing
from amfast._ext.listing.text_search import TextSearch
from amfast.model.json_text import encode_for_html
from amfast.web.ports import LabelsAsked

_WORST_VALUES: Final = 20


def count_labels(
    listing: Listing, request: LabelsAsked, group: GroupRows | None = None
) -> Generator[None, None, bytes]:
    """Count in steps the label names and values that contain the requested text, and return JSON."""
    tally = LabelCounts(listing, group)
    while not tally.count_labels():
        yield
    part = request.part.lower()
    name_counts = [
        counted
        for counted in tally.counts_by_name()
        if part in counted[0].lower() and request.name in ("", counted[0])
    ]
    name_counts.sort(key=lambda counted: (not counted[0].lower().startswith(part), -counted[1], counted[0]))
    names = [{"name": name, "alerts": alerts, "values": values} for name, alerts, values in name_counts]
    word = TextSearch(request.part)
    while (pairs := tally.labels_with(word, request.name, request.limit)) is None:
        yield
    labels = [{"name": name, "value": value, "alerts": alerts} for name, value, alerts in pairs]
    return as_json({"names": names[: request.limit], "labels": labels})


def worst_values(
    listing: Listing, states: AlertStates, counted: bytes, name: str
) -> Generator[None, None, list[dict[str, object]]]:
    """Find in steps the values of a label that have the worst of the alerts that a summary has counted."""
    tally = LabelCounts(listing)
    while not tally.weigh_values(name, states, counted):
        yield
    any_text = TextSearch("")
    while (labels := tally.labels_with(any_text, name, _WORST_VALUES)) is None:
        yield
    return [
        {"value": value, "alerts": alerts, "urgency": urgency}
        for (_, value, alerts), urgency in zip(labels, tally.urgencies(), strict=True)
    ]


def count_by_silence(listing: Listing) -> Generator[None, None, dict[str, int]]:
    """Count the alerts that each silence matches, without the silences that match none."""
    tally = LabelCounts(listing)
    while (counts := tally.count_by_silence()) is None:
        yield
    return counts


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
    while (collected := tally.label_sets(most)) is None:
        yield
    return collected


def as_json(value: object) -> bytes:
    """The body of an answer with this value."""
    return encode_for_html(value).encode("utf-8", "replace") + b"\n"
