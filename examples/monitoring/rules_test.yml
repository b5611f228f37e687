# promtool test rules rules_test.yml
rule_files: [rules.yml]
evaluation_interval: 1m

tests:
- name: healthy nodes alert nobody
  interval: 1m
  input_series:
  - {series: 'up{job="alertmanager", instance="a"}', values: '1x60'}
  - {series: 'up{job="alertmanager", instance="b"}', values: '1x60'}
  - {series: 'process_start_time_seconds{job="alertmanager", instance="a"}', values: '0x60'}
  - {series: 'amfast_alerts_disk_failing{job="alertmanager", instance="a"}', values: '0x60'}
  - {series: 'amfast_nflog_disk_failing{job="alertmanager", instance="a"}', values: '0x60'}
  - {series: 'amfast_silences_damaged_files_total{job="alertmanager", instance="a"}', values: '0x60'}
  - {series: 'amfast_silences_journal_size_bytes{job="alertmanager", instance="a"}', values: '0+1000x60'}
  - {series: 'alertmanager_config_last_reload_successful{job="alertmanager", instance="a"}', values: '1x60'}
  - {series: 'alertmanager_config_hash{job="alertmanager", instance="a"}', values: '7x60'}
  - {series: 'alertmanager_config_hash{job="alertmanager", instance="b"}', values: '7x60'}
  - {series: 'alertmanager_cluster_members{job="alertmanager", instance="a"}', values: '2x60'}
  - {series: 'alertmanager_cluster_members{job="alertmanager", instance="b"}', values: '2x60'}
  - {series: 'alertmanager_notifications_total{job="alertmanager", instance="a", integration="slack"}', values: '0+5x60'}
  - {series: 'alertmanager_notifications_failed_total{job="alertmanager", instance="a", integration="slack", reason="other"}', values: '0x60'}
  - {series: 'alertmanager_alerts_invalid_total{job="alertmanager", instance="a", version="v2"}', values: '3x60'}
  promql_expr_test:
  - {expr: ALERTS, eval_time: 1h, exp_samples: []}

- name: the disk of a node fails for one of its files
  interval: 1m
  input_series:
  - {series: 'amfast_alerts_disk_failing{job="alertmanager", instance="a"}', values: '0x10'}
  - {series: 'amfast_nflog_disk_failing{job="alertmanager", instance="a"}', values: '0 0 1x8'}
  alert_rule_test:
  - {alertname: AmfastDiskFailing, eval_time: 3m, exp_alerts: []}
  promql_expr_test:
  - expr: ALERTS{alertstate="firing"}
    eval_time: 5m
    exp_samples:
    - labels: 'ALERTS{alertname="AmfastDiskFailing", alertstate="firing", instance="a", job="alertmanager", severity="critical"}'
      value: 1

- name: notifications wait for the rate of a service
  interval: 1m
  input_series:
  - {series: 'amfast_notifications_waiting{job="alertmanager", instance="a", integration="msteamsv2"}', values: '0 35x10'}
  - {series: 'amfast_notifications_waiting{job="alertmanager", instance="b", integration="msteamsv2"}', values: '0 35x10'}
  - {series: 'amfast_notifications_waiting{job="alertmanager", instance="a", integration="slack"}', values: '0 90 30 0x8'}
  promql_expr_test:
  - expr: ALERTS{alertstate="firing"}
    eval_time: 8m
    exp_samples:
    - labels: 'ALERTS{alertname="AmfastNotificationsWait", alertstate="firing", integration="msteamsv2", job="alertmanager", severity="warning"}'
      value: 1

- name: a damaged file is told for a day
  interval: 1h
  input_series:
  - {series: 'amfast_silences_damaged_files_total{job="alertmanager", instance="a"}', values: '1x30'}
  - {series: 'process_start_time_seconds{job="alertmanager", instance="a"}', values: '0x30'}
  promql_expr_test:
  - expr: ALERTS{alertstate="firing"}
    eval_time: 23h
    exp_samples:
    - labels: 'ALERTS{alertname="AmfastFileDamaged", alertstate="firing", instance="a", job="alertmanager", severity="warning"}'
      value: 1
  - {expr: ALERTS, eval_time: 25h, exp_samples: []}

