"""What a node says of an alert: each situation has the sentence that a tired person needs."""

from amfast.notify.reading.forecast import NextNotification
from amfast.read_side.explain.explanation import ExplainedGroup, ExplainedIntegration, Explanation
from amfast.read_side.explain.sentences import sentences
from tests.support.nodes import Nodes
from tests.unit.read_side.explain.questions import HOST_A, explained, without_date

CONFIG = """
route: {{receiver: page, group_by: [alertname], group_wait: 30s, group_interval: 5m, repeat_interval: 4h{route}}}
receivers:
- {{name: page, webhook_configs: [{{url: http://page/, timeout: 10s}}]}}
- {{name: team, webhook_configs: [{{url: http://page/}}, {{url: http://log/, send_resolved: false}}]}}
- {{name: nobody}}
inhibit_rules:
- {{name: racks, source_matchers: [alertname=RackDown], target_matchers: [alertname=HostDown], equal: [rack]}}
- {{source_matchers: [alertname=Maintenance], target_matchers: [rack=8]}}
time_intervals:
- {{name: night, time_intervals: [{{times: [{{start_time: "08:00", end_time: "09:00"}}]}}]}}
- {{name: office, time_intervals: [{{times: [{{start_time: "10:00", end_time: "17:00"}}]}}]}}
"""
HOST_B = {"alertname": "HostDown", "instance": "b", "rack": "8"}
NOT_KNOWN = "It is not known whether anybody was notified that it fired: the history is switched off."
NO_PAST = "It is not known whether one has fired before: the history is switched off."
RACK = {"alertname": "RackDown", "rack": "7"}
KEY_OFF = "receivers: {page: {resolve_while_muted: false}}"
KEY_HINT = " With resolve_while_muted in amfast.yml, page would wait only until no alert of the group fires."


def started(route: str = "", nodes: int = 1, extra: str = "", **promises: float) -> Nodes:
    """Start nodes whose clock shows 08:00:30, with more keys in their root route."""
    return Nodes(CONFIG.format(route=route), nodes, "page log", extra, **promises)


# Past and coming notifications


def test_a_group_waits_for_other_alerts_before_its_first_notification():
    with started() as nodes:
        nodes.post(HOST_A)
        assert explained(nodes) == ["Nobody has been notified yet: the group waits until 08:01:00Z."]


def test_a_notification_is_repeated_by_the_first_flush_after_the_interval():
    with started() as nodes:
        nodes.post(HOST_A)
        nodes.pass_s(60)
        assert explained(nodes) == ["page/webhook[0] was notified at 08:01:00Z; this repeats at 12:06:00Z."]
        nodes.pass_s(5 * 3600)
        assert explained(nodes) == ["page/webhook[0] was notified at 12:06:00Z; this repeats at 16:11:00Z."]


def test_a_repeat_that_a_flush_may_just_miss_has_both_times():
    with started() as nodes:
        nodes.receivers["page"].mode = "late"  # but by nothing, so that it answers within milliseconds
        nodes.post(HOST_A)
        nodes.pass_s(60)
        assert explained(nodes) == [
            "page/webhook[0] was notified at 08:01:00Z; this repeats at 12:01:00Z or 12:06:00Z."
        ]


def test_an_alert_that_joins_a_group_waits_for_its_next_flush_which_notifies_the_others_again():
    with started() as nodes:
        nodes.post(HOST_A)
        nodes.pass_s(60)
        nodes.post(HOST_B)
        assert explained(nodes, "b") == [
            "Nobody has been notified yet: changes of the group are sent every 5m, next at 08:06:00Z."
        ]
        assert explained(nodes, "a") == [
            "page/webhook[0] was notified at 08:01:00Z, and is again at 08:06:00Z, "
            "with another alert of the group that is new to it."
        ]


def test_a_resolution_is_notified_with_the_next_flush():
    with started() as nodes:
        nodes.post(HOST_A)
        nodes.pass_s(60)
        nodes.post(HOST_A, ends_in_s=0)
        assert explained(nodes) == [
            "Resolved by its sender at 08:01:30Z; page/webhook[0] is notified at 08:06:00Z."
        ]
        nodes.pass_s(300)
        assert explained(nodes) == [
            "Resolved by its sender at 08:01:30Z; page/webhook[0] was notified at 08:06:00Z.",
            NOT_KNOWN,
        ]


