The first alert of a group is notified after group_wait: tests/unit/notify/test_lateness.py::test_the_first_alert_waits_for_group_wait_and_later_changes_for_the_next_flush
A further alert or a resolution is notified within group_interval: tests/unit/notify/test_lateness.py::test_the_first_alert_waits_for_group_wait_and_later_changes_for_the_next_flush
A repeat comes at the first flush after repeat_interval: tests/unit/notify/test_pipeline.py::test_a_lasting_state_is_repeated_at_the_first_flush_after_the_repeat_interval
If the other nodes die, the last one notifies when it knows that: tests/unit/notify/test_lateness.py::test_the_last_of_three_nodes_notifies_when_it_knows_that_the_others_have_just_died
A notification arrives within about 10 s after the receiver has recovered: tests/unit/notify/test_lateness.py::test_a_notification_arrives_within_ten_seconds_after_a_long_outage
The fallback is notified two minutes after the first failure: tests/unit/notify/test_lateness.py::test_the_fallback_is_notified_two_minutes_after_the_first_failure
An alert reaches the other nodes within a second: tests/unit/notify/test_lateness.py::test_an_alert_reaches_the_other_node_within_a_second
A silence reaches the other nodes within a second: tests/unit/notify/test_lateness.py::test_a_silence_reaches_the_other_node_within_a_second
An alert reaches the other nodes within 237 s after a network fault: tests/unit/notify/test_lateness.py::test_what_a_node_has_missed_in_a_partition_reaches_it_afterwards
A silence reaches the other nodes within 465 s after a network fault: tests/unit/notify/test_lateness.py::test_what_a_node_has_missed_in_a_partition_reaches_it_afterwards
A restart keeps the timers of groups: tests/unit/daemon/test_reloads_that_notify.py::test_a_restart_with_the_same_files_brings_no_notification_forward
A reload that changes no file keeps the timers of groups: tests/unit/daemon/test_reloads_that_notify.py::test_a_reload_that_changes_any_file_flushes_and_begins_the_interval_anew