- name: a journal is never replaced
  interval: 1m
  input_series:
  - {series: 'amfast_nflog_journal_size_bytes{job="alertmanager", instance="a"}', values: '0 536870912x20'}
  alert_rule_test:
  - alertname: AmfastJournalGrows
    eval_time: 15m
    exp_alerts:
    - exp_labels: {instance: a, job: alertmanager, severity: warning}
      exp_annotations:
        summary: a does not get to replace a journal by a snapshot
        description: It has 512MiB, which take room on the disk, and time at the next start.

- name: one of two nodes is down, and the other is alone
  interval: 1m
  input_series:
  - {series: 'up{job="alertmanager", instance="a"}', values: '1x30'}
  - {series: 'up{job="alertmanager", instance="b"}', values: '1 0x30'}
  - {series: 'alertmanager_cluster_members{job="alertmanager", instance="a"}', values: '2 1x30'}
  promql_expr_test:
  - expr: ALERTS{alertstate="firing"}
    eval_time: 25m
    exp_samples:
    - labels: 'ALERTS{alertname="AlertmanagerDown", alertstate="firing", instance="b", job="alertmanager", severity="critical"}'
      value: 1
    - labels: 'ALERTS{alertname="AlertmanagerMembersMissing", alertstate="firing", instance="a", job="alertmanager", severity="critical"}'
      value: 1

- name: a reload fails on one node, so that two configurations are in force
  interval: 1m
  input_series:
  - {series: 'alertmanager_config_last_reload_successful{job="alertmanager", instance="a"}', values: '1x5 0x40'}
  - {series: 'alertmanager_config_hash{job="alertmanager", instance="a"}', values: '7x45'}
  - {series: 'alertmanager_config_hash{job="alertmanager", instance="b"}', values: '7x5 8x40'}
  promql_expr_test:
  - expr: ALERTS{alertstate="firing"}
    eval_time: 40m
    exp_samples:
    - labels: 'ALERTS{alertname="AlertmanagerReloadFailed", alertstate="firing", instance="a", job="alertmanager", severity="critical"}'
      value: 1
    - labels: 'ALERTS{alertname="AlertmanagerConfigurationsDiffer", alertstate="firing", job="alertmanager", severity="critical"}'
      value: 1

- name: the outage of one service is one group of alerts, with one for each integration of the whole cluster
  interval: 1m
  input_series:
  - {series: 'amfast_integration_failing_seconds{job="alertmanager", instance="a", receiver="db", integration="slack", index="0", service_hash="5e"}', values: '0+60x10'}
  - {series: 'amfast_integration_failing_seconds{job="alertmanager", instance="b", receiver="db", integration="slack", index="0", service_hash="5e"}', values: '0+60x10'}
  - {series: 'amfast_integration_failing_seconds{job="alertmanager", instance="b", receiver="web", integration="slack", index="0", service_hash="5e"}', values: '0+60x10'}
  promql_expr_test:
  - expr: ALERTS{alertstate="firing"}
    eval_time: 1m
    exp_samples: []
  - expr: count by (alertname, service_hash) (ALERTS{alertstate="firing"})
    eval_time: 4m
    exp_samples:
    - {labels: '{alertname="AmfastIntegrationFailing", service_hash="5e"}', value: 2}

- name: what else fails the health of the cluster has a rule
  interval: 1m
  input_series:
  - {series: 'alertmanager_config_hash{job="alertmanager", instance="a"}', values: '7x400'}
  - {series: 'alertmanager_config_hash{job="alertmanager", instance="b"}', values: '7x400'}
  - {series: 'amfast_config_hash{job="alertmanager", instance="a"}', values: '8x400'}
  - {series: 'amfast_config_hash{job="alertmanager", instance="b"}', values: '9x400'}
  - {series: 'amfast_config_safety_net_holes{job="alertmanager", instance="a"}', values: '1x400'}
  - {series: 'amfast_config_missing_files{job="alertmanager", instance="a"}', values: '1x400'}
  - {series: 'amfast_history_failing{job="alertmanager", instance="a"}', values: '1x400'}
  - {series: 'alertmanager_build_info{job="alertmanager", instance="a", version="0.33.1+amfast.1"}', values: '1x400'}
  - {series: 'alertmanager_build_info{job="alertmanager", instance="b", version="0.33.1+amfast.2"}', values: '1x400'}
  promql_expr_test:
  - expr: count by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 390m
    exp_samples:
    - {labels: '{alertname="AmfastConfigurationsDiffer"}', value: 1}
    - {labels: '{alertname="AmfastSafetyNetCatchesNothing"}', value: 1}
    - {labels: '{alertname="AmfastFileMissing"}', value: 1}
    - {labels: '{alertname="AmfastHistoryFailing"}', value: 1}
    - {labels: '{alertname="AmfastVersionsDiffer"}', value: 1}

