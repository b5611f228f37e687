The resolution of a saved alert that expires waits after a start: tests/unit/notify/test_awaited_senders.py::test_a_saved_alert_leaves_the_list_and_is_resolved_an_hour_after_the_latest_start
The resolution of a saved alert goes out an hour after the start: tests/unit/notify/test_awaited_senders.py::test_a_saved_alert_leaves_the_list_and_is_resolved_an_hour_after_the_latest_start
Each start begins that hour anew: tests/unit/notify/test_awaited_senders.py::test_a_saved_alert_leaves_the_list_and_is_resolved_an_hour_after_the_latest_start
The resolution of a copy waits for an hour after the start of a member: tests/unit/notify/test_awaited_senders.py::test_a_copy_is_resolved_an_hour_after_the_start_of_a_member
The resolution of a copy waits while a member is lost: tests/unit/notify/test_awaited_senders.py::test_a_copy_is_resolved_when_a_lost_member_answers
The resolution of a copy goes out when the lost member answers: tests/unit/notify/test_awaited_senders.py::test_a_copy_is_resolved_when_a_lost_member_answers
The resolution of a copy goes out when the health check no longer misses the lost member: tests/unit/notify/test_awaited_senders.py::test_a_copy_is_resolved_when_the_health_check_no_longer_misses_a_lost_member
The resolution of a copy waits for an hour after a member was removed or has ceased to share: tests/unit/notify/test_awaited_senders.py::test_a_copy_is_resolved_an_hour_after_its_member_was_removed_or_has_ceased_to_share
A node that is cut off holds the resolution of an alert that expires: tests/unit/notify/test_awaited_senders.py::test_a_node_that_has_lost_members_and_senders_resolves_an_hour_after_the_end
A node that is cut off holds a resolution for at most an hour: tests/unit/notify/test_awaited_senders.py::test_a_node_that_has_lost_members_and_senders_resolves_an_hour_after_the_end
After a cut, the resolution waits until 150 s after a sender is back: tests/unit/notify/test_awaited_senders.py::test_the_resolution_waits_for_150_seconds_after_a_sender_is_back
After a cut, the resolution waits until 150 s after a member is back: tests/unit/notify/test_awaited_senders.py::test_the_resolution_waits_for_150_seconds_after_a_member_is_back
A member that has stopped regularly does not leave a node cut off: tests/unit/notify/test_awaited_senders.py::test_a_member_that_has_stopped_regularly_is_not_lost
An alert that was reported after the loss of all members expires as usual: tests/unit/notify/test_dead_peers.py::test_an_alert_that_is_reported_after_the_death_of_the_peer_runs_out
A node that is cut off sends a resolution that a sender has posted: tests/unit/notify/test_awaited_senders.py::test_a_node_that_is_cut_off_sends_a_resolution_that_a_sender_has_posted
A lost post holds the resolution of an alert that expires: tests/unit/daemon/test_rejected_posts.py::test_only_a_lost_post_holds_the_resolution_back
All members wait after one has lost a post: tests/unit/notify/test_awaited_senders.py::test_the_resolution_waits_until_no_member_has_lost_a_post_for_the_life_of_a_report
The resolution goes out when no post has been lost for as long as one report lasts: tests/unit/notify/test_awaited_senders.py::test_the_resolution_waits_until_no_member_has_lost_a_post_for_the_life_of_a_report
Lost posts hold a resolution for at most an hour: tests/unit/notify/test_awaited_senders.py::test_posts_that_keep_being_lost_hold_the_resolution_for_an_hour
An invalid post holds no resolution: tests/unit/daemon/test_rejected_posts.py::test_only_a_lost_post_holds_the_resolution_back
An unauthorized post holds no resolution: tests/unit/daemon/test_rejected_posts.py::test_only_a_lost_post_holds_the_resolution_back
A post beyond rate_limit holds no resolution: tests/unit/daemon/test_rejected_posts.py::test_only_a_lost_post_holds_the_resolution_back
Lost posts do not hold a resolution that a sender has posted: tests/unit/notify/test_awaited_senders.py::test_lost_posts_do_not_hold_back_a_resolution_that_a_sender_has_posted
Lost posts hold the resolution only of an alert that its sender repeats: tests/unit/notify/test_awaited_senders.py::test_lost_posts_do_not_hold_back_the_resolution_of_an_alert_that_was_posted_once
An inhibiting alert that only a disk knows goes on muting the alerts from before the start: tests/unit/mute/test_saved_inhibitors.py::test_a_new_alert_is_notified_and_an_old_one_of_its_group_stays_inhibited
An inhibiting alert that only a disk knows mutes no new alert: tests/unit/mute/test_saved_inhibitors.py::test_a_new_alert_is_notified_and_an_old_one_of_its_group_stays_inhibited
A saved inhibiting alert mutes new alerts once its sender has repeated it: tests/unit/mute/test_saved_inhibitors.py::test_the_inhibiting_alert_mutes_all_again_once_its_sender_has_repeated_it
A saved inhibiting alert mutes new alerts if a member that kept running has it: tests/unit/mute/test_saved_inhibitors.py::test_a_member_that_has_kept_running_vouches_for_the_inhibiting_alert
