Errors notify the fallback after fallback_after: tests/unit/notify/test_fallback_triggers.py::test_one_failing_integration_of_two_notifies_the_fallback_after_fallback_after
A receiver that does not answer notifies the fallback after fallback_after: tests/unit/notify/test_fallback.py::test_an_integration_that_hangs_or_asks_for_a_long_pause_fails_too
A new alert that waits for a rate limit notifies the fallback after fallback_after: tests/unit/notify/test_fallback_triggers.py::test_a_new_alert_that_waits_for_a_rate_limit_reaches_the_fallback_after_fallback_after
A permanent rejection notifies the fallback without waiting for fallback_after: tests/unit/notify/test_fallback.py::test_a_refusal_for_good_reaches_the_fallback_as_soon_as_every_node_has_had_its_turn
A mail server's 550 is a permanent rejection although the mail is retried: tests/unit/notify/test_fallback.py::test_a_refusal_for_good_is_not_waited_out_although_its_kind_retries_it
If one group fails while others arrive, the fallback gets that group after fallback_after: tests/unit/notify/test_fallback_clock.py::test_a_message_that_fails_while_others_arrive_reaches_the_fallback_alone
A new alert in an older outage notifies the fallback at its first error: tests/unit/notify/test_fallback_triggers.py::test_a_new_alert_in_an_older_outage_reaches_the_fallback_at_its_first_error_or_after_10_s
A new alert in an older outage notifies the fallback after 10 s without an answer: tests/unit/notify/test_fallback_triggers.py::test_a_new_alert_in_an_older_outage_reaches_the_fallback_at_its_first_error_or_after_10_s
A resolution that fails does not notify the fallback: tests/unit/notify/test_fallback_triggers.py::test_a_resolution_that_fails_does_not_reach_the_fallback
One failing integration is enough: tests/unit/notify/test_fallback_triggers.py::test_one_failing_integration_of_two_notifies_the_fallback_after_fallback_after
The timer starts with the first failure of any node: tests/unit/notify/test_fallback_triggers.py::test_the_timer_starts_with_a_failure_that_only_another_node_has_seen
A success stops the timer: tests/unit/notify/test_fallback_triggers.py::test_only_a_success_stops_the_timer
The resolution of the failed alert does not stop the timer: tests/unit/notify/test_fallback_triggers.py::test_only_a_success_stops_the_timer
Every node tries first, so with three nodes the fallback waits 35 s: tests/unit/notify/test_fallback.py::test_a_refusal_for_good_reaches_the_fallback_as_soon_as_every_node_has_had_its_turn
During the outage the fallback gets the group's new alerts: tests/unit/notify/test_fallback_triggers.py::test_in_the_outage_the_fallback_gets_new_alerts_and_repeats
During the outage the fallback gets repeats: tests/unit/notify/test_fallback_triggers.py::test_in_the_outage_the_fallback_gets_new_alerts_and_repeats
The fallback gets the resolutions of its alerts, also after the outage: tests/unit/notify/test_fallback_triggers.py::test_the_fallback_gets_a_resolution_29_days_after_the_outage
The fallback gets a resolution for up to 30 days: tests/unit/notify/test_fallback_triggers.py::test_the_fallback_gets_a_resolution_29_days_after_the_outage
A resolved alert is retried for a day at a fallback that is down too: tests/unit/notify/test_fallback_triggers.py::test_a_resolved_alert_is_tried_for_a_day_at_a_fallback_that_is_down_too
A resolved alert is given up after a day at a fallback that is down too: tests/unit/notify/test_fallback_triggers.py::test_a_resolved_alert_is_tried_for_a_day_at_a_fallback_that_is_down_too
