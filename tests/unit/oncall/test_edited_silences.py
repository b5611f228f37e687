"""Rules and reminders follow a silence that is edited in place."""

from tests.support.nodes import Nodes
from tests.unit.oncall.silence_settings import CONFIG, DOWN, EXTRA, FAR, RULES, reminders


def edit(nodes, silence_id, **changes):
    _, silence = nodes.request("GET", f"/silence/{silence_id}")
    return nodes.request("POST", "/silences", silence | changes)[0]


def test_a_silence_cannot_be_extended_beyond_the_longest_duration():
    with Nodes(CONFIG, extra=RULES) as nodes:
        silence_id = nodes.silence("alertname=Down", for_s=600)
        assert edit(nodes, silence_id, endsAt="2027-01-16T00:00:00Z") == 200
        assert edit(nodes, silence_id, endsAt=FAR) == 400


def test_a_reminder_has_the_present_comment_of_its_silence():
    with Nodes(CONFIG, extra=EXTRA) as nodes:
        nodes.post(DOWN)
        silence_id = nodes.silence("alertname=Down", for_s=290)
        for comment in ("new disk", "new host"):
            assert edit(nodes, silence_id, comment=comment) == 200
            nodes.pass_s(60)
            assert comment in reminders(nodes)[0]["annotations"]["description"]