def test_an_alert_that_resolves_before_its_first_notification_is_never_notified():
    with started() as nodes:
        nodes.post(HOST_A)
        nodes.pass_s(10)
        nodes.post(HOST_A, ends_in_s=0)
        assert explained(nodes) == [
            "Nobody was notified that it fired: it fired for only 10s, less than the group_wait of 30s.",
            "Resolved by its sender at 08:00:40Z.",
        ]


def test_a_resolution_that_the_log_no_longer_names_has_no_notification_to_come():
    with started() as nodes:
        nodes.post(HOST_A, HOST_B)
        nodes.pass_s(60)
        nodes.post(HOST_A, ends_in_s=0)
        nodes.pass_s(300)
        nodes.post({"alertname": "HostDown", "instance": "c"})
        nodes.pass_s(300)
        assert explained(nodes) == [
            "Resolved by its sender at 08:01:30Z; page/webhook[0] has no notification to come.",
            NOT_KNOWN,
        ]


def test_a_reload_changes_no_sentence():
    with started() as nodes:
        nodes.post(HOST_A)
        nodes.pass_s(60)
        nodes.post(HOST_B)
        before = nodes.explain('alertname="HostDown"')
        nodes.reload()
        assert nodes.explain('alertname="HostDown"') == before


def test_an_alert_that_comes_back_is_notified_again():
    with started() as nodes:
        nodes.post(HOST_A, HOST_B)
        nodes.pass_s(60)
        nodes.post(HOST_A, ends_in_s=0)
        nodes.pass_s(300)
        nodes.post(HOST_A)
        assert explained(nodes) == [
            "Nobody has been notified yet: changes of the group are sent every 5m, next at 08:11:00Z."
        ]


def test_each_integration_is_named_where_there_are_several():
    with started(", routes: [{receiver: team, continue: true}, {receiver: page}]") as nodes:
        nodes.post(HOST_A)
        assert explained(nodes) == [
            "team/webhook[0] has not been notified yet: the group waits until 08:01:00Z.",
            "team/webhook[1] has not been notified yet: the group waits until 08:01:00Z.",
            "page/webhook[0] has not been notified yet: the group waits until 08:01:00Z.",
        ]


def test_without_send_resolved_no_resolution_is_notified():
    with started(", routes: [{receiver: team}]") as nodes:
        nodes.post(HOST_A)
        nodes.pass_s(60)
        nodes.post(HOST_A, ends_in_s=0)
        assert explained(nodes) == [
            "Resolved by its sender at 08:01:30Z; team/webhook[0] is notified at 08:06:00Z.",
            "Resolved by its sender at 08:01:30Z; team/webhook[1] gets no notifications of ends.",
        ]


def test_a_receiver_without_integrations_notifies_nobody():
    with started(", routes: [{receiver: nobody}]") as nodes:
        nodes.post(HOST_A)
        assert explained(nodes) == ["It goes to nobody, which has no integrations and notifies nobody."]


# What mutes it


def test_a_silence_has_its_end_its_author_and_why():
    with started() as nodes:
        nodes.post(HOST_A)
        nodes.silence('instance="a"', for_s=3600)
        assert explained(nodes) == [
            "Silenced until 09:00:30Z by ops@example.org (node drain).",
            "page/webhook[0] is notified at 09:01:00Z, if the alert fires then.",
        ]


def test_an_alert_that_was_notified_before_it_was_silenced_is_repeated_after_the_silence():
    with started() as nodes:
        nodes.post(HOST_A)
        nodes.pass_s(60)
        nodes.silence('instance="a"', for_s=5 * 3600)
        assert explained(nodes) == [
            "Silenced until 13:01:30Z by ops@example.org (node drain).",
            "page/webhook[0] was notified at 08:01:00Z; this repeats at 13:06:00Z.",
        ]


def test_a_silence_that_is_still_to_begin_is_named():
    with started() as nodes:
        nodes.post(HOST_A)
        nodes.silence('instance="a"', from_s=600, for_s=3600)
        assert explained(nodes) == [
            "Nobody has been notified yet: the group waits until 08:01:00Z.",
            "Silenced from 08:10:30Z until 09:10:30Z by ops@example.org (node drain).",
        ]


