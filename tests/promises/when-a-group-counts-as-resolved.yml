A resolution does not close the incident of an alert that waits for min_age: tests/unit/notify/test_no_false_resolution.py::test_an_escalation_receiver_is_not_told_that_all_is_over_beside_an_alert_that_is_too_young
A resolution does not close the incident of an alert that is held after a start: tests/unit/notify/test_no_false_resolution.py::test_a_group_stays_open_while_the_cold_start_holds_one_of_its_alerts
A resolution does not close the incident of an alert that a cut-off node holds: tests/unit/notify/test_awaited_senders.py::test_another_resolution_does_not_close_the_incident_of_an_alert_that_a_cut_off_node_holds
At an escalation receiver, a resolution waits for at most one min_age: tests/unit/notify/test_no_false_resolution.py::test_short_alerts_in_a_row_keep_the_incident_of_an_escalation_receiver_open_for_one_min_age_and_explain_says_why
After a start, a resolution waits for a logged alert that Prometheus has not resent: tests/unit/notify/test_every_outage.py::test_after_a_start_an_incident_stays_open_for_an_alert_that_is_not_repeated_yet
The wait for an alert that was not resent ends 150 s after the start: tests/unit/notify/test_every_outage.py::test_the_resolution_waits_only_while_such_an_alert_may_still_be_repeated
An alert that fires again while its resolution waits is notified: tests/unit/notify/test_every_outage.py::test_an_alert_that_fires_while_the_resolution_waits_is_paged_after_group_wait
A resolution that was posted under a mute waits while a muted alert of its group fires: tests/unit/notify/test_no_false_resolution.py::test_a_resolution_that_a_mute_has_put_off_waits_for_a_muted_alert_that_fires
A resolution that its sender repeats after the mute goes out beside a muted alert: tests/unit/notify/test_no_false_resolution.py::test_a_resolution_that_its_sender_repeats_after_the_mute_goes_out_as_with_alertmanager
A resolution that no mute has held goes out beside a muted alert: tests/unit/notify/test_no_false_resolution.py::test_a_fresh_resolution_goes_out_beside_a_muted_alert_as_with_alertmanager
The resolution for an escalation receiver goes out beside a muted alert: tests/unit/notify/test_no_false_resolution.py::test_a_resolution_that_has_waited_for_a_young_alert_does_not_go_on_waiting_for_a_muted_one
At a service with incidents, no silence or inhibition holds the resolution of a whole group: tests/unit/notify/test_incidents_under_mutes.py::test_no_mute_keeps_an_incident_open
At a service with incidents, no time interval holds the resolution of a whole group: tests/unit/notify/test_incidents_under_mutes.py::test_no_mute_keeps_an_incident_open
At a webhook, no silence or inhibition holds the resolution of a whole group: tests/unit/notify/test_incidents_under_mutes.py::test_only_a_time_interval_holds_back_the_resolution_of_a_webhook
At a webhook, a time interval holds the resolution: tests/unit/notify/test_incidents_under_mutes.py::test_only_a_time_interval_holds_back_the_resolution_of_a_webhook
With resolve_while_muted off, a mute holds the resolution: tests/unit/notify/test_incidents_under_mutes.py::test_with_the_key_off_the_resolution_waits_for_the_end_of_a_silence
With resolve_while_muted on, other kinds act as a webhook does: tests/unit/notify/test_incidents_under_mutes.py::test_with_the_key_on_a_chat_acts_as_a_webhook
An alert that fires again under the mute is notified when the mute ends: tests/unit/notify/test_resolve_while_muted.py::test_an_alert_that_returns_under_the_mute_is_news_when_that_ends
After a start, a resolution waits for a restored alert that a later message has left out: tests/unit/notify/test_flapping_and_mutes.py::test_a_short_alert_after_a_start_does_not_close_the_incident_before_prometheus_could_resend
