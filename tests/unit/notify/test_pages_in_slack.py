"""An edit of a Slack message notifies nobody, so a new alert for somebody on call is a new message."""

import pytest

from tests.support.one_receiver import FALLBACK, AcceptsAll, fire, one_receiver
from tests.support.services.hosts import REJECTED

SLACK = {"slack_configs": [{"app_token": "xoxb-1", "channel": "#ops", "update_message": True}]}


@pytest.mark.parametrize(
    ("team", "extra", "posts"), [(SLACK, {}, 1), (SLACK, {"min_age": "10s"}, 2), ("webhook", FALLBACK, 2)]
)
def test_a_further_alert_is_posted_anew_only_as_an_escalation_or_to_a_fallback(team, extra, posts):
    with one_receiver(team, extra=extra, backup=SLACK) as nodes:
        slack = nodes.serve("slack.com", AcceptsAll)
        nodes.hosts["service"].respond(REJECTED)
        fire(nodes, "a")
        nodes.until_elapsed(15)
        fire(nodes, "b")
        nodes.until_elapsed(45)
        methods = [call.path for call in slack.calls]
        assert (methods.count("/api/chat.postMessage"), "/api/chat.update" in methods) == (posts, True)