def test_of_two_silences_both_are_named_and_the_later_end_counts():
    with started() as nodes:
        nodes.post(HOST_A)
        nodes.silence('instance="a"', for_s=600)
        nodes.silence('rack="7"', for_s=1200)
        assert explained(nodes) == [
            "Silenced until 08:10:30Z by ops@example.org (node drain).",
            "Silenced until 08:20:30Z by ops@example.org (node drain).",
            "page/webhook[0] is notified at 08:21:00Z, if the alert fires then.",
        ]


def test_the_resolution_of_a_notified_alert_is_pending_until_the_silence_is_over():
    with started(extra=KEY_OFF) as nodes:
        nodes.post(HOST_A)
        nodes.pass_s(60)
        nodes.silence('instance="a"', for_s=3600)
        nodes.post(HOST_A, ends_in_s=0)
        nodes.pass_s(600)
        assert explained(nodes) == [
            "Silenced until 09:01:30Z by ops@example.org (node drain).",
            "Resolved by its sender at 08:01:30Z; page/webhook[0] is notified at 09:06:00Z." + KEY_HINT,
        ]


def test_what_inhibits_an_alert_is_named_with_the_rule():
    with started() as nodes:
        nodes.post(HOST_A, RACK)
        assert explained(nodes) == ['Inhibited as long as RackDown{rack="7"} fires, by the rule racks.']


def test_a_rule_without_a_name_is_known_by_its_matchers():
    with started() as nodes:
        nodes.post(HOST_B, {"alertname": "Maintenance"})
        assert explained(nodes, "b") == [
            'Inhibited as long as Maintenance fires, as {alertname="Maintenance"} inhibits {rack="8"}.'
        ]


def test_an_alert_that_resolves_while_it_is_inhibited_is_notified_later():
    with started(extra=KEY_OFF) as nodes:
        nodes.post(HOST_A)
        nodes.pass_s(60)
        nodes.post(RACK)
        nodes.post(HOST_A, ends_in_s=0)
        assert explained(nodes) == [
            'Inhibited as long as RackDown{rack="7"} fires, by the rule racks.',
            "Resolved by its sender at 08:01:30Z; page/webhook[0] is notified when nothing mutes the alert any more."
            + KEY_HINT,
        ]


def test_a_time_interval_that_mutes_has_its_end():
    with started(", routes: [{matchers: [rack=7], mute_time_intervals: [night]}]") as nodes:
        nodes.post(HOST_A)
        assert explained(nodes) == [
            "Muted until 09:00:00Z by the time interval night.",
            "page/webhook[0] is notified at 09:01:00Z, if the alert fires then.",
        ]


def test_outside_an_active_time_interval_its_next_beginning_is_named():
    with started(", routes: [{matchers: [rack=7], active_time_intervals: [office]}]") as nodes:
        nodes.post(HOST_A)
        assert explained(nodes) == [
            "Muted until 10:00:00Z, outside office.",
            "page/webhook[0] is notified at 10:01:00Z, if the alert fires then.",
        ]


def test_a_repeat_that_falls_into_a_muted_time_comes_after_it():
    with started(
        ", routes: [{matchers: [rack=7], repeat_interval: 23h, mute_time_intervals: [night]}]"
    ) as nodes:
        nodes.post(HOST_A)
        nodes.pass_s(3 * 3600)
        assert explained(nodes) == [
            "page/webhook[0] was notified at 09:01:00Z; this repeats at 2027-01-16T09:01:00Z."
        ]


# Receivers that fail


def test_a_receiver_that_does_not_answer_is_named():
    with started() as nodes:
        nodes.receivers["page"].mode = "hangs"
        nodes.post(HOST_A)
        nodes.pass_s(35)
        assert explained(nodes) == [
            "It is not known whether page/webhook[0] has been notified: it has not answered since 08:01:00Z."
        ]


def test_a_receiver_that_hangs_again_and_again_has_the_start_of_its_outage():
    with started() as nodes:
        nodes.receivers["page"].mode = "hangs"
        nodes.post(HOST_A)
        nodes.pass_s(935)  # A retry is under way then.
        assert "page/webhook[0] has been failing since 08:01:00Z" in explained(nodes)[-1]


def test_a_receiver_that_fails_has_its_error_and_the_next_attempt():
    with started() as nodes:
        nodes.receivers["page"].mode = "fails"
        nodes.post(HOST_A)
        nodes.pass_s(60)
        (sentence,) = explained(nodes)
        assert sentence.startswith(
            "page/webhook[0] has not been notified yet: "
            "it fails (unexpected status code 503), the next attempt is due by 08:01:3"
        )


