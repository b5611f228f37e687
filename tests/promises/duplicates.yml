Nodes that see each other send no duplicate to a receiver that responds within 1.5 s: tests/unit/notify/test_duplicate_bounds.py::test_three_nodes_send_once_to_a_receiver_that_responds_within_a_second_and_a_half
Of two nodes whose peer waits end together, only one sends: tests/unit/notify/test_peer_waits.py::test_of_two_members_whose_waits_end_together_the_first_in_the_order_notifies
Two nodes that have sent together do not collide again: tests/unit/notify/test_peer_waits.py::test_a_member_that_has_collided_with_a_peer_moves_its_flushes_by_its_wait
The death of a node causes at most one duplicate for each other node: tests/unit/notify/test_duplicate_bounds.py::test_the_next_node_sends_one_duplicate_if_the_sender_dies_before_the_response
A start does not repeat what the receiver has confirmed: tests/unit/notify/test_duplicate_bounds.py::test_a_start_does_not_repeat_what_the_receiver_has_confirmed
A partition causes at most one duplicate for each other node: tests/unit/notify/test_duplicate_bounds.py::test_each_side_of_a_partition_sends_once_and_afterwards_only_one_node_sends
A slow receiver gets at most one duplicate for each other node: tests/unit/notify/test_duplicate_bounds.py::test_each_node_sends_once_to_a_receiver_that_is_slower_than_the_peer_wait
A node stops its retries once a peer has delivered: tests/unit/notify/test_peer_waits.py::test_no_attempt_follows_once_a_peer_has_notified_the_same
A reload that interrupts an attempt causes one duplicate: tests/unit/notify/test_duplicate_bounds.py::test_a_reload_that_interrupts_an_attempt_causes_one_duplicate
A reload does not interrupt an attempt that gets its response within a second: tests/unit/notify/test_reload_beside_hang.py::test_an_attempt_beside_one_that_hangs_gets_its_answer_and_is_not_made_again
A receiver that never confirms gets the retries of the back-off, and no probes: tests/unit/notify/test_next_attempt.py::test_a_service_is_probed_every_ten_seconds_only_if_that_can_do_no_harm
Duplicates stop after the fault: tests/unit/notify/test_duplicate_bounds.py::test_each_side_of_a_partition_sends_once_and_afterwards_only_one_node_sends
