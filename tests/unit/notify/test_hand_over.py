"""What a node owes when it stops is taken over by the groups that owe it."""

from tests.support.nodes import Nodes

CONFIG = """
route:
  receiver: page
  routes:
  - {continue: true, group_by: [alertname]}
  - {matchers: [host=a], mute_time_intervals: [later]}
receivers: [{name: page, webhook_configs: [{url: 'http://page/'}]}]
time_intervals: [{name: later, time_intervals: [{times: [{start_time: '08:05', end_time: '08:30'}]}]}]
"""
A = {"alertname": "Down", "host": "a"}


def test_a_resolution_that_one_group_owes_is_not_sent_again_by_another_group_of_the_receiver():
    with Nodes(CONFIG) as nodes:
        nodes.post(A)
        nodes.until(400)
        nodes.post(A, ends_in_s=0, began_s=370)
        nodes.until(700)
        nodes.restart(0)
        nodes.until(2400)
    assert [notification.time_us // 10**6 for notification in nodes.notified if notification.resolved] == [
        660,
        1860,
    ]
