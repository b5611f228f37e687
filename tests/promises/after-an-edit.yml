A new destination gets all firing alerts, at whichever position: tests/unit/notify/test_audiences.py::test_another_address_at_the_same_position_is_told
A reload notifies a new destination at once: tests/unit/daemon/test_reloads_that_notify.py::test_a_corrected_destination_is_notified_at_the_reload
A restart notifies a new destination at once: tests/unit/daemon/test_reloads_that_notify.py::test_what_a_restart_with_other_files_makes_due_is_sent_once_and_soon
The value in a file counts as the destination: tests/unit/notify/test_used_destinations.py::test_a_new_value_is_paged_at_once_and_an_edit_beside_it_repeats_nothing
The value of a variable counts as the destination: tests/unit/notify/test_edited_destinations.py::test_a_new_address_in_a_variable_is_notified_at_the_restart
The value in a template file counts as the destination: tests/unit/notify/test_used_destinations.py::test_a_new_value_is_paged_at_once_and_an_edit_beside_it_repeats_nothing
The value of a route label counts as the destination: tests/unit/notify/test_used_destinations.py::test_a_new_value_is_paged_at_once_and_an_edit_beside_it_repeats_nothing
A new value in a file is noticed within five seconds, without a reload: tests/unit/notify/test_edited_destinations.py::test_a_new_address_in_a_file_is_notified_within_five_seconds_and_an_empty_file_changes_nothing
A destination at another position gets nothing again, and later the resolution: tests/unit/notify/test_audiences.py::test_a_new_destination_is_told_and_the_old_one_only_of_the_end
A renamed receiver gets nothing again, and later the resolution: tests/unit/notify/test_audiences.py::test_a_new_destination_is_told_and_the_old_one_only_of_the_end
Another timeout repeats nothing: tests/unit/notify/test_audiences.py::test_a_new_destination_is_told_and_the_old_one_only_of_the_end
Another password repeats nothing: tests/unit/notify/test_audiences.py::test_a_new_destination_is_told_and_the_old_one_only_of_the_end
Another template of the message repeats nothing: tests/unit/notify/test_edited_destinations.py::test_a_receiver_counts_as_renamed_only_if_nothing_else_changes_at_its_destination
A route's new receiver gets all firing alerts, even at the same destination: tests/unit/notify/test_audiences.py::test_a_gateway_is_told_again_if_the_route_names_another_of_its_receivers
Alerts whose group gets another key are notified as a new group: tests/unit/notify/test_edited_destinations.py::test_a_group_with_another_key_is_notified_as_new_and_a_chat_gets_only_its_resolution
A receiver with other credentials does not count as renamed: tests/unit/notify/test_edited_destinations.py::test_a_receiver_with_a_new_name_and_other_credentials_is_notified_again
A receiver with other message templates does not count as renamed: tests/unit/notify/test_edited_destinations.py::test_a_receiver_counts_as_renamed_only_if_nothing_else_changes_at_its_destination
A receiver does not count as renamed if others with its destination change in the same edit: tests/unit/notify/test_edited_destinations.py::test_a_receiver_counts_as_renamed_only_if_nothing_else_changes_at_its_destination
An address that depends on the alerts counts by the text of its templates: tests/unit/notify/test_used_destinations.py::test_a_new_value_is_paged_at_once_and_an_edit_beside_it_repeats_nothing
A missing file changes nothing: tests/unit/notify/test_used_destinations.py::test_a_file_that_is_gone_for_a_while_is_no_new_destination
An empty file changes nothing: tests/unit/notify/test_edited_destinations.py::test_a_new_address_in_a_file_is_notified_within_five_seconds_and_an_empty_file_changes_nothing
Under a rate limit, a new alert queues behind the duplicates of an edit that are at least as severe: tests/unit/notify/test_edited_destinations.py::test_under_a_rate_limit_a_new_alert_queues_behind_the_duplicates_that_are_as_severe
Under a rate limit, a new alert passes the duplicates of an edit that are less severe: tests/unit/notify/test_edited_destinations.py::test_under_a_rate_limit_a_new_alert_queues_behind_the_duplicates_that_are_as_severe
Members whose destinations differ all send: tests/unit/notify/test_edited_destinations.py::test_a_member_with_another_destination_sends_too_unless_destinations_are_per_node
With --cluster.per-node-destinations, only one member sends: tests/unit/notify/test_edited_destinations.py::test_a_member_with_another_destination_sends_too_unless_destinations_are_per_node
With --cluster.per-node-destinations, a new destination at an old position waits for the next change: tests/unit/notify/test_edited_destinations.py::test_with_per_node_destinations_a_new_one_at_an_old_position_waits_for_the_next_change
An entry of Alertmanager counts for the destination that had its position at that time: tests/unit/notify/test_edited_destinations.py::test_an_entry_of_alertmanager_counts_for_a_new_destination_only_if_it_is_later_than_the_edit
A node with an empty data directory counts an entry of Alertmanager for the present destination: tests/unit/notify/test_edited_destinations.py::test_a_node_with_an_empty_data_directory_counts_an_entry_of_alertmanager_for_the_present_destination
A group that an edit has left behind is resolved about five seconds after its last alert: tests/unit/daemon/test_former_groups.py::test_the_old_group_is_resolved_when_its_last_alert_has_ended
Only one node resolves a group that was left behind: tests/unit/notify/test_edited_destinations.py::test_one_node_resolves_a_group_that_was_left_behind
A group that was left behind is resolved only with send_resolved: tests/unit/daemon/test_former_groups.py::test_a_webhook_without_send_resolved_gets_nothing
A destination in a receiver that no route uses gets the resolution: tests/unit/daemon/test_former_groups.py::test_the_old_group_is_resolved_when_its_last_alert_has_ended
A chat gets the resolution of a group that was left behind only if no new group notifies it: tests/unit/notify/test_edited_destinations.py::test_a_group_with_another_key_is_notified_as_new_and_a_chat_gets_only_its_resolution
A group that keeps some of its alerts resolves when those have ended: tests/unit/notify/test_edited_destinations.py::test_a_group_that_keeps_some_alerts_resolves_when_those_have_ended_and_its_next_alert_pages
A group that was left behind is resolved where its route labels have sent it: tests/unit/notify/test_used_destinations.py::test_a_group_left_behind_is_resolved_where_its_route_labels_have_sent_it
The labels of a route that a reload has removed serve until the next restart: tests/unit/notify/test_used_destinations.py::test_the_labels_of_a_removed_route_serve_its_groups_until_a_restart
If a destination has left the file, the integration at its position gets the resolutions: tests/unit/daemon/test_former_groups.py::test_a_new_address_gets_the_resolution_that_was_due_as_it_may_be_the_same_service
The log names the incidents that may stay open: tests/unit/daemon/test_former_groups.py::test_an_incident_whose_destination_has_left_is_named_until_that_is_back
The health check names incidents that may stay open until their entries expire: tests/unit/notify/test_edited_destinations.py::test_the_health_check_names_an_incident_that_may_stay_open_for_twice_the_repeat_interval