- name: nodes that should share alerts and do not are reported, but none that has sharing off
  interval: 1m
  input_series:
  - {series: 'amfast_shared_alerts_peer{job="alertmanager", instance="a", peer="b"}', values: '0x40'}
  - {series: 'amfast_shared_alerts_peer{job="alertmanager", instance="b", peer="a"}', values: '0x40'}
  - {series: 'amfast_shared_alerts_enabled{job="alertmanager", instance="a"}', values: '1x40'}
  - {series: 'amfast_shared_alerts_enabled{job="alertmanager", instance="b"}', values: '0x40'}
  - {series: 'amfast_shared_alerts_differing_peers{job="alertmanager", instance="a"}', values: '1x40'}
  promql_expr_test:
  - expr: ALERTS{alertstate="firing"}
    eval_time: 35m
    exp_samples:
    - labels: 'ALERTS{alertname="AmfastAlertsNotShared", alertstate="firing", instance="a", job="alertmanager", severity="warning"}'
      value: 1
    - labels: 'ALERTS{alertname="AmfastAlertsDiffer", alertstate="firing", job="alertmanager", severity="warning"}'
      value: 1

- name: notifications fail, alerts are invalid or too many, and the node restarts
  interval: 1m
  input_series:
  - {series: 'alertmanager_notifications_total{job="alertmanager", instance="a", integration="slack"}', values: '0+10x40'}
  - {series: 'alertmanager_notifications_failed_total{job="alertmanager", instance="a", integration="slack", reason="clientError"}', values: '0+1x40'}
  - {series: 'alertmanager_notifications_failed_total{job="alertmanager", instance="a", integration="slack", reason="other"}', values: '0+4x40'}
  - {series: 'alertmanager_alerts_invalid_total{job="alertmanager", instance="a", version="v2"}', values: '0+1x40'}
  - {series: 'alertmanager_alerts_limited_total{job="alertmanager", instance="a", alertname="A"}', values: '0+1x40'}
  - {series: 'alertmanager_alerts_limited_total{job="alertmanager", instance="a", alertname="B"}', values: '0+1x40'}
  - {series: 'process_start_time_seconds{job="alertmanager", instance="a"}', values: '0+60x40'}
  alert_rule_test:
  - alertname: AlertmanagerNotificationsFail
    eval_time: 30m
    exp_alerts:
    - exp_labels: {instance: a, integration: slack, job: alertmanager, severity: critical}
      exp_annotations:
        summary: a fails to notify through slack
        description: >-
          50% of the notifications were given up. /api/v2/receivers tells of each integration what went wrong last.
  promql_expr_test:
  - expr: sum by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 35m
    exp_samples:
    - {labels: '{alertname="AlertmanagerNotificationsFail"}', value: 1}
    - {labels: '{alertname="AlertmanagerRefusesAlerts"}', value: 1}
    - {labels: '{alertname="AlertmanagerDropsAlerts"}', value: 1}
    - {labels: '{alertname="AlertmanagerRestarts"}', value: 1}

- name: one flood is refused all at once, and another goes on
  interval: 1m
  input_series:
  - {series: 'amfast_flood_refused_alerts_total{job="alertmanager", instance="a", flood="Once"}', values: '_x9 900x20'}
  - {series: 'amfast_flood_refused_alerts_total{job="alertmanager", instance="a", flood="Slow"}', values: '5+100x30'}
  promql_expr_test:
  - expr: sum by (flood) (ALERTS{alertname="AmfastRefusesFlood", alertstate="firing"})
    eval_time: 11m
    exp_samples:
    - {labels: '{flood="Once"}', value: 1}
    - {labels: '{flood="Slow"}', value: 1}
  - expr: sum by (flood) (ALERTS{alertname="AmfastRefusesFlood", alertstate="firing"})
    eval_time: 20m
    exp_samples:
    - {labels: '{flood="Slow"}', value: 1}