def test_an_alert_that_resolves_before_a_failing_receiver_got_it_is_explained():
    with started() as nodes:
        nodes.receivers["page"].mode = "fails"
        nodes.post(HOST_A)
        nodes.pass_s(60)
        nodes.post(HOST_A, ends_in_s=0)
        (sentence,) = explained(nodes)
        assert sentence.startswith(
            "Resolved by its sender at 08:01:30Z; page/webhook[0] fails (unexpected status code 503)"
        )
        assert sentence.endswith("so it does not know yet that the alert fired.")


def test_an_alert_that_comes_while_a_receiver_fails_waits_for_the_next_flush():
    with started() as nodes:
        nodes.receivers["page"].mode = "fails"
        nodes.post(HOST_A)
        nodes.pass_s(60)
        nodes.post(HOST_B)
        (sentence,) = explained(nodes, "b")
        assert sentence.startswith(
            "Nobody has been notified yet: changes of the group are sent every 5m, next at 08:06:00Z; "
            "at present page/webhook[0] fails "
        )


def test_attempts_that_wait_at_a_tripped_circuit_breaker_are_explained():
    integration = ExplainedIntegration(
        "slack", 0, True, None, NextNotification(True, 0, "first notification"), None, True
    )
    group = ExplainedGroup(
        "", {}, "page", (), (), 0, 0, 0, True, True, False, None, 0, True, None, (), (integration,)
    )
    about = Explanation(0, {}, "", "firing", 0, None, (), None, (group,), None)
    assert sentences(about) == [
        "page/slack[0] has not been notified yet: its latest attempts have all failed, so this one waits in line."
    ]


# After a start


def test_a_restored_alert_that_was_posted_for_long_is_repeated_although_it_is_not_received_again():
    with started() as nodes:
        nodes.post(HOST_A)
        nodes.pass_s(60)
        nodes.restart(0)
        nodes.pass_s(30)
        assert explained(nodes) == [
            "page/webhook[0] was notified at 08:01:00Z; this repeats at 12:06:00Z.",
            "This node has not received it since it started.",
        ]


def test_a_restored_alert_that_prometheus_may_have_sent_is_not_repeated_until_it_is_received_again():
    with started() as nodes:
        nodes.post(HOST_A, ends_in_s=240)
        nodes.pass_s(60)
        nodes.restart(0)
        assert explained(nodes) == [
            "page/webhook[0] was notified at 08:01:00Z.",
            "This node has not received it since it started.",
        ]
        nodes.post(HOST_A)
        assert explained(nodes)[0] == "page/webhook[0] was notified at 08:01:00Z; this repeats at 12:06:00Z."


def test_a_node_that_knows_nothing_from_before_waits_for_what_may_inhibit():
    with started() as nodes:
        nodes.post(HOST_A, began_s=3600)
        episode = "Its episode began at 08:00:30Z, when the cluster first had it as firing."
        assert explained(nodes) == [
            "It is not known whether page/webhook[0] has been notified: the history is switched off. "
            "No notification is recorded: until 08:02:00Z, the node waits for alerts that may inhibit it.",
            episode,
        ]
        nodes.pass_s(100)
        assert explained(nodes) == [
            "page/webhook[0] was notified at 08:02:00Z; this repeats at 12:05:30Z.",
            episode,
        ]


def test_nothing_is_notified_before_the_start_delay_is_over():
    with started(start_delay_s=200) as nodes:
        nodes.post(HOST_A)
        assert explained(nodes) == [
            "Nobody has been notified yet: the group waits until 08:03:20Z.",
            "By --dispatch.start-delay, the node sends nothing before 08:03:20Z.",
        ]


def test_nobody_is_notified_before_the_cluster_has_settled():
    with started(settle_timeout_s=60) as nodes:
        nodes.post(HOST_A)
        nodes.restart(0)
        nodes.post(HOST_A)
        assert explained(nodes)[1:] == [
            "The cluster has not settled yet, and nobody is notified before that."
        ]


# In a cluster


def test_the_node_that_notifies_first_in_a_cluster_is_named():
    with started(nodes=3) as nodes:
        nodes.post(HOST_A)
        waits = "Nobody has been notified yet: the group waits until 08:01:00Z."
        assert explained(nodes, node=0) == [waits]
        assert explained(nodes, node=2) == [
            waits,
            "node0 and node1 notify first; node2 does so 33s later if they have not.",
        ]


