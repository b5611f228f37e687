# Alerts about amfast nodes that Prometheus scrapes as the job "alertmanager".
# docs/monitoring.md says how to load them, and docs/troubleshooting.md what to do when they fire.
groups:
- name: amfast
  rules:
  - alert: AmfastDiskFailing
    expr: max by (job, instance) ({__name__=~"amfast_(alerts|nflog|silences)_disk_failing", job="alertmanager"}) == 1
    for: 2m
    labels: {severity: critical}
    annotations:
      summary: '{{ $labels.instance }} cannot write to its disk'
      description: >-
        What has changed since is only in memory: a restart would lose silences and notify again. The log names the file and
        the error. The node writes everything as soon as the disk takes it.
  - alert: AmfastSenderRefused
    expr: sum by (job, instance) (increase(amfast_http_requests_refused_total{job="alertmanager", permission="send"}[5m])) > 0
    for: 10m
    labels: {severity: critical}
    annotations:
      summary: '{{ $labels.instance }} keeps refusing the alerts of a sender'
      description: Nobody is told of them. The log has the address of the sender, which lacks a token or the permission send.
  - alert: AmfastIntegrationFailing  # group it by service_hash: see README.md
    expr: max by (job, service_hash, receiver, integration, index) (amfast_integration_failing_seconds{job="alertmanager"}) > 120
    labels: {severity: critical}
    annotations:
      summary: 'Notifications to {{ $labels.receiver }} through {{ $labels.integration }} are failing'
      description: >-
        This goes on until one is delivered, or the integration's configuration changes. amfast-tool cluster shows the
        error. Route this alert to another service, or it fails too.
  - alert: AmfastNotificationLost
    expr: sum by (job, integration) (increase(amfast_notifications_lost_total{job="alertmanager"}[15m])) > 0
    labels: {severity: critical}
    annotations:
      summary: A notification through {{ $labels.integration }} never arrived, and its alerts have resolved
      description: It is not tried again. amfast-tool cluster names the receiver, the group and the error.
  - alert: AmfastSafetyNetCatchesNothing
    expr: max by (job) (amfast_config_safety_net_holes{job="alertmanager"}) > 0
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: A heartbeat, a fallback or an entry of amfast.yml catches nothing
      description: amfast-tool cluster says which. A receiver that was renamed in only one of the files can cause this.
  - alert: AmfastFileMissing
    expr: max by (job, instance) (amfast_config_missing_files{job="alertmanager"}) > 0
    for: 2m
    labels: {severity: critical}
    annotations:
      summary: '{{ $labels.instance }} lacks a file that an integration needs'
      description: The next notification of that integration from this node will fail. amfast-tool cluster names the file.
  - alert: AmfastConfigurationsDiffer
    expr: >-
      count by (job) (count_values by (job) ("config_hash", amfast_config_hash{job="alertmanager"})) > 1
      and count by (job) (count_values by (job) ("config_hash", alertmanager_config_hash{job="alertmanager"})) == 1
    for: 20m
    labels: {severity: critical}
    annotations:
      summary: The nodes of {{ $labels.job }} have different files amfast.yml
      description: Fallbacks, escalations and heartbeats then depend on which node notifies.
  - alert: AmfastVersionsDiffer
    expr: count by (job) (count by (job, version) (alertmanager_build_info{job="alertmanager", version=~".*amfast.*"})) > 1
    for: 6h
    labels: {severity: warning}
    annotations:
      summary: The nodes of {{ $labels.job }} have different versions of amfast
      description: An upgrade has not reached all of them. amfast-tool cluster names the nodes.
  - alert: AmfastHistoryFailing
    expr: max by (job, instance) (amfast_history_failing{job="alertmanager"}) == 1
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: '{{ $labels.instance }} cannot write its history'
      description: It notifies as before, but explain and replay will lack this time. The log has the error.
  - alert: AmfastNotificationsWait
    expr: max by (job, integration) (amfast_notifications_waiting{job="alertmanager"}) > 0
    for: 6m
    labels: {severity: warning}
    annotations:
      summary: '{{ $value }} notifications wait for the rate limit of {{ $labels.integration }}'
      description: >-
        The service takes no more, so alerts are notified late. amfast-tool cluster names the receiver if firing alerts
        wait. Route this alert to another service, or it waits too.
  - alert: AmfastNotificationsDuplicated
    # The duplicates of one restart or network fault leave the range before the wait is over.
    expr: sum by (job) (increase(amfast_notifications_duplicated_total{job="alertmanager"}[30m])) > 0
    for: 40m
    labels: {severity: warning}
    annotations:
      summary: The same notifications keep being sent again
      description: The label cause of amfast_notifications_duplicated_total has the likely cause, and amfast-tool cluster the remedy.
  - alert: AmfastAlertsNotShared
    expr: >-
      min by (job, instance) (amfast_shared_alerts_peer{job="alertmanager"}) == 0
      and on (job, instance) amfast_shared_alerts_enabled == 1
    for: 30m
    labels: {severity: warning}
    annotations:
      summary: '{{ $labels.instance }} gets no alerts from a member of its cluster'
      description: >-
        An alert that reaches only that member is lost with it. amfast-tool cluster says why. A Go Alertmanager never
        shares, so leave this rule out while one is a member.
  - alert: AmfastAlertsDiffer
    expr: max by (job) (amfast_shared_alerts_differing_peers{job="alertmanager"}) > 0
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: The firing alerts of the nodes stay different, although they share them
      description: amfast-tool cluster names the nodes. A limit per alertname, or an alert that is too large, can cause this.
  - alert: AmfastFileDamaged
    expr: >-
      max by (job, instance) ({__name__=~"amfast_(alerts|nflog|silences)_damaged_files_total", job="alertmanager"}) > 0
      and on (job, instance) time() - process_start_time_seconds{job="alertmanager"} < 86400
    labels: {severity: warning}
    annotations:
      summary: '{{ $labels.instance }} found a damaged file when it started'
      description: >-
        It took what could be read, and kept the file beside the others under another name; the log says which. See whether
        silences are missing. This alert ends a day after the start.
  - alert: AmfastJournalGrows
    expr: max by (job, instance) ({__name__=~"amfast_(nflog|silences)_journal_size_bytes", job="alertmanager"}) > 256e6
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: '{{ $labels.instance }} does not get to replace a journal by a snapshot'
      description: 'It has {{ $value | humanize1024 }}B, which take room on the disk, and time at the next start.'

