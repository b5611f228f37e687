A new episode goes to every integration with the next flush: tests/unit/notify/test_extra_notifications.py::test_an_alert_is_in_a_new_episode_after_a_gap_of_five_minutes
An alert that flaps with gaps of under five minutes stays in its episode: tests/unit/notify/test_extra_notifications.py::test_an_alert_is_in_a_new_episode_after_a_gap_of_five_minutes
An alert that resolve_timeout ends between two flushes is sent as firing and then as resolved: tests/unit/notify/test_extra_notifications.py::test_an_expired_alert_is_sent_as_firing_at_the_next_flush_and_then_as_resolved
An expired alert is sent only if it has fired for group_wait: tests/unit/notify/test_every_outage.py::test_group_wait_still_filters_an_alert_that_expires_sooner
An expired alert is not sent if it was muted at its end: tests/unit/notify/test_every_outage.py::test_such_an_alert_is_sent_only_if_a_silence_has_expired_before_its_end
An expired alert is not sent if it is muted at the next flush: tests/unit/notify/test_extra_notifications.py::test_an_expired_alert_is_not_sent_if_it_is_muted_at_the_next_flush
An edit that gives an expired alert another group drops it: tests/unit/notify/test_extra_notifications.py::test_an_expired_alert_is_dropped_by_an_edit_that_gives_it_another_group
An alert that its sender resolves between two flushes is never sent as firing: tests/unit/notify/test_every_outage.py::test_an_alert_that_its_sender_resolves_between_two_flushes_is_not_sent_as_firing
Every flush repeats if repeat_interval is at most group_interval: tests/unit/notify/test_every_outage.py::test_every_flush_repeats_if_repeat_interval_is_at_most_group_interval
A flush does not repeat a message that came after half of the interval: tests/unit/notify/test_extra_notifications.py::test_a_flush_does_not_repeat_a_message_that_came_after_half_of_the_interval
A member repeats the message of another only after nine tenths of the interval: tests/unit/notify/test_extra_notifications.py::test_a_member_repeats_the_message_of_another_after_nine_tenths_of_the_interval
After a mute, an alert that was notified waits for its next repeat: tests/unit/notify/test_muted_alerts_in_nflog.py::test_without_the_feature_the_end_of_a_mute_notifies_nobody
After a mute, an alert is notified if a message has left it out: tests/unit/notify/test_extra_notifications.py::test_an_alert_that_a_message_has_left_out_is_notified_after_its_mute
With muted-alerts-in-nflog, an alert is new at the first flush after any mute: tests/unit/notify/test_muted_alerts_in_nflog.py::test_a_group_that_was_wholly_muted_is_notified_anew_at_the_first_flush_after_the_mute
With muted-alerts-in-nflog, resolutions are still sent: tests/unit/notify/test_muted_alerts_in_nflog.py::test_an_alert_that_resolves_under_the_mute_still_gets_its_resolution
With muted-alerts-in-nflog, the alerts beside a muted one are still repeated: tests/unit/notify/test_muted_alerts_in_nflog.py::test_the_alerts_beside_a_muted_one_are_still_repeated
With muted-alerts-in-nflog and without send_resolved, an alert beside a muted one is notified when it returns: tests/unit/notify/test_extra_notifications.py::test_with_the_feature_an_alert_that_flaps_beside_a_muted_one_is_notified_when_it_returns
muted-alerts-in-nflog changes nothing for acknowledged alerts: tests/unit/notify/test_muted_alerts_in_nflog.py::test_an_acknowledgement_that_is_taken_back_at_once_pages_nobody
muted-alerts-in-nflog changes nothing for escalation receivers: tests/unit/notify/test_extra_notifications.py::test_the_feature_does_not_notify_an_escalation_receiver_or_a_fallback_again
muted-alerts-in-nflog changes nothing for fallbacks: tests/unit/notify/test_extra_notifications.py::test_the_feature_does_not_notify_an_escalation_receiver_or_a_fallback_again
One member with muted-alerts-in-nflog is enough for the whole cluster: tests/unit/notify/test_extra_notifications.py::test_one_member_with_the_feature_has_another_notify_after_the_mute
An Alertmanager member with muted-alerts-in-nflog is enough too: tests/unit/notify/test_extra_notifications.py::test_an_alertmanager_member_with_the_feature_has_a_node_without_it_notify_after_the_mute
No member repeats while an Alertmanager member renews the entry: tests/unit/notify/test_extra_notifications.py::test_while_an_alertmanager_member_renews_the_entry_no_node_repeats_and_explain_has_the_last_renewal
Explain shows the last renewal as the time of the notification: tests/unit/notify/test_extra_notifications.py::test_while_an_alertmanager_member_renews_the_entry_no_node_repeats_and_explain_has_the_last_renewal
Replays run without features: tests/unit/programs/replay/test_without_features.py::test_a_replay_counts_no_second_notification_after_a_mute
Tests run without features: tests/unit/programs/configtest/test_without_features.py::test_a_test_has_no_second_notification_after_a_mute
The shadow runs without features: tests/unit/programs/shadow/test_without_features.py::test_the_shadow_counts_no_second_notification_after_a_mute
