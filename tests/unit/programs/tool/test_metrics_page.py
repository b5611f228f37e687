"""``docs/reference/metrics.md`` against the metrics of a node."""

from pathlib import Path

from tests.support.generated_pages.metrics_page import markdown

DOCS = Path(__file__).parents[4] / "docs" / "reference" / "metrics.md"


def test_the_page_names_all_metrics_of_a_node() -> None:
    assert DOCS.read_text() == markdown(), "run make docs"