- name: a sender is refused for good, and another only once
  interval: 1m
  input_series:
  - {series: 'amfast_http_requests_refused_total{job="alertmanager", instance="a", code="401", permission="send"}', values: '0+1x20'}
  - {series: 'amfast_http_requests_refused_total{job="alertmanager", instance="b", code="401", permission="send"}', values: '0 1x19'}
  promql_expr_test:
  - expr: sum by (alertname, instance) (ALERTS{alertstate="firing"})
    eval_time: 15m
    exp_samples:
    - {labels: '{alertname="AmfastSenderRefused", instance="a"}', value: 1}

- name: duplicates come once, and later go on
  interval: 1m
  input_series:
  - {series: 'amfast_notifications_duplicated_total{job="alertmanager", instance="a", cause="members"}', values: '0 0 40x140'}
  - {series: 'amfast_notifications_duplicated_total{job="alertmanager", instance="a", cause="gossip"}', values: '0x70 1x20 2x20 3x20'}
  promql_expr_test:
  - expr: count(max_over_time(ALERTS{alertstate="firing"}[1h]))
    eval_time: 60m
    exp_samples: []
  - expr: sum by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 120m
    exp_samples:
    - {labels: '{alertname="AmfastNotificationsDuplicated"}', value: 1}

- name: one Prometheus drops alerts, one did long ago, and one misses only a node that is down
  interval: 1m
  input_series:
  - {series: 'prometheus_notifications_dropped_total{job="prometheus", instance="a"}', values: '0x10 5000+5000x4 25000x10'}
  - {series: 'prometheus_notifications_dropped_total{job="prometheus", instance="b"}', values: '5000x25'}
  - {series: 'prometheus_notifications_dropped_total{job="prometheus", instance="c", alertmanager="am1"}', values: '0+40x25'}
  - {series: 'prometheus_notifications_dropped_total{job="prometheus", instance="c", alertmanager="am2"}', values: '0x25'}
  promql_expr_test:
  - {expr: ALERTS, eval_time: 10m, exp_samples: []}
  - expr: ALERTS
    eval_time: 11m
    exp_samples:
    - labels: 'ALERTS{alertname="PrometheusDropsAlerts", alertstate="firing", instance="a", job="prometheus", severity="critical"}'
      value: 1
  - {expr: ALERTS, eval_time: 25m, exp_samples: []}

- name: faults of a minute alert nobody, then or later
  interval: 1m
  input_series:
  - {series: 'alertmanager_notifications_total{job="alertmanager", instance="a", integration="slack"}', values: '0+1x40'}
  - {series: 'alertmanager_notifications_failed_total{job="alertmanager", instance="a", integration="slack", reason="serverError"}', values: '0x4 1 2x34'}
  - {series: 'amfast_integration_failing_seconds{job="alertmanager", instance="a", integration="slack", receiver="db", index="0"}', values: '_x5 30 stale'}
  - {series: 'amfast_notifications_lost_total{job="alertmanager", instance="a", integration="slack"}', values: '0x40'}
  - {series: 'up{job="alertmanager", instance="a"}', values: '1x40'}
  - {series: 'up{job="alertmanager", instance="b"}', values: '1x4 0 1x34'}
  - {series: 'alertmanager_cluster_members{job="alertmanager", instance="a"}', values: '2x4 1 2x34'}
  - {series: 'alertmanager_config_last_reload_successful{job="alertmanager", instance="a"}', values: '1x4 0 1x34'}
  - {series: 'alertmanager_alerts_invalid_total{job="alertmanager", instance="a", version="v2"}', values: '0x4 1 2 3x33'}
  - {series: 'amfast_http_requests_refused_total{job="alertmanager", instance="a", code="401", permission="send"}', values: '0x4 1 2x34'}
  - {series: 'amfast_nflog_disk_failing{job="alertmanager", instance="a"}', values: '0x4 1 0x34'}
  - {series: 'amfast_config_missing_files{job="alertmanager", instance="a"}', values: '0x4 1 0x34'}
  promql_expr_test:
  - {expr: 'max_over_time(ALERTS{alertstate="firing"}[40m])', eval_time: 40m, exp_samples: []}

