"""Why did this page leave four minutes late? All limits that delay an attempt, and the order of the queue.

A *destination* is what a service counts requests for, such as a Slack channel, and each has one queue on each node. A
message is *due* when its group has flushed, by ``group_wait`` or ``group_interval``, and the node has done its *peer
wait*: none on the first node, 15 s on the second, 30 s on the third, each plus a tenth (16.5 s, 33 s). The message then
gives the queue a *ticket*, which asks for a *permit* to make one attempt:

1. If the message has failed before, it waits for its own *back-off*. Meanwhile it holds up no other message.
2. The message is *queued*. Only the message that is first by the order below can get the next permit.
3. That message leaves at **the latest of the times that the limits give**. Then the next one is first.

A webhook that works has no limit short of 2,000 attempts at once, so its messages leave when they are due. After any
wait, a message refreshes its alerts: a new alert joins it, and it ends if all are muted or a peer has delivered it.

Each limit below names the failure that it prevents, its constants, and a test in ``tests/unit/notify/`` that fails
without it. The limits of each service are its ``Pace`` (``model/pace.py``), and the manual lists them.
``DestinationQueue._ready_us`` is step 3, ``TicketQueue.first`` is step 2, and ``sending/back_off.py`` is step 1.

The order of the queue
======================

A message has a *rank*. For new alerts that is 0 if the worst is critical, 1 for an error, 2 for a warning, 3 for info
and 4 for less. Add 5 for a resolution, 10 for a repeat, and 15 for alerts that ended unnotified.

1. **New critical alerts go first**, the oldest first. Their tickets are called *urgent*. But after
   ``URGENT_RUN_MAX`` = 10 in a row, one permit goes to the next message by rule 3 if its order time has passed, or it
   could starve. That message may use the reserve.
   ``test_a_critical_alert_passes_a_warning_that_waits_for_the_next_period``
   ``test_after_ten_critical_alerts_in_a_row_one_permit_goes_to_a_warning_that_has_waited``
2. **Notices are next**, or nobody would learn what waits, or who has acknowledged a critical alert. A notice has rank 1
   and an order time a day ago, so rule 3 puts it first, but for a critical alert whose acknowledgement has ended. It
   leaves one reserve. A storm notice is queued half a period late if critical alerts wait for a rate, so it
   takes no permit from their first period. A *reply*, which reports an acknowledgement, never borrows the reserve, and
   does no peer wait, as no peer has it. On any node but the first it leaves ``REPLY_HEAD_START_US`` = 2 s before the
   rate frees a permit, or the first node would take them all.
   ``test_behind_critical_alerts_a_notice_takes_no_permit_of_this_period_and_one_of_the_next``
3. **The other permits alternate** between the best rank and the earliest *order time*. After a permit for the message
   with the best rank, the next goes by order time. Any other goes by rank. The order time is when the first flush with
   this message began, plus ``AGEING_US`` = 60 s for each rank, and it also breaks ties. By rank alone a resolution
   would starve, and by order time alone an old storm would keep a new error waiting. Alerts that have ended unnotified
   are last in both. A critical alert whose acknowledgement has ended is first in both.
   ``test_the_best_rank_and_the_longest_wait_alternate``
4. **In its first second, the best-ranked message goes before any that has to leave more reserves**
   (``_FRESH_US`` = 1 s), up to ten times in a row. Otherwise an old resolution would take the capacity that was
   left free for a new alert.
   ``test_resolutions_that_have_waited_long_still_leave_that_capacity``
5. **At a failing destination, a first message that has failed alternates with the one that has failed least.** The
   service may fail only for large messages, whose retries would take every permit.
   ``test_the_first_in_line_gives_way_to_one_with_fewer_failures_only_while_the_destination_fails``
6. **Readers behind one rate or pause are served round robin**, such as the threads of a webhook, or one team's storm
   would hold back another team. The rules above choose the rank. Its permit goes to the reader that has waited longest,
   since its first message came or since its last permit. Notices are exempt.
   ``test_readers_take_turns_only_within_a_rank_and_each_keeps_its_order``

Rates
=====

**A rate** allows N messages in any period, from all nodes together (``rate_log.py``). It prevents a ban or a silent
loss. A delivered message counts for one period from its answer, and one that got an error or a 429 does not count. A
message may leave once fewer messages count than its *capacity* in the table.
``test_requests_that_take_seconds_to_arrive_do_not_make_later_ones_too_early``

**The reserve** is a fifth of N (``RESERVED_PART`` = 5), rounded down but at least 1. It keeps a less urgent backlog
from delaying a page. The capacity is N less the reserves that a message has to leave, and at least 1. A message that
goes before a better one by its order time has the capacity of the better one.

==========================================================  ==============================  ========  =======
message                                                     reserves to leave free          N = 25    N = 5
==========================================================  ==============================  ========  =======
a new critical alert                                        0                               25        5
a critical alert whose acknowledgement has ended            0.5                             22        4
other new alerts, and the end of a critical alert           1                               20        4
other resolutions, and repeats                              ``RESERVES_OF_REPEATS`` = 1.5  18        4
other alerts that ended unnotified                          ``RESERVES_OF_LAST`` = 2        15        3
==========================================================  ==============================  ========  =======

``test_a_new_critical_alert_finds_capacity_however_long_warnings_have_waited``
``test_resolutions_and_repeats_leave_capacity_for_new_alerts``
``test_alerts_that_ended_in_line_never_delay_a_new_one``

    *Example 1.* A webhook has a pace of 5 in 300 s, and was sent warnings at 0, 30, 60 and 90 s. Four more are due:

    ========  ======  ======  =================================================================================
    message   due     leaves  why
    ========  ======  ======  =================================================================================
    warning   150 s   390 s   Its rank is the worst. Only at 390 s do fewer than 4 count: from 170, 300, 360 s.
    error     160 s   360 s   Its rank is better. At 330 s four still count: those of 60, 90, 170 and 300 s.
    critical  170 s   170 s   Four count, and its capacity is 5.
    critical  180 s   300 s   Five count, until the message of 0 s is a period old.
    ========  ======  ======  =================================================================================

**A service that only throttles the excess lends its reserve** (``Pace.lends_reserve``), or warnings would be later than
with Alertmanager. Those are Telegram, Discord, Rocket.Chat, mail through Microsoft, and an ``msteams`` that
posts to no workflow. A Teams workflow does not lend, nor does a receiver with its own pace. Any message but
those that leave 1.5 reserves may use all of N: ``STORM_SHOWS_US`` = 0.5 s after it was due if N had capacity then, or
else as soon as the whole queue fits into N.
``test_a_service_that_only_throttles_the_excess_gets_all_warnings_that_fit_into_its_rate``
``test_a_line_that_fits_into_the_rate_as_a_whole_may_borrow_the_reserve``

**Messages leave a permit for a storm notice**, which may use the reserve only where the service lends it. For
each notice that is due, the capacity of 20 in the table is one less. Before any is due, and unless the service lends, a
message leaves the last of those 20 permits free for 0.5 s, in which a storm shows. It does so for
``NOTICE_COMES_US`` = 5 s if more than a period's messages wait.
``test_a_storm_is_named_at_once_although_the_node_is_too_busy_to_see_it_for_seconds``

**A receiver with its own pace keeps the rate of its service too**, or several such receivers would be banned together.
``test_receivers_share_the_rate_of_their_service_and_get_back_what_another_has_not_used``

**A rate that the service announces** is kept like any other, over ``ANNOUNCED_PERIOD_S`` = 60 s until an answer shows
the period. So that the first burst does not exceed it, only ``UNTIL_ANNOUNCED`` = 2 attempts a second precede the
first answer.
``test_the_limit_of_rocket_chat_has_the_period_that_its_server_is_set_to``
``test_an_announced_rate_holds_for_a_minute_until_an_answer_shows_its_period``

**An attempt without an answer counts**, from ``ARRIVAL_US`` = 0.5 s after its start, as the message may have arrived.
Its permit is *spent*: the retry reuses it, even if the head of the queue has to wait for capacity. But a dead service
must not fill the rate. So only ``DROPS_COUNTED`` = 2 failures in a row count if they take less than
``OUTAGE_DETECTION_US`` = 2 s, and only one unanswered attempt in a row counts if the rate is less than a message in
``SLOW_RATE_S`` = 20 s.
``test_a_message_and_its_unanswered_attempts_spend_one_permit``
``test_two_dropped_connections_count_against_a_rate_and_one_against_a_slow_rate``

Throttling: the service answers 429
===================================

**A pause stops all messages** if the service documents a limit for the whole destination (``Pace.has_pauses``, as most
chats do). Further requests would prolong the limit or cause a ban. The pause lasts as long as ``Retry-After`` says,
from ``PAUSE_MIN_S`` = 0.5 s to ``PAUSE_MAX_S`` = 600 s. A 429 without a time begins no pause while other attempts are
in flight. The throttled message keeps its place in the queue. But if the service throttles it again as the first
attempt after the pause, it backs off, at least until just after the next pause, so that another message gets to try.
``test_all_groups_and_receivers_wait_as_long_as_one_was_asked_to``
``test_a_retry_after_of_years_is_logged_as_an_error_and_not_obeyed``

**Each new critical alert probes a long pause once**, while more than ``LONG_PAUSE_US`` = 60 s of it are left. A
success ends the pause. Otherwise one wrong header would hold back pages for ten minutes.
``test_a_new_critical_alert_is_tried_in_a_long_pause_and_its_success_ends_the_pause``

**After a 429, a destination that has pauses goes slowly**, or its backlog would be throttled again at once. It has only
as many attempts in flight as were left at the 429, at least one, and one more for every ``SUCCESSES_PER_STEP`` = 10
successes. If the service accepts a message and then throttles again, the queue also keeps ``Pace.after_throttling``,
which is one message a second at Slack. Before that, the rate would hold back a burst that the service may accept, and
that Alertmanager sends. At the kinds whose 429 Alertmanager does not retry, the rate applies at once, and a pause lasts
a second at least. Both limits end with a success after which nothing waits, or when the queue has been idle for
``IDLE_US`` = 2 s.
``test_all_throttled_groups_are_retried_at_the_end_of_the_pause``
``test_only_a_rate_in_advance_counts_from_a_slow_answer``
``test_after_throttling_as_many_go_at_once_as_were_taken_and_one_more_after_ten_successes``

    *Example 2.* Slack answers a warning at 0 s with 429 and ``Retry-After: 30``. A second warning is due at 5 s, and a
    critical alert at 10 s. The critical alert leaves at 30 s, and each warning when the message before it is answered.
    With ``Retry-After: 240`` the critical alert probes at 10 s. If Slack throttles it too, the three leave in the same
    order from 240 s.

**Elsewhere a 429 delays only its own message**, as a gateway may have throttled one team of many. The message backs
off, for at least ``Retry-After``, but only until its group's next flush. At the kinds that Alertmanager retries after
a 429, such as PagerDuty, a new alert ignores ``Retry-After``. At the others, such as webhooks, the retry is a
*throttled retry*. Those have their own queue and leave one by one, as services ban senders that keep asking. After a
success the next leaves at once. After a 429 it waits for ``Retry-After``, or else for a spacing that doubles with each
429 (2, 4, 8 s), but in either case from ``THROTTLED_SPACING_MIN_S`` = 1 s to ``THROTTLED_SPACING_MAX_S`` = 10 s. Each
success multiplies the spacing by ``THROTTLED_SPACING_KEPT`` = 0.9.
``test_a_gateway_that_refuses_one_team_holds_up_no_warning_of_another``
``test_throttled_retries_leave_ever_further_apart_and_closer_again_after_successes``

Failures: an error, or no answer
================================

**A message that has failed backs off**, so as not to hammer a service in trouble: ``FIRST_BACKOFF_S`` = 0.5 s after
its first attempt, then ``BACKOFF_GROWTH`` = 1.5 times as long after each, up to ``BACKOFF_MAX_S`` = 60 s. Each wait is
drawn from half to one and a half times that, and counts from the attempt's start, as in Alertmanager 0.34. So an
attempt that has timed out may be followed at once. A new message does not wait for the back-off of another.
``test_a_retryable_failure_is_tried_again_with_growing_pauses``

**A destination that is down is probed** ``PROBE_S`` = 10 s after its last failure, by ending the back-off of its most
urgent message. A message that got no answer is not used for that, as it may have arrived. The first success of any
node ends the back-offs of the outage, and each node then does its peer wait again. Otherwise pages would sleep for a
minute after the service is back. With a rate, the messages get ``REFILL_US`` = 0.25 s to requeue in order, as
after a reload. After a flush they get ``REQUEUE_S`` = 0.005 s.
``test_a_destination_that_is_down_is_tried_every_ten_seconds_with_the_most_urgent_notification``
``test_after_an_outage_a_repeat_does_not_take_the_permit_of_an_alert_that_is_about_to_line_up_again``

    *Example 3.* A webhook answers 503 from 0 to 100 s. A message that is due at 0 s is tried at about 0, 0.5, 1.3,
    2.4, 4.1, 6.6, 10, 16 and 25 s, and from then on the webhook is probed every 10 s. A second message is due at 50 s,
    and is tried at once. Both leave together between 100 and 110 s, when the first attempt succeeds.

**A failing destination with a rate gets one attempt at a time**, and the next after ``ANSWER_WAIT_US`` = 1 s without
an answer. All nodes try during an outage, and their bursts would exceed the rate together when it ends.
``test_a_failing_destination_with_a_rate_gets_one_attempt_a_second_while_none_is_answered``

**A dead destination**, one with ``DEAD_AFTER`` = 100 failed or throttled attempts in a row, shares one attempt in
``DEAD_SPACING_US`` = 0.005 s with all other dead ones. The retries of thousands of groups would otherwise occupy the
node.
``test_thousands_of_groups_try_a_dead_receiver_so_many_times_a_second_and_delay_no_other``

Attempts in flight: a service that is slow or hangs
==================================================

An attempt waits for its answer until the receiver's ``timeout``. Without one, it waits for the time of its kind
(``receivers/default_timeout.py``), but at most until its group's next flush, and at least 10 s. Then it has failed.
Until then it delays the messages of other groups only by the limits here and above.

**Some services accept only a few concurrent requests** (``Pace.concurrency``), and reject the others. An attempt stops
counting among those after ``HANG_US`` = 10 s without an answer, or a few that hang would hold up all messages.
``test_receivers_share_the_connections_that_a_server_allows``
``test_requests_that_hang_do_not_hold_up_the_others_until_they_time_out``

    *Example 4.* Pushover accepts 2 at once, and the attempts that began at 0 and 4 s hang. Messages that are due at 5
    and 6 s leave at 10 and 14 s, if the first of them hangs too. At a webhook both would leave when they are due.

**Beyond** ``IN_FLIGHT_MAX`` = 2000 **attempts, a destination gets one a second**, or its connections would use up the
memory and the open files. That begins at ``IN_FLIGHT_MIN`` = 100 if the node is short of either, or if the destination
hangs or is dead while the whole node has 2,000 attempts in flight. Attempts from before the last success are not
counted.
``test_a_receiver_that_hangs_holds_so_many_connections_and_no_other_counts_them``
``test_many_receivers_that_begin_to_hang_together_leave_open_files``
``test_a_receiver_gets_only_its_minimum_of_connections_while_the_node_has_none_to_spare``

Peers
=====

**A node leaves a backlog to the peer that works on it**, or both would send the same messages. Whenever a peer delivers
with more messages queued, this node waits its own peer wait from that moment. New critical alerts wait like that only
if the peer has some queued too.
``test_the_backlog_of_a_peer_holds_back_a_critical_alert_only_if_it_has_one``

**After a rate, a pause or the spacing of throttled retries, a node adds its peer wait again**, as those end at the
same moment on all nodes. Here the tenth is not added, so the second node waits 15 s. A node that has delivered after
any peer, and can go on within ``WORKING_NODE_US`` = 5 s of that, adds nothing. The queue polls its node's position
every ``POLL_US`` = 1 s, so a node that has become the first stops waiting. Nor is a peer wait added to the pause for
a throttled message with a new alert, at the kinds that Alertmanager retries after a 429. The first node may be unable
to reach the service, so a duplicate is accepted, as in Alertmanager.
``test_the_second_node_adds_no_peer_wait_to_the_pause_where_alertmanager_retries``
``test_only_the_node_that_works_off_the_line_goes_on_without_a_peer_wait``
``test_a_node_that_becomes_the_first_ends_its_peer_wait_within_a_second``

    *Example 5.* Example 1 runs on three nodes. The first sends everything at the same times, and its entries in the
    notification log end the messages of the others. If it stops at 200 s and is still counted as a member, the second
    node sends the three that are left 15 s later than the first would have: at 315, 375 and 405 s.

**When a peer has had no answer for 10 s, its hanging attempts stop counting against a rate**, as the fault may lie in
that peer's proxy. But the service may only be slow, and would ban a second burst. So this node then makes one attempt
at a time, and waits up to ``PEER_HANGS_US`` = 60 s for each answer, until one succeeds within 10 s.
``test_when_a_node_hangs_its_peer_sends_one_at_a_time_until_it_gets_a_quick_answer``
``test_while_a_peer_hangs_an_attempt_waits_a_minute_for_the_answer_to_the_last``
"""
