The wait for a heartbeat counts from the last report at any node: tests/unit/oncall/test_what_counts_as_a_heartbeat.py::test_within_counts_from_the_last_report_at_any_member
The last report of a heartbeat is remembered across restarts: tests/unit/oncall/test_heartbeat_clock.py::test_a_job_is_missed_on_time_although_nodes_restart_more_often_than_it_runs
A heartbeat is not missing before the endsAt of its last report: tests/unit/oncall/test_heartbeat_clock.py::test_a_far_end_keeps_a_heartbeat_alive_only_until_prometheus_would_have_repeated_it
The endsAt of a report keeps a heartbeat alive for at most 150 s: tests/unit/oncall/test_heartbeat_clock.py::test_a_far_end_keeps_a_heartbeat_alive_only_until_prometheus_would_have_repeated_it
After all nodes were down, they wait two minutes for a heartbeat: tests/unit/oncall/test_heartbeat_clock.py::test_after_a_downtime_prometheus_has_two_minutes_to_repeat
A Prometheus whose clock is far behind counts as missing: tests/unit/oncall/test_what_counts_as_a_heartbeat.py::test_of_the_reports_that_arrive_as_ended_only_the_first_counts
SilenceEndsSoon is not muted by its own silence: tests/unit/oncall/test_reminders.py::test_a_silence_is_reminded_of_once_and_does_not_mute_its_reminder
Acknowledgements get no reminder: tests/unit/oncall/test_reminders.py::test_acknowledgements_windows_and_silences_that_cover_nothing_or_have_not_begun_get_none
Recurring silences get no reminder: tests/unit/oncall/test_reminders.py::test_acknowledgements_windows_and_silences_that_cover_nothing_or_have_not_begun_get_none
