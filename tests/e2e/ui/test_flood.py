"""The page names a flood on each of its views."""

from playwright.sync_api import expect

from tests.support.node_process import NodeProcess
from tests.support.runaway_rule import flood

from .conftest import Visitor


def test_the_header_names_the_flood_and_the_remedy_and_the_list_says_that_rows_are_missing(
    tmp_path, visitor: Visitor
) -> None:
    config = "route: {receiver: nobody, group_by: [path]}\nreceivers: [{name: nobody}]\n"
    with NodeProcess(tmp_path, "--memory.limit=100MiB", config=config) as node:
        flood(node)
        page = visitor.open(node.url)
        expect(page.locator(".remarks")).to_contain_text(
            "The node is short of memory, so rows may be missing for"
        )
        strip = page.locator("#trouble")
        expect(strip).to_contain_text('new alerts with alertname="Slow" are refused')
        expect(strip).to_contain_text("give the node more than the 100 MiB of --memory.limit")