- name: alertmanager  # the alertmanager-mixin has rules like these: take one or the other
  rules:
  - alert: AlertmanagerDown
    expr: up{job="alertmanager"} == 0
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: '{{ $labels.instance }} cannot be scraped'
      description: The other nodes of the cluster notify in its place, as long as there is one.
  - alert: AlertmanagerRestarts
    expr: changes(process_start_time_seconds{job="alertmanager"}[15m]) > 2
    labels: {severity: warning}
    annotations:
      summary: '{{ $labels.instance }} was restarted {{ $value }} times in 15 minutes'
  - alert: AlertmanagerReloadFailed
    expr: max_over_time(alertmanager_config_last_reload_successful{job="alertmanager"}[5m]) == 0
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: '{{ $labels.instance }} goes on with an old configuration'
      description: The new one has an error; the log, and the answer to the reload, have its line.
  - alert: AlertmanagerConfigurationsDiffer
    expr: count by (job) (count_values by (job) ("config_hash", alertmanager_config_hash{job="alertmanager"})) > 1
    for: 20m
    labels: {severity: critical}
    annotations:
      summary: The nodes of {{ $labels.job }} have different configurations
      description: Each alert is told by one of them, so who hears of it depends on which one that is.
  - alert: AlertmanagerMembersMissing
    expr: >-
      max_over_time(alertmanager_cluster_members{job="alertmanager"}[5m])
      < on (job) group_left count by (job) (max_over_time(up{job="alertmanager"}[5m]))
    for: 10m
    labels: {severity: critical}
    annotations:
      summary: '{{ $labels.instance }} sees only {{ $value }} nodes of its cluster'
      description: Nodes that do not see each other all notify. The port of the gossip needs UDP and TCP.
  - alert: AlertmanagerNotificationsFail
    # The rate outlasts a failure, and counts what a 429 has only queued. So a node that counts its losses apart, as
    # amfast does, is left out unless the integration is failing now.
    expr: >-
      sum by (job, instance, integration) (rate(alertmanager_notifications_failed_total{job="alertmanager"}[15m]))
      / sum by (job, instance, integration) (rate(alertmanager_notifications_total{job="alertmanager"}[15m])) > 0.01
      unless on (job, instance, integration)
      (amfast_notifications_lost_total unless on (job, instance, integration) amfast_integration_failing_seconds)
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: '{{ $labels.instance }} fails to notify through {{ $labels.integration }}'
      description: >-
        {{ $value | humanizePercentage }} of the notifications were given up. /api/v2/receivers tells of each integration what
        went wrong last.
  - alert: AlertmanagerRefusesAlerts
    expr: increase(alertmanager_alerts_invalid_total{job="alertmanager"}[15m]) > 0
    for: 20m
    labels: {severity: warning}
    annotations:
      summary: '{{ $labels.instance }} is sent alerts that are invalid'
      description: Nobody is told of them. The answers say what is wrong, which Prometheus writes to its log.
  - alert: AlertmanagerDropsAlerts
    expr: sum without (alertname) (increase(alertmanager_alerts_limited_total{job="alertmanager"}[15m])) > 0
    labels: {severity: warning}
    annotations:
      summary: '{{ $labels.instance }} has more alerts of one name than it may keep'
      description: Nobody is told of the others. The limit is --alerts.per-alertname-limit, or the node's memory.
  - alert: AmfastRefusesFlood
    # The series begins with the first refusal, which increase() alone would miss. A failed scrape is no beginning.
    expr: >-
      increase(amfast_flood_refused_alerts_total{job="alertmanager"}[5m]) > 0
      or (amfast_flood_refused_alerts_total{job="alertmanager"}
      unless amfast_flood_refused_alerts_total == last_over_time(amfast_flood_refused_alerts_total[1d] offset 5m))
    labels: {severity: critical}
    annotations:
      summary: '{{ $labels.instance }} is short of memory, and refuses new alerts of {{ $labels.flood }}'
      description: >-
        Nobody is told of those, and other alerts are notified as usual. Correct the rule that makes them, drop them
        with alert_relabel_configs, or give the node more memory.

- name: senders  # Prometheus has to scrape itself for this
  rules:
  - alert: PrometheusDropsAlerts
    # Where the counter has a series for each node, what only some of them miss is not lost.
    expr: min without (alertmanager) (increase(prometheus_notifications_dropped_total[5m])) > 0
    labels: {severity: critical}
    annotations:
      summary: Prometheus drops alerts before they reach any node
      description: >-
        Nobody is told of those from {{ $labels.instance }}, or they are notified as resolved while they fire. Its log says
        whether its queue was full or no node answered. For a full queue, raise --alertmanager.notification-queue-capacity,
        or correct the rule that makes so many alerts.
