"""The metrics of our node beside those of Alertmanager 0.35.1 to which the same happened."""

import json
from pathlib import Path

import pytest

from tests.support.metrics import FACTS, FEATURES, Fact, metrics_of
from tests.support.reference import OurAlertmanager

KNOWN: dict[str, dict[str, Fact]] = json.loads(FACTS.read_text())


@pytest.mark.parametrize("title", FEATURES)
def test_each_family_has_the_type_the_labels_the_buckets_and_the_series_of_alertmanager(
    title: str, tmp_path: Path
) -> None:
    known = KNOWN["plain"] | KNOWN[title]
    ours = metrics_of(OurAlertmanager, tmp_path, FEATURES[title])
    assert [name for name in known if name not in ours] == []
    assert {name: (ours[name], fact) for name, fact in known.items() if ours[name] != fact} == {}
    more = {name for name in ours if name not in known and not name.startswith("amfast_")}
    assert more == {"alertmanager_tls_transport_write_errors_total"}  # there before the first error
