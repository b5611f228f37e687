An attempt is retried after no connection or no response: tests/unit/notify/test_retry_rules.py::test_an_attempt_is_retried_within_its_flush_unless_it_was_rejected
An attempt is retried after 5xx, 408 and 429: tests/unit/notify/test_retry_rules.py::test_an_attempt_is_retried_within_its_flush_unless_it_was_rejected
A 429 of Pushover is not retried: tests/unit/notify/test_retry_rules.py::test_a_429_of_pushover_is_retried_only_at_the_next_flush
The back-off grows from half a second: tests/unit/notify/test_pipeline.py::test_a_retryable_failure_is_tried_again_with_growing_pauses
The back-off grows to a minute: tests/unit/notify/test_retry_rules.py::test_the_back_off_grows_to_a_minute_give_or_take_half
The back-off counts from the start of the failed attempt: tests/unit/notify/test_attempts.py::test_a_back_off_runs_while_its_attempt_does_as_in_alertmanager_but_a_named_time_after_it
A service that is down is tried every 10 s: tests/unit/notify/test_next_attempt.py::test_a_service_is_probed_every_ten_seconds_only_if_that_can_do_no_harm
A rejection is retried only at the next flush: tests/unit/notify/test_pipeline.py::test_a_rejection_is_counted_and_tried_again_only_at_the_next_flush
A rejection is retried at a reload: tests/unit/notify/test_retry_rules.py::test_a_rejection_is_retried_at_a_reload
The node checks the alerts and mutes again before each attempt: tests/unit/notify/test_retry_rules.py::test_a_retry_has_the_alerts_and_mutes_of_its_own_time
An alert that was due and has ended is still sent as firing, and then as resolved: tests/unit/notify/test_missed_alerts.py::test_an_alert_that_ends_in_a_short_outage_is_sent_as_firing
An ended alert is lost if the service rejects it for good: tests/unit/notify/test_retry_rules.py::test_a_rejected_alert_is_lost_when_it_has_ended
An ended alert is lost if the service is still down a group_interval after its end: tests/unit/notify/test_missed_alerts.py::test_an_ended_alert_is_retried_for_a_group_interval
An ended alert is lost if the service has no capacity for a day: tests/unit/notify/test_missed_alerts.py::test_a_page_that_ends_in_the_queue_is_sent_unless_it_has_waited_for_a_day
The log says that a lost alert never arrived: tests/unit/notify/test_retry_rules.py::test_a_rejected_alert_is_lost_when_it_has_ended
The history says that a lost alert never arrived: tests/unit/notify/test_missed_alerts.py::test_a_page_that_ends_in_the_queue_is_sent_unless_it_has_waited_for_a_day
The health check warns of a lost alert for a day: tests/unit/notify/test_missed_alerts.py::test_a_loss_is_remembered_for_a_day_although_the_service_works_again
A fallback gets a lost alert: tests/unit/notify/test_missed_alerts.py::test_an_alert_that_ends_in_a_long_outage_is_reported_as_lost_and_left_to_the_fallback
An integration is failing from a failed attempt: tests/unit/notify/test_retry_rules.py::test_an_integration_is_failing_from_a_failed_attempt_until_another_node_delivers
An integration is failing after ten seconds without a response: tests/unit/notify/test_attempt_report.py::test_a_hanging_attempt_is_a_failure_after_ten_seconds_and_in_the_history_after_a_minute
A delivery by any node ends a failure: tests/unit/notify/test_retry_rules.py::test_an_integration_is_failing_from_a_failed_attempt_until_another_node_delivers
New settings end a failure: tests/unit/notify/test_retry_rules.py::test_new_settings_end_a_failure_and_the_health_check_warns_until_a_retest
The health check warns if a failure ends without proof that its cause is gone: tests/unit/notify/test_retry_rules.py::test_new_settings_end_a_failure_and_the_health_check_warns_until_a_retest
The warning of an unproven fix lasts for --data.retention: tests/unit/notify/test_retry_rules.py::test_the_warning_of_new_settings_lasts_for_the_data_retention_of_five_days
A retest ends the warning of an unproven fix: tests/unit/notify/test_retry_rules.py::test_new_settings_end_a_failure_and_the_health_check_warns_until_a_retest
A throttled message counts in amfast_notifications_waiting: tests/unit/notify/test_retry_rules.py::test_a_throttled_message_is_queued_until_its_destination_has_accepted_nothing_for_two_minutes
The history has no failure for a throttled message: tests/unit/notify/test_retry_rules.py::test_a_throttled_message_is_queued_until_its_destination_has_accepted_nothing_for_two_minutes
A throttled message is failing once its destination has accepted nothing for two minutes: tests/unit/notify/test_retry_rules.py::test_a_throttled_message_is_queued_until_its_destination_has_accepted_nothing_for_two_minutes
A message that is throttled for ten minutes is failing: tests/unit/notify/test_retry_rules.py::test_a_message_that_is_throttled_for_ten_minutes_is_failing_although_others_are_accepted
A throttled message counts as failed each time that the next flush takes over its retries: tests/unit/notify/test_retry_rules.py::test_each_flush_that_takes_over_a_throttled_message_counts_as_failed_unless_it_waits_for_a_pause
A message that only waits for its destination's pause does not count as failed: tests/unit/notify/test_retry_rules.py::test_each_flush_that_takes_over_a_throttled_message_counts_as_failed_unless_it_waits_for_a_pause
