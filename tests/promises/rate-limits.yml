All nodes keep a rate limit together: tests/unit/notify/test_limits_of_services.py::test_a_node_counts_the_messages_of_its_peer_against_a_rate
Two URLs of one webhook share its limit: tests/unit/notify/test_limits_of_services.py::test_two_urls_of_one_webhook_share_its_rate
Each chat, bot, webhook and mailbox has its own limit: tests/unit/notify/test_limits_of_services.py::test_each_chat_bot_webhook_and_mailbox_has_its_own_rate
Slack, Webex and a private chat of Telegram have no rate in advance: tests/unit/notify/test_limits_of_services.py::test_slack_webex_and_a_private_chat_of_telegram_have_no_rate_in_advance
Each channel of Slack has its own limit: tests/unit/notify/test_waiting.py::test_a_storm_in_one_channel_holds_up_no_other_channel_of_the_same_url
Slack's edits have a limit apart from its posts: tests/unit/notify/test_scope_of_limits.py::test_slack_pauses_only_the_method_that_it_has_refused
A group of Telegram gets 20 messages a minute: tests/unit/notify/test_limits_of_services.py::test_a_message_beyond_the_rate_of_its_service_waits_for_the_next_period
A webhook of Discord gets 30 messages a minute: tests/unit/notify/test_limits_of_services.py::test_a_message_beyond_the_rate_of_its_service_waits_for_the_next_period
A Teams workflow gets 25 messages in five minutes: tests/unit/notify/test_limits_of_services.py::test_a_message_beyond_the_rate_of_its_service_waits_for_the_next_period
Another address of msteams_configs gets 60 messages in 30 s: tests/unit/notify/test_limits_of_services.py::test_a_message_beyond_the_rate_of_its_service_waits_for_the_next_period
A recipient at WeChat gets 30 messages a minute: tests/unit/notify/test_limits_of_services.py::test_a_message_beyond_the_rate_of_its_service_waits_for_the_next_period
A recipient at WeChat gets 1,000 messages an hour: tests/unit/notify/test_limits_of_services.py::test_a_recipient_at_wechat_gets_a_thousand_messages_in_an_hour
A robot of DingTalk gets 18 messages a minute: tests/unit/notify/test_limits_of_services.py::test_a_message_beyond_the_rate_of_its_service_waits_for_the_next_period
A robot of Feishu gets 100 messages a minute: tests/unit/notify/test_limits_of_services.py::test_a_message_beyond_the_rate_of_its_service_waits_for_the_next_period
A robot of WeCom gets 20 messages a minute: tests/unit/notify/test_limits_of_services.py::test_a_message_beyond_the_rate_of_its_service_waits_for_the_next_period
A mailbox of Microsoft 365 sends 30 mails a minute: tests/unit/notify/test_limits_of_services.py::test_a_message_beyond_the_rate_of_its_service_waits_for_the_next_period
A mailbox of Microsoft 365 sends 3 mails at once: tests/unit/notify/test_limits_of_services.py::test_microsoft_365_gets_three_mails_at_once
After a second 429, Slack, Telegram, Discord, msteams_configs and Feishu keep their second rate: tests/unit/notify/test_limits_of_services.py::test_after_a_second_429_a_service_gets_its_messages_at_its_second_rate
The rooms of a Webex bot share one limit: tests/unit/notify/test_limits_of_services.py::test_the_rooms_of_one_bot_of_webex_share_a_pause
WeChat's limit is for each user, department or tag: tests/unit/notify/test_scope_of_limits.py::test_wechat_counts_for_each_named_recipient
An application of Pushover gets 2 requests at once: tests/unit/notify/test_pace.py::test_receivers_share_the_connections_that_a_server_allows
Another mail account sends 100 mails at once: tests/unit/notify/test_pace.py::test_receivers_share_the_connections_that_a_server_allows
After a rejection, a mail server gets as many connections as it accepted: tests/unit/notify/test_waiting.py::test_a_mail_server_with_three_connections_gets_a_critical_mail_next_and_nothing_that_was_muted
Rocket.Chat gets the rate that its server announces: tests/unit/notify/test_named_limits.py::test_the_limit_of_rocket_chat_has_the_period_that_its_server_is_set_to
The users of one Rocket.Chat server share its limit: tests/unit/notify/test_named_limits.py::test_users_of_one_rocket_chat_server_share_its_limit_and_its_queue
At a gateway, another login, query, token or header has its own limit and pause: tests/unit/notify/test_teams_behind_one_address.py::test_a_gateway_that_throttles_one_team_serves_another_at_once
A URL of Discord, DingTalk, Feishu or WeCom has that service's limit under any kind: tests/unit/notify/test_limits_of_services.py::test_the_url_of_a_service_has_its_rate_under_another_kind
The URL of a Slack webhook has Slack's limit under any kind: tests/unit/notify/test_limits_of_services.py::test_a_webhook_with_a_url_of_slack_keeps_the_pause_and_the_rate_of_slack
A Teams workflow has its limit under both kinds for Teams and under a webhook with a card: tests/unit/notify/test_limits_of_services.py::test_a_workflow_has_its_rate_under_each_kind_that_sends_it_a_card
A pace adds a limit: tests/unit/notify/test_pace.py::test_a_receivers_own_pace_replaces_that_of_its_service
The pace off removes the built-in limit: tests/unit/notify/test_limits_of_services.py::test_a_pace_replaces_the_rate_of_its_service_if_it_is_a_fifth_higher_or_off
A pace that is a fifth higher replaces the built-in limit: tests/unit/notify/test_limits_of_services.py::test_a_pace_replaces_the_rate_of_its_service_if_it_is_a_fifth_higher_or_off
A pace that is less than a fifth higher leaves the built-in limit: tests/unit/notify/test_limits_of_services.py::test_a_pace_replaces_the_rate_of_its_service_if_it_is_a_fifth_higher_or_off
The pace of a receiver with several kinds replaces no built-in limit: tests/unit/notify/test_limits_of_services.py::test_the_pace_of_a_receiver_with_two_kinds_does_not_raise_the_rate_of_a_service
Each receiver counts its own pace: tests/unit/notify/test_limits_of_services.py::test_each_receiver_counts_its_own_pace
At Slack, a pace counts edits and posts together: tests/unit/notify/test_scope_of_limits.py::test_a_pace_counts_the_edits_and_the_posts_of_slack_together
After a 429 of a chat, all that shares the limit waits as long as the service asks: tests/unit/notify/test_services_behind_addresses.py::test_retry_after_pauses_as_long_and_as_much_as_the_service_documents
Throttling pauses all mails of a mailbox at Microsoft 365: tests/unit/notify/test_limits_of_services.py::test_a_throttled_mail_pauses_the_others_only_at_microsoft_365
A pause lasts ten minutes at most: tests/unit/notify/test_pace.py::test_a_retry_after_of_years_is_logged_as_an_error_and_not_obeyed
After a 429 of any other service, only that notification waits: tests/unit/notify/test_services_behind_addresses.py::test_retry_after_pauses_as_long_and_as_much_as_the_service_documents
After a 429 of SNS, only that notification waits: tests/unit/notify/test_limits_of_services.py::test_a_throttled_notification_holds_up_no_other_at_sns_or_a_mail_server
After another mail server has throttled a mail, only that notification waits: tests/unit/notify/test_limits_of_services.py::test_a_throttled_notification_holds_up_no_other_at_sns_or_a_mail_server
A throttled notification waits at most until its group's next flush: tests/unit/notify/test_scope_of_limits.py::test_a_named_time_delays_a_first_notification_only_until_alertmanager_would_try
At PagerDuty, Opsgenie, incident.io and Jira, a new alert is retried without the wait of a 429: tests/unit/notify/test_services_behind_addresses.py::test_retry_after_pauses_as_long_and_as_much_as_the_service_documents
At SNS, a new alert is retried without the wait of a 429: tests/unit/notify/test_limits_of_services.py::test_throttled_new_alerts_wait_only_for_their_back_off_at_sns_or_a_mail_server
At another mail server, a throttled new alert is retried after only its back-off: tests/unit/notify/test_limits_of_services.py::test_throttled_new_alerts_wait_only_for_their_back_off_at_sns_or_a_mail_server
After a 429 of Pushover, the notification waits until the next flush: tests/unit/notify/test_scope_of_limits.py::test_pushover_is_asked_once_in_a_flush_when_the_quota_of_the_month_is_used_up
After a 429 of Pushover, the fallback is notified at once: tests/unit/notify/test_limits_of_services.py::test_a_fallback_is_notified_at_once_when_the_quota_of_pushover_is_used_up
New alerts go first, then resolutions, then repeats: tests/unit/notify/test_waiting.py::test_the_order_is_newly_firing_then_resolved_then_repeated_and_within_each_by_severity
Alerts that were resolved unnotified go last: tests/unit/notify/test_what_goes_first.py::test_a_critical_alert_that_was_resolved_unnotified_goes_behind_a_repeat
The label severity ranks notifications as the table says: tests/unit/notify/test_what_goes_first.py::test_each_severity_has_its_rank_in_any_letter_case
A severity has its rank in any letter case: tests/unit/notify/test_what_goes_first.py::test_each_severity_has_its_rank_in_any_letter_case
Each minute of waiting raises a notification by one rank: tests/unit/notify/test_what_goes_first.py::test_a_minute_of_waiting_makes_up_for_one_rank
Channels or threads behind one limit take turns: tests/unit/notify/test_teams_behind_one_address.py::test_a_team_that_shares_a_rate_with_a_storm_hears_within_one_period
For kinds that are no chats, the receivers take turns: tests/unit/notify/test_teams_behind_one_address.py::test_a_team_that_shares_a_rate_with_a_storm_hears_within_one_period
A fifth of a rate is reserved for new critical alerts: tests/unit/notify/test_reserves.py::test_critical_alerts_get_the_last_fifth_of_a_rate_and_further_ones_the_next_period
Critical alerts beyond the reserve wait for the next period: tests/unit/notify/test_reserves.py::test_critical_alerts_get_the_last_fifth_of_a_rate_and_further_ones_the_next_period
Other new alerts may use the reserve of a service that only throttles the excess: tests/unit/notify/test_scope_of_limits.py::test_a_service_that_only_throttles_the_excess_gets_all_warnings_that_fit_into_its_rate
With a pace, no other alert uses the reserve: tests/unit/notify/test_reserves.py::test_a_pace_keeps_the_reserve_from_warnings_at_a_service_that_would_lend_it
A channel gets a notice if more messages are queued than one period allows: tests/unit/notify/test_storm_notices.py::test_a_notice_takes_a_place_in_the_first_period_and_is_not_repeated_without_changes
A queue that fits into one period gets no notice: tests/unit/notify/test_storm_notices.py::test_there_is_no_notice_of_a_short_queue_or_where_the_key_is_off
A notice counts against the rate: tests/unit/notify/test_storm_notices.py::test_a_notice_takes_a_place_in_the_first_period_and_is_not_repeated_without_changes
An outage causes no notice: tests/unit/notify/test_storm_notices.py::test_an_outage_causes_no_notice
A short queue that more urgent messages keep passing gets a notice after one period: tests/unit/notify/test_storm_notices.py::test_a_short_queue_that_more_urgent_messages_keep_passing_gets_a_notice_after_one_period
A notice counts the firing alerts of a name whether they are queued or not: tests/unit/notify/test_storm_notice_texts.py::test_a_name_is_counted_with_its_alerts_that_the_channel_got_long_ago
A notice counts a muted alert of which the channel was notified: tests/unit/notify/test_storm_notice_texts.py::test_a_muted_alert_counts_if_the_channel_was_notified_of_it_but_adds_no_name
A notice counts a muted alert if others of its name are resolved: tests/unit/notify/test_storm_notice_texts.py::test_a_name_is_not_only_resolved_while_an_alert_fires_that_was_muted_from_its_start
A muted alert adds no name to a notice: tests/unit/notify/test_storm_notice_texts.py::test_a_muted_alert_counts_if_the_channel_was_notified_of_it_but_adds_no_name
A notice counts resolved alerts whose resolution the channel has not got: tests/unit/notify/test_storm_notice_texts.py::test_a_short_notice_has_the_worst_severity_first_and_each_name_with_its_counts
Without send_resolved, a notice counts no resolved alert that the channel got as firing: tests/unit/notify/test_storm_notice_texts.py::test_a_channel_without_send_resolved_reads_of_no_resolution
Without send_resolved, a notice counts as resolved the alerts that the channel never got: tests/unit/notify/test_storm_notice_texts.py::test_without_send_resolved_a_notice_counts_as_resolved_the_alerts_that_the_channel_never_got
A notice shows a name only if the channel's messages do: tests/unit/notify/test_storm_that_is_over.py::test_an_alert_whose_name_the_notice_withholds_is_sent_by_itself
A notice shows a severity only if the channel's messages do: tests/unit/notify/test_storm_notice_texts.py::test_a_notice_shows_only_what_the_template_shows
A notice shows the link only if the channel's messages do: tests/unit/notify/test_storm_notice_texts.py::test_a_notice_shows_only_what_the_template_shows
There is no notice if the messages show no name: tests/unit/notify/test_storm_notice_texts.py::test_there_is_no_notice_if_the_template_shows_no_name
A name that only some messages show is counted with all its alerts: tests/unit/notify/test_storm_notice_texts.py::test_a_name_is_listed_although_its_first_groups_have_other_names_too_and_so_show_none
A long notice has its new names first: tests/unit/notify/test_storm_notice_texts.py::test_a_long_notice_has_its_new_names_first_and_writes_equal_counts_once
A long notice writes equal counts once: tests/unit/notify/test_storm_notice_texts.py::test_a_long_notice_has_its_new_names_first_and_writes_equal_counts_once
Names that do not fit come in the next notice: tests/unit/notify/test_storm_notices.py::test_names_that_did_not_fit_go_first_in_the_next_period
The period of notices is at least 30 s: tests/unit/notify/test_storm_notices.py::test_notices_are_at_least_30_s_and_two_messages_apart
The period of notices is at least two messages: tests/unit/notify/test_storm_notices.py::test_notices_are_at_least_30_s_and_two_messages_apart
The period of notices is a minute if the rate is kept only after a 429: tests/unit/notify/test_storm_notices.py::test_notices_are_a_minute_apart_where_a_rate_is_kept_only_after_a_429
A channel gets one notice in a period: tests/unit/notify/test_storm_notices.py::test_notices_are_at_least_30_s_and_two_messages_apart
Each channel, room or topic gets its own notice: tests/unit/notify/test_storm_notices.py::test_each_channel_of_a_destination_gets_the_notice_of_its_own_alerts
The whole cluster sends one notice: tests/unit/notify/test_storm_notices.py::test_three_nodes_send_one_notice
A notice is sent only if it has changes: tests/unit/notify/test_storm_notices.py::test_a_notice_takes_a_place_in_the_first_period_and_is_not_repeated_without_changes
The next node sends the notices if a node dies: tests/unit/notify/test_storm_notices.py::test_the_second_node_sends_the_next_notice_after_a_crash_of_the_first
The notices of many channels take about a fifth of their rate: tests/unit/notify/test_storm_notices.py::test_the_notices_of_many_channels_leave_most_permits_to_the_messages
A channel with one queued message gets no notice: tests/unit/notify/test_storm_notices.py::test_a_channel_with_one_queued_message_gets_no_notice_beside_the_storm_of_another
A notice goes before all messages but new critical alerts: tests/unit/notify/test_storm_notices.py::test_under_a_pace_of_fewer_than_ten_messages_the_first_notice_opens_the_second_period
A notice leaves the reserve to critical alerts: tests/unit/notify/test_storm_notices.py::test_a_notice_leaves_the_last_permit_to_a_critical_alert
Other messages leave a notice a place in the period: tests/unit/notify/test_storm_notices.py::test_a_notice_takes_a_place_in_the_first_period_and_is_not_repeated_without_changes
If critical alerts fill the period, the notice opens the next one: tests/unit/notify/test_storm_notices.py::test_behind_critical_alerts_a_notice_takes_no_permit_of_this_period_and_one_of_the_next
The key storm_notices false keeps a receiver's alerts out of all notices: tests/unit/notify/test_storm_notices.py::test_a_notice_names_nothing_of_a_receiver_whose_key_is_off
A notice replaces the queued messages of alerts that are long resolved: tests/unit/notify/test_storm_that_is_over.py::test_a_notice_replaces_what_does_not_fit_into_the_next_period_and_nothing_counts_as_lost
A message is replaced only a group_interval after its alerts were resolved: tests/unit/notify/test_storm_that_is_over.py::test_nothing_is_replaced_within_a_group_interval_of_its_resolution
Messages are replaced only if more are queued than one period takes: tests/unit/notify/test_storm_that_is_over.py::test_nothing_is_replaced_while_one_period_takes_what_is_over
The first messages in the queue, which fit into the next period, are not replaced: tests/unit/notify/test_storm_that_is_over.py::test_a_notice_replaces_what_does_not_fit_into_the_next_period_and_nothing_counts_as_lost
A message is replaced only if the notice shows the names of its alerts: tests/unit/notify/test_storm_that_is_over.py::test_an_alert_whose_name_the_notice_withholds_is_sent_by_itself
A message is replaced only if the notice has arrived: tests/unit/notify/test_storm_that_is_over.py::test_a_notice_that_is_rejected_replaces_nothing
A notice ends with the number of alerts that get no message: tests/unit/notify/test_storm_that_is_over.py::test_a_notice_replaces_what_does_not_fit_into_the_next_period_and_nothing_counts_as_lost
A replaced alert does not count as lost: tests/unit/notify/test_storm_that_is_over.py::test_a_notice_replaces_what_does_not_fit_into_the_next_period_and_nothing_counts_as_lost
A replaced alert starts no fallback: tests/unit/notify/test_storm_that_is_over.py::test_the_fallback_is_not_notified_of_a_replaced_alert
A replaced alert is notified if it fires again: tests/unit/notify/test_storm_that_is_over.py::test_an_alert_that_fires_again_is_news
Explain says that a notice has named a replaced alert: tests/unit/notify/test_storm_that_is_over.py::test_the_next_process_does_not_send_it_and_explains_it_without_a_history
The history has a replaced alert as unannounced, with the cause named_as_over: tests/unit/notify/test_storm_that_is_over.py::test_the_history_has_a_replaced_alert_as_unannounced
An alert that only expires is sent by itself: tests/unit/notify/test_storm_that_is_over.py::test_an_event_that_only_expires_is_sent_by_itself
An alert that waits for an outage is sent by itself: tests/unit/notify/test_storm_that_is_over.py::test_an_alert_that_waits_for_an_outage_is_sent_by_itself
No notice replaces a message to a fallback: tests/unit/notify/test_storm_that_is_over.py::test_a_notice_replaces_no_message_to_a_fallback
An alert that the channel got as firing gets its resolution despite a notice: tests/unit/notify/test_storm_that_is_over.py::test_a_notice_replaces_what_does_not_fit_into_the_next_period_and_nothing_counts_as_lost