def test_a_node_in_its_peer_wait_says_when_that_ends():
    with started(nodes=2) as nodes:
        nodes.receivers["page"].cut_off.add(0)
        nodes.post(HOST_A)
        nodes.pass_s(35)
        assert explained(nodes, node=0) == [
            "It is not known whether page/webhook[0] has been notified: it has not answered since 08:01:00Z."
        ]
        assert explained(nodes, node=1) == [
            "page/webhook[0] has not been notified yet: node0 may notify first, until 08:01:16Z."
        ]


def test_a_node_in_its_peer_wait_shows_what_was_notified_already():
    with started(nodes=2) as nodes:
        nodes.post(HOST_A)
        nodes.pass_s(35)
        assert explained(nodes, node=1) == [
            "page/webhook[0] was notified at 08:01:00Z by node0; this repeats at 12:06:00Z."
        ]


def test_all_nodes_know_what_one_of_them_has_notified():
    with started(nodes=2) as nodes:
        nodes.post(HOST_A)
        nodes.pass_s(60)
        for node in (0, 1):
            assert (
                explained(nodes, node=node)[0]
                == "page/webhook[0] was notified at 08:01:00Z by node0; this repeats at 12:06:00Z."
            )


# What is not there


def test_an_alert_that_is_not_there_has_a_way_that_it_would_go():
    with started(", routes: [{receiver: nobody, matchers: [rack=8]}]") as nodes:
        _total, (alert,) = nodes.explain('alertname="HostDown"', 'rack="7"')
        assert without_date(alert["sentences"]) == [
            "This node knows no alert with these labels.",
            "One would be sent to page 30s after it arrives.",
            'This assumes no other labels than {alertname="HostDown", rack="7"}.',
            NO_PAST,
        ]
        _total, (alert,) = nodes.explain('alertname="HostDown"', 'rack="8"')
        assert without_date(alert["sentences"]) == [
            "This node knows no alert with these labels.",
            "One would go to nobody, which has no integrations and notifies nobody.",
            'This assumes no other labels than {alertname="HostDown", rack="8"}.',
            NO_PAST,
        ]


def test_an_alert_that_is_not_there_would_be_silenced():
    with started() as nodes:
        nodes.silence('rack="7"', for_s=3600)
        _total, (alert,) = nodes.explain('alertname="HostDown"', 'rack="7"')
        assert without_date(alert["sentences"])[1:2] == [
            "Silenced until 09:00:30Z by ops@example.org (node drain).",
        ]


def test_the_log_knows_what_was_notified_of_an_alert_that_is_forgotten():
    with started() as nodes:
        nodes.post(HOST_A)
        nodes.pass_s(60)
        nodes.post(HOST_A, ends_in_s=0)
        nodes.pass_s(3600)
        total, (alert,) = nodes.explain(*(f'{name}="{value}"' for name, value in HOST_A.items()))
        assert (total, alert["state"]) == (0, "absent")
        assert without_date(alert["sentences"]) == [
            "This node knows no alert with these labels.",
            "One would be sent to page 30s after it arrives.",
            "page/webhook[0] was notified at 08:06:00Z that such an alert has ended.",
            'This assumes no other labels than {alertname="HostDown", instance="a", rack="7"}.',
            NO_PAST,
        ]


# Which alert


def test_all_labels_of_an_alert_mean_this_one_only():
    with started() as nodes:
        nodes.post({"alertname": "HostDown"}, HOST_A, HOST_B)
        assert nodes.explain('alertname="HostDown"')[0] == 1
        total, alerts = nodes.explain('alertname=~"Host.*"', limit=2)
        assert (total, len(alerts)) == (3, 2)


def test_the_routes_asked_before_have_the_matcher_that_did_not_match():
    with started(
        ", routes: [{receiver: team, matchers: [rack=~'.+', instance=b]}, {matchers: [alertname=HostDown], "
        "routes: [{receiver: nobody, matchers: [rack=8]}]}]"
    ) as nodes:
        nodes.post(HOST_A)
        _total, (alert,) = nodes.explain('instance="a"')
        (group,) = alert["groups"]
        assert group["matchers"] == ['alertname="HostDown"']
        assert [(one["receiver"]["name"], one["mismatch"]) for one in group["refusedBy"]] == [
            ("team", 'instance="b"'),
            ("nobody", 'rack="8"'),
        ]