- name: a reload and a member that are mended just before the wait is over alert nobody
  interval: 1m
  input_series:
  - {series: 'up{job="alertmanager", instance="a"}', values: '1x40'}
  - {series: 'up{job="alertmanager", instance="b"}', values: '1x40'}
  - {series: 'alertmanager_cluster_members{job="alertmanager", instance="a"}', values: '2x4 1x12 2x22'}
  - {series: 'alertmanager_config_last_reload_successful{job="alertmanager", instance="a"}', values: '1x4 0x7 1x27'}
  promql_expr_test:
  - {expr: 'max_over_time(ALERTS{alertstate="firing"}[40m])', eval_time: 40m, exp_samples: []}

- name: a notification that a 429 has only queued is no failure
  interval: 1m
  input_series:
  - {series: 'alertmanager_notifications_total{job="alertmanager", instance="a", integration="slack"}', values: '0+1x40'}
  - {series: 'alertmanager_notifications_failed_total{job="alertmanager", instance="a", integration="slack", reason="rateLimited"}', values: '0+1x40'}
  - {series: 'amfast_notifications_lost_total{job="alertmanager", instance="a", integration="slack"}', values: '0x40'}
  promql_expr_test:
  - {expr: 'max_over_time(ALERTS{alertstate="firing"}[40m])', eval_time: 40m, exp_samples: []}

- name: a lasting failure alerts until it is over
  interval: 1m
  input_series:
  - {series: 'alertmanager_notifications_total{job="alertmanager", instance="a", integration="slack"}', values: '0+1x40'}
  - {series: 'alertmanager_notifications_failed_total{job="alertmanager", instance="a", integration="slack", reason="serverError"}', values: '0x4 1x4 2x4 3x25'}
  - {series: 'amfast_integration_failing_seconds{job="alertmanager", instance="a", integration="slack", receiver="db", index="0"}', values: '0+60x19 stale'}
  - {series: 'amfast_notifications_lost_total{job="alertmanager", instance="a", integration="slack"}', values: '0x40'}
  promql_expr_test:
  - expr: sum by (alertname) (ALERTS{alertstate="firing"})
    eval_time: 11m
    exp_samples:
    - {labels: '{alertname="AlertmanagerNotificationsFail"}', value: 1}
    - {labels: '{alertname="AmfastIntegrationFailing"}', value: 1}
  - {expr: ALERTS, eval_time: 21m, exp_samples: []}

- name: a notification that is lost for good alerts at once, although the service works again
  interval: 1m
  input_series:
  - {series: 'alertmanager_notifications_total{job="alertmanager", instance="a", integration="slack"}', values: '0+1x40'}
  - {series: 'alertmanager_notifications_failed_total{job="alertmanager", instance="a", integration="slack", reason="serverError"}', values: '0x4 1 2x34'}
  - {series: 'amfast_integration_failing_seconds{job="alertmanager", instance="a", integration="slack", receiver="db", index="0"}', values: '_x5 30 stale'}
  - {series: 'amfast_notifications_lost_total{job="alertmanager", instance="a", integration="slack"}', values: '0x5 1x34'}
  promql_expr_test:
  - expr: ALERTS{alertstate="firing"}
    eval_time: 6m
    exp_samples:
    - labels: 'ALERTS{alertname="AmfastNotificationLost", alertstate="firing", integration="slack", job="alertmanager", severity="critical"}'
      value: 1
  - {expr: ALERTS, eval_time: 25m, exp_samples: []}

- name: a scrape that fails does not bring back a flood that is over
  interval: 1m
  input_series:
  - {series: 'amfast_flood_refused_alerts_total{job="alertmanager", instance="a", flood="Old"}', values: '900x19 stale 900x20'}
  promql_expr_test:
  - {expr: 'max_over_time(ALERTS[30m])', eval_time: 40m, exp_samples: []}
