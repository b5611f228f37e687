An episode begins when the cluster first sees the alert, whatever startsAt says: tests/unit/oncall/test_when_alerts_escalate.py::test_an_alert_escalates_one_min_age_after_its_arrival_whatever_its_start
An episode continues through a gap of less than five minutes: tests/unit/oncall/test_when_alerts_escalate.py::test_an_alert_keeps_its_age_through_a_gap_of_less_than_five_minutes
An episode ends when its alert has not fired for five minutes: tests/unit/oncall/test_when_alerts_escalate.py::test_an_alert_keeps_its_age_through_a_gap_of_less_than_five_minutes
An acknowledgement takes at most 10,000 alerts: tests/unit/oncall/test_what_is_acknowledged.py::test_a_request_for_more_than_ten_thousand_alerts_is_rejected
An acknowledgement leaves out muted alerts: tests/unit/oncall/test_what_is_acknowledged.py::test_silenced_and_inhibited_alerts_are_left_out
An acknowledgement leaves out heartbeats: tests/unit/oncall/test_what_is_acknowledged.py::test_a_heartbeat_is_left_out_unless_the_request_is_confirmed
A confirmed acknowledgement takes heartbeats: tests/unit/oncall/test_what_is_acknowledged.py::test_a_heartbeat_is_left_out_unless_the_request_is_confirmed
Acknowledged alerts count for the common labels: tests/unit/oncall/test_what_is_acknowledged.py::test_an_acknowledged_alert_counts_for_the_common_labels
The API lists acknowledged alerts as silenced: tests/unit/oncall/test_acknowledgements.py::test_the_summary_keeps_acknowledged_alerts_that_other_clients_see_as_silenced
A later acknowledgement replaces an earlier one: tests/unit/oncall/test_undo.py::test_undos_in_turn_go_back_one_colleague_at_a_time
An acknowledgement that is taken back within 30 s pages nobody: tests/unit/oncall/test_what_is_acknowledged.py::test_an_acknowledgement_that_is_taken_back_pages_only_after_thirty_seconds
The earlier acknowledgement holds again if the later one is taken back within 30 s: tests/unit/oncall/test_undo.py::test_the_replaced_acknowledgement_holds_again_until_its_own_deadline
The earlier acknowledgement stays replaced after 30 s: tests/unit/oncall/test_undo.py::test_alerts_that_go_back_to_nobody_page_again
A silence whose comment begins with ACK! covers all that it matches: tests/unit/oncall/test_what_is_acknowledged.py::test_a_silence_with_karmas_comment_covers_later_alerts_and_episodes
A silence whose comment begins with ACK! does not end with the episode: tests/unit/oncall/test_what_is_acknowledged.py::test_a_silence_with_karmas_comment_covers_later_alerts_and_episodes
The first alert of a group escalates when it reaches min_age: tests/unit/oncall/test_when_alerts_escalate.py::test_an_alert_escalates_one_min_age_after_its_arrival_whatever_its_start
A further alert that is old enough waits for the next flush: tests/unit/oncall/test_when_alerts_escalate.py::test_a_further_alert_waits_for_the_shorter_of_group_interval_and_min_age
A further alert that is old enough waits at most min_age after the last message: tests/unit/oncall/test_when_alerts_escalate.py::test_a_further_alert_waits_for_the_shorter_of_group_interval_and_min_age
An alert keeps its age when time intervals switch the escalation receiver: tests/unit/oncall/test_when_alerts_escalate.py::test_an_alert_keeps_its_age_when_time_intervals_switch_the_escalation_receiver
A fallback does not wait for its own min_age: tests/unit/oncall/test_when_alerts_escalate.py::test_a_fallback_does_not_wait_for_its_own_min_age
Each channel that was notified of acknowledged alerts gets an announcement: tests/unit/oncall/test_announcements.py::test_each_channel_that_a_template_has_chosen_gets_its_own_line
A channel gets no announcement of alerts of which it was not notified: tests/unit/oncall/test_announcements.py::test_a_line_names_only_the_alerts_that_its_channel_was_told_of
An acknowledgement that is posted as a silence is announced: tests/unit/oncall/test_announcements.py::test_karma_is_announced_but_neither_renewals_nor_silences
A fallback announces only with its own announce_acknowledgements: tests/unit/oncall/test_announcements.py::test_the_channel_of_a_fallback_goes_by_its_own_key
An escalation receiver announces only with its own announce_acknowledgements: tests/unit/oncall/test_withheld_announcements.py::test_an_escalation_receiver_needs_the_key_itself
An announcement about one group goes into its thread: tests/unit/oncall/test_announcements.py::test_the_line_goes_into_the_thread_unless_it_is_about_several
Under a rate limit, an announcement about a critical alert goes before warnings: tests/unit/oncall/test_withheld_announcements.py::test_a_line_about_a_critical_alert_goes_before_warnings_and_does_not_use_the_reserve
An announcement does not use the reserve: tests/unit/oncall/test_withheld_announcements.py::test_a_line_about_a_critical_alert_goes_before_warnings_and_does_not_use_the_reserve
Queued announcements about critical alerts share one message: tests/unit/oncall/test_announcements.py::test_the_lines_that_wait_share_one_message_and_leave_the_period_to_new_pages
An announcement about a critical alert is given up after 15 minutes: tests/unit/oncall/test_withheld_announcements.py::test_a_line_is_given_up_after_fifteen_minutes_or_one_by_its_severity
Any other announcement goes behind all notifications: tests/unit/oncall/test_announcements.py::test_a_line_waits_behind_all_notifications_for_at_most_a_minute
Any other announcement is given up after a minute: tests/unit/oncall/test_withheld_announcements.py::test_a_line_is_given_up_after_fifteen_minutes_or_one_by_its_severity
Silences are not announced: tests/unit/oncall/test_announcements.py::test_karma_is_announced_but_neither_renewals_nor_silences
An acknowledgement that expires is not announced: tests/unit/oncall/test_announcements.py::test_neither_a_renewal_nor_the_deadline_nor_the_end_of_the_episode_is_announced
An acknowledgement that its author prolongs with the same comment is not announced: tests/unit/oncall/test_announcements.py::test_neither_a_renewal_nor_the_deadline_nor_the_end_of_the_episode_is_announced
