"""The digests of destinations that entries of the notification log store, also those of the last release."""

import json
from pathlib import Path

import pytest

from amfast.config.integration_digests import audience_digest
from amfast.config.load import loads
from amfast.daemon.log_audiences import audiences_of
from amfast.notify.log.identities import Identities
from amfast.notify.log.log_keys import log_key
from tests.support.edits import DB1, config, end, fire_for, heard
from tests.support.nodes import Nodes

HOSTS = "chat pager gateway"
ONCE = ["firing", "resolved"]
BY_LABEL = {"team": [{"url": 'http://{{ routeLabels "host" }}/'}]}
OF_RELEASE = Path(__file__).parents[2] / "vectors" / "nflogs" / "0.8.0"
"""Release 0.8.0 has written this for DB1 and three webhooks: an inline one, a templated one, and one in a file."""


@pytest.mark.parametrize(
    ("before", "after"), [("quiet loud", "quiet loud"), ("quiet loud", "loud"), ("quiet", "loud")]
)
def test_an_entry_does_not_count_for_a_louder_receiver_in_the_same_channel(before, after):
    def slack(names: str, to: str) -> Identities:
        text = json.loads(config({}, to=to))
        for name in names.split():
            text["receivers"].append(
                {"name": name, "slack_configs": [{"api_url": "http://chat/", "text": name}]}
            )
        return audiences_of(loads(json.dumps(text), ""))

    key = log_key('{}/{team="db"}:{}', "quiet", "slack", 0)
    assert slack(after, "loud").key_for(key, slack(before, "quiet").identity_digest_of(key))[1] != "loud"


@pytest.mark.parametrize("is_per_node", [False, True])
def test_the_log_of_the_last_release_repeats_only_what_went_to_a_file(tmp_path, is_per_node):
    (tmp_path / "url").write_text("http://pager/")
    hooks = [
        "chat",
        {"url": "http://gateway/{{ .GroupLabels.alertname }}"},
        {"url_file": str(tmp_path / "url")},
    ]
    with Nodes(config({"team": hooks}), receivers=HOSTS, has_per_node_destinations=is_per_node) as nodes:

        async def merge() -> int:
            return nodes.nodes[0].app.nflog.merge(OF_RELEASE.read_bytes())

        assert nodes._within(0, merge()) == 3
        fire_for(nodes, 3, DB1)
        end(nodes, DB1)
        assert heard(nodes, "chat") == heard(nodes, "gateway") == ["resolved"]
        assert heard(nodes, "pager") == ONCE[is_per_node:]


def test_what_0_8_0_logged_for_a_route_label_is_not_taken_for_a_message_without_that_label():
    """It went by the text of the template. Its resolution would be sent to an address that lacks the label."""
    used = loads(config(BY_LABEL, labels={"host": "pager"}), "")
    as_written = audience_digest(used.receivers[1].integrations[0], "team")
    assert as_written not in {each.digest.identity for each in audiences_of(used).listed.values()}


def test_a_receiver_with_another_mention_in_its_fields_is_not_the_old_one_renamed():
    def lineage(name: str, mention: str) -> bytes:
        slack = {"api_url": "http://chat/", "fields": [{"title": "For", "value": mention}]}
        text = json.dumps(
            {"route": {"receiver": name}, "receivers": [{"name": name, "slack_configs": [slack]}]}
        )
        (listed,) = audiences_of(loads(text, "")).listed.values()
        return listed.digest.lineage

    assert lineage("quiet", "nobody") == lineage("renamed", "nobody") != lineage("loud", "@oncall")
