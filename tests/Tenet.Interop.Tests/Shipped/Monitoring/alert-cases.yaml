# For `promtool test rules`. In each case the alert fires for the job "bad" at the second time, not yet at the first, and never for the job "good".
rule_files: [../../../../packaging/monitoring/alerts.yaml]
tests:
  - name: TenetHealingNeedsOperator
    interval: 1m
    input_series:
      - {series: 'tenet_healing_state{job="bad",instance="m1",state="needs-operator"}', values: '1x10'}
      - {series: 'tenet_healing_state{job="good",instance="m2",state="needs-operator"}', values: '0x10'}
      - {series: 'tenet_healing_state{job="good",instance="m2",state="comparing"}', values: '1x10'}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertname="TenetHealingNeedsOperator",alertstate="firing"})', eval_time: 0m}
      - {expr: 'count by (job) (ALERTS{alertname="TenetHealingNeedsOperator",alertstate="firing"})', eval_time: 1m, exp_samples: [{labels: '{job="bad"}', value: 1}]}
  - name: TenetHealingTakesLong
    interval: 1m
    input_series:
      - {series: 'tenet_healing_state{job="bad",instance="m1",state="healthy"}', values: '0x40'}
      - {series: 'tenet_healing_state{job="good",instance="m2",state="healthy"}', values: '0x20 1x20'}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertname="TenetHealingTakesLong",alertstate="firing"})', eval_time: 29m}
      - {expr: 'count by (job) (ALERTS{alertname="TenetHealingTakesLong",alertstate="firing"})', eval_time: 30m, exp_samples: [{labels: '{job="bad"}', value: 1}]}
  - name: TenetPeerHealingTakesLong
    interval: 1m
    input_series:
      - {series: 'tenet_healing_peers{job="bad",instance="m1"}', values: '1x20'}
      - {series: 'tenet_healing_peers{job="good",instance="m2"}', values: '1x5 0x15'}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertname="TenetPeerHealingTakesLong",alertstate="firing"})', eval_time: 9m}
      - {expr: 'count by (job) (ALERTS{alertname="TenetPeerHealingTakesLong",alertstate="firing"})', eval_time: 10m, exp_samples: [{labels: '{job="bad"}', value: 1}]}
  - name: TenetForkedMember
    interval: 1m
    input_series:
      - {series: 'tenet_forked_peers{job="bad",instance="m1"}', values: '1x10'}
      - {series: 'tenet_forked_peers{job="good",instance="m2"}', values: '1x2 0x8'}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertname="TenetForkedMember",alertstate="firing"})', eval_time: 4m}
      - {expr: 'count by (job) (ALERTS{alertname="TenetForkedMember",alertstate="firing"})', eval_time: 5m, exp_samples: [{labels: '{job="bad"}', value: 1}]}
  - name: TenetStandbyLags
    interval: 1m
    input_series:
      - {series: 'tenet_standby_lag_seconds{job="bad",instance="m1"}', values: '61+60x10'}
      - {series: 'tenet_standby_lag_seconds{job="good",instance="m2"}', values: '61 121 1x8'}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertname="TenetStandbyLags",alertstate="firing"})', eval_time: 4m}
      - {expr: 'count by (job) (ALERTS{alertname="TenetStandbyLags",alertstate="firing"})', eval_time: 5m, exp_samples: [{labels: '{job="bad"}', value: 1}]}
  - name: TenetDataWasDamaged
    interval: 1m
    input_series:
      - {series: 'tenet_damaged_copies{job="bad",instance="m1"}', values: '0 1x5'}
      - {series: 'tenet_damaged_copies{job="good",instance="m2"}', values: '0x6'}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertname="TenetDataWasDamaged",alertstate="firing"})', eval_time: 0m}
      - {expr: 'count by (job) (ALERTS{alertname="TenetDataWasDamaged",alertstate="firing"})', eval_time: 1m, exp_samples: [{labels: '{job="bad"}', value: 1}]}
  - name: TenetArchiveFailing
    interval: 1m
    input_series:
      - {series: 'tenet_archive_failing{job="bad",instance="m1"}', values: '1x10'}
      - {series: 'tenet_archive_failing{job="bad",instance="m3"}', values: '0x10'}
      - {series: 'tenet_archive_failing{job="good",instance="m2"}', values: '1x2 0x8'}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertname="TenetArchiveFailing",alertstate="firing"})', eval_time: 4m}
      - {expr: 'count by (job) (ALERTS{alertname="TenetArchiveFailing",alertstate="firing"})', eval_time: 5m, exp_samples: [{labels: '{job="bad"}', value: 1}]}
  - name: TenetArchiveHasNoWriter
    interval: 1m
    input_series:
      - {series: 'tenet_archive_writer{job="bad",instance="m1"}', values: '0x20'}
      - {series: 'tenet_archive_writer{job="good",instance="m2"}', values: '0x20'}
      - {series: 'tenet_archive_writer{job="good",instance="m3"}', values: '1x20'}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertname="TenetArchiveHasNoWriter",alertstate="firing"})', eval_time: 14m}
      - {expr: 'count by (job) (ALERTS{alertname="TenetArchiveHasNoWriter",alertstate="firing"})', eval_time: 15m, exp_samples: [{labels: '{job="bad"}', value: 1}]}
  - name: TenetArchiveBehind
    interval: 1m
    input_series:
      - {series: 'tenet_archive_revision{job="bad",instance="m1"}', values: '5x30'}
      - {series: 'etcd_debugging_mvcc_current_revision{job="bad",instance="m1"}', values: '10+1x30'}
      - {series: 'tenet_archive_revision{job="good",instance="m2"}', values: '5+9x30'}
      - {series: 'etcd_debugging_mvcc_current_revision{job="good",instance="m2"}', values: '10+9x30'}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertname="TenetArchiveBehind",alertstate="firing"})', eval_time: 19m}
      - {expr: 'count by (job) (ALERTS{alertname="TenetArchiveBehind",alertstate="firing"})', eval_time: 20m, exp_samples: [{labels: '{job="bad"}', value: 1}]}
  - name: TenetArchiveStale
    interval: 1m
    input_series:
      - {series: 'tenet_archive_last_success_timestamp_seconds{job="bad",instance="m1"}', values: '0x80'}
      - {series: 'tenet_archive_last_success_timestamp_seconds{job="good",instance="m2"}', values: '0x80'}
      - {series: 'tenet_archive_last_success_timestamp_seconds{job="good",instance="m3"}', values: '0+60x80'}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertname="TenetArchiveStale",alertstate="firing"})', eval_time: 70m}
      - {expr: 'count by (job) (ALERTS{alertname="TenetArchiveStale",alertstate="firing"})', eval_time: 71m, exp_samples: [{labels: '{job="bad"}', value: 1}]}
  - name: TenetArchiveCopyOld
    interval: 1m
    input_series:
      - {series: 'tenet_archive_last_copy_timestamp_seconds{job="bad",instance="m1"}', values: '-180000x70'}
      - {series: 'tenet_archive_last_copy_timestamp_seconds{job="good",instance="m2"}', values: '-86400x70'}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertname="TenetArchiveCopyOld",alertstate="firing"})', eval_time: 59m}
      - {expr: 'count by (job) (ALERTS{alertname="TenetArchiveCopyOld",alertstate="firing"})', eval_time: 60m, exp_samples: [{labels: '{job="bad"}', value: 1}]}
  - name: TenetArchiveRestoreTestOld
    interval: 1m
    input_series:
      - {series: 'tenet_archive_last_proof_timestamp_seconds{job="bad",instance="m1"}', values: '-180000x70'}
      - {series: 'tenet_archive_last_proof_timestamp_seconds{job="good",instance="m2"}', values: '-86400x70'}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertname="TenetArchiveRestoreTestOld",alertstate="firing"})', eval_time: 59m}
      - {expr: 'count by (job) (ALERTS{alertname="TenetArchiveRestoreTestOld",alertstate="firing"})', eval_time: 60m, exp_samples: [{labels: '{job="bad"}', value: 1}]}
  - name: TenetQuotaNearlyFull
    interval: 1m
    input_series:
      - {series: 'tenet_quota_used_bytes{job="bad",instance="m1"}', values: '81x15'}
      - {series: 'etcd_server_quota_backend_bytes{job="bad",instance="m1"}', values: '100x15'}
      - {series: 'tenet_quota_used_bytes{job="good",instance="m2"}', values: '79x15'}
      - {series: 'etcd_server_quota_backend_bytes{job="good",instance="m2"}', values: '100x15'}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertname="TenetQuotaNearlyFull",alertstate="firing"})', eval_time: 9m}
      - {expr: 'count by (job) (ALERTS{alertname="TenetQuotaNearlyFull",alertstate="firing"})', eval_time: 10m, exp_samples: [{labels: '{job="bad"}', value: 1}]}
  - name: TenetUpkeepDiffers
    interval: 1m
    input_series:
      - {series: 'tenet_upkeep_enabled{job="bad",instance="m1"}', values: '1x370'}
      - {series: 'tenet_upkeep_enabled{job="bad",instance="m3"}', values: '0x370'}
      - {series: 'tenet_upkeep_enabled{job="good",instance="m2"}', values: '1x370'}
      - {series: 'tenet_upkeep_enabled{job="good",instance="m3"}', values: '1x370'}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertname="TenetUpkeepDiffers",alertstate="firing"})', eval_time: 359m}
      - {expr: 'count by (job) (ALERTS{alertname="TenetUpkeepDiffers",alertstate="firing"})', eval_time: 360m, exp_samples: [{labels: '{job="bad"}', value: 1}]}
  - name: TenetLiveDataGrows
    interval: 1m
    input_series:
      - {series: 'tenet_growth_days_left{job="bad",instance="m1",limit="quota"}', values: '13x20'}
      - {series: 'tenet_growth_bytes_per_day{job="bad",instance="m1",prefix="/jobs/"}', values: '5000x20'}
      - {series: 'tenet_growth_days_left{job="bad",instance="m3",limit="disk"}', values: '0x20'}
      - {series: 'tenet_growth_bytes_per_day{job="bad",instance="m3"}', values: '5000x20'}
      - {series: 'tenet_growth_days_left{job="good",instance="m2",limit="quota"}', values: '14x20'}
      - {series: 'tenet_growth_bytes_per_day{job="good",instance="m2"}', values: '5000x20'}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertname="TenetLiveDataGrows",alertstate="firing"})', eval_time: 14m}
      - {expr: 'count by (job) (ALERTS{alertname="TenetLiveDataGrows",alertstate="firing"})', eval_time: 15m, exp_samples: [{labels: '{job="bad"}', value: 2}]}
    alert_rule_test:
      - alertname: TenetLiveDataGrows
        eval_time: 15m
        exp_alerts:
          - exp_labels: {job: bad, instance: m1, limit: quota, prefix: /jobs/, severity: warning}
            exp_annotations: {summary: Live data fills the quota of m1 in about 13 days. It grows mostly below /jobs/.}
          - exp_labels: {job: bad, instance: m3, limit: disk, severity: warning}
            exp_annotations: {summary: Live data fills the disk of m3 within two days. tenetctl usage shows what grows.}
  - name: TenetPrefixQuotaNearlyFull
    interval: 1m
    input_series:
      - {series: 'tenet_prefix_quota_fill_ratio{job="bad",instance="m1",prefix="/a/"}', values: '0.81x15'}
      - {series: 'tenet_prefix_quota_fill_ratio{job="good",instance="m2",prefix="/a/"}', values: '0.79x15'}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertname="TenetPrefixQuotaNearlyFull",alertstate="firing"})', eval_time: 9m}
      - {expr: 'count by (job) (ALERTS{alertname="TenetPrefixQuotaNearlyFull",alertstate="firing"})', eval_time: 10m, exp_samples: [{labels: '{job="bad"}', value: 1}]}
  - name: TenetPrefixQuotaRefuses
    interval: 1m
    input_series:
      - {series: 'tenet_prefix_quota_refusals_total{job="bad",instance="m1"}', values: '4x19 5x10'}
      - {series: 'tenet_prefix_quota_refusals_total{job="good",instance="m2"}', values: '4x30'}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertname="TenetPrefixQuotaRefuses",alertstate="firing"})', eval_time: 19m}
      - {expr: 'count by (job) (ALERTS{alertname="TenetPrefixQuotaRefuses",alertstate="firing"})', eval_time: 20m, exp_samples: [{labels: '{job="bad"}', value: 1}]}
  - name: TenetKeyIndexNearlyFull
    interval: 1m
    input_series:
      - {series: 'tenet_memory_state_bytes{job="bad",instance="m1"}', values: '76x15'}
      - {series: 'tenet_memory_state_max_bytes{job="bad",instance="m1"}', values: '100x15'}
      - {series: 'tenet_memory_state_bytes{job="good",instance="m2"}', values: '95x15'}
      - {series: 'tenet_memory_state_max_bytes{job="good",instance="m2"}', values: '100x15'}
      - {series: 'tenet_finding_level{job="bad",instance="m1",code="key-index-nearly-full"}', values: '2x15'}
      - {series: 'tenet_finding_level{job="good",instance="m2",code="key-index-nearly-full"}', values: '0x15'}
      - {series: 'tenet_finding_level{job="good",instance="m2",code="disk-slow"}', values: '2x15'}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertname="TenetKeyIndexNearlyFull",alertstate="firing"})', eval_time: 9m}
      - {expr: 'count by (job) (ALERTS{alertname="TenetKeyIndexNearlyFull",alertstate="firing"})', eval_time: 10m, exp_samples: [{labels: '{job="bad"}', value: 1}]}
  - name: TenetMemoryBudgetFull
    interval: 1m
    input_series:
      - {series: 'tenet_memory_held_bytes{job="bad",instance="m1"}', values: '91x15'}
      - {series: 'tenet_memory_budget_bytes{job="bad",instance="m1"}', values: '100x15'}
      - {series: 'tenet_memory_held_bytes{job="good",instance="m2"}', values: '89x15'}
      - {series: 'tenet_memory_budget_bytes{job="good",instance="m2"}', values: '100x15'}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertname="TenetMemoryBudgetFull",alertstate="firing"})', eval_time: 9m}
      - {expr: 'count by (job) (ALERTS{alertname="TenetMemoryBudgetFull",alertstate="firing"})', eval_time: 10m, exp_samples: [{labels: '{job="bad"}', value: 1}]}
  - name: TenetCallsWaitForMemory
    interval: 1m
    input_series:
      - {series: 'tenet_memory_waiting_calls{job="bad",instance="m1"}', values: '3x10'}
      - {series: 'tenet_memory_waiting_calls{job="good",instance="m2"}', values: '3 3 0 3x7'}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertname="TenetCallsWaitForMemory",alertstate="firing"})', eval_time: 4m}
      - {expr: 'count by (job) (ALERTS{alertname="TenetCallsWaitForMemory",alertstate="firing"})', eval_time: 5m, exp_samples: [{labels: '{job="bad"}', value: 1}]}
  - name: TenetConnectionsNearlyFull
    interval: 1m
    input_series:
      - {series: 'tenet_memory_connections_bytes{job="bad",instance="m1"}', values: '81x15'}
      - {series: 'tenet_memory_connections_max_bytes{job="bad",instance="m1"}', values: '100x15'}
      - {series: 'tenet_memory_connections_bytes{job="good",instance="m2"}', values: '79x15'}
      - {series: 'tenet_memory_connections_max_bytes{job="good",instance="m2"}', values: '100x15'}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertname="TenetConnectionsNearlyFull",alertstate="firing"})', eval_time: 9m}
      - {expr: 'count by (job) (ALERTS{alertname="TenetConnectionsNearlyFull",alertstate="firing"})', eval_time: 10m, exp_samples: [{labels: '{job="bad"}', value: 1}]}
  - name: TenetConnectionsRefused
    interval: 1m
    input_series:
      - {series: 'tenet_connections_refused_total{job="bad",instance="m1"}', values: '4x19 5x10'}
      - {series: 'tenet_connections_refused_total{job="good",instance="m2"}', values: '4x30'}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertname="TenetConnectionsRefused",alertstate="firing"})', eval_time: 19m}
      - {expr: 'count by (job) (ALERTS{alertname="TenetConnectionsRefused",alertstate="firing"})', eval_time: 20m, exp_samples: [{labels: '{job="bad"}', value: 1}]}
  - name: TenetLongReadsWait
    interval: 1m
    input_series:
      - {series: 'tenet_long_reads_waiting{job="bad",instance="m1"}', values: '3x20'}
      - {series: 'tenet_long_reads_waiting{job="good",instance="m2"}', values: '3x8 0 3x10'}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertname="TenetLongReadsWait",alertstate="firing"})', eval_time: 14m}
      - {expr: 'count by (job) (ALERTS{alertname="TenetLongReadsWait",alertstate="firing"})', eval_time: 15m, exp_samples: [{labels: '{job="bad"}', value: 1}]}
  - name: TenetCallerCutOff
    interval: 1m
    input_series:
      - {series: 'tenet_caller_shed_calls_total{job="bad",instance="m1",caller="user:shop"}', values: '_x20 1x10'}
      - {series: 'tenet_caller_shed_calls_total{job="good",instance="m2",caller="user:shop"}', values: '4x30'}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertname="TenetCallerCutOff",alertstate="firing"})', eval_time: 19m}
      - {expr: 'count by (job) (ALERTS{alertname="TenetCallerCutOff",alertstate="firing"})', eval_time: 20m, exp_samples: [{labels: '{job="bad"}', value: 1}]}
  - name: TenetCallerCutOff
    interval: 1m
    input_series:
      - {series: 'tenet_caller_shed_calls_total{job="bad",instance="m1",caller="user:shop"}', values: '4x19 5x10'}
      - {series: 'tenet_caller_shed_calls_total{job="good",instance="m2",caller="user:shop"}', values: '4x30'}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertname="TenetCallerCutOff",alertstate="firing"})', eval_time: 19m}
      - {expr: 'count by (job) (ALERTS{alertname="TenetCallerCutOff",alertstate="firing"})', eval_time: 20m, exp_samples: [{labels: '{job="bad"}', value: 1}]}
  - name: TenetCallerFailing
    interval: 1m
    input_series:
      - {series: 'tenet_caller_failed_calls_total{job="bad",instance="m1",caller="user:shop"}', values: '0+600x30'}
      - {series: 'tenet_caller_calls_total{job="bad",instance="m1",caller="user:shop"}', values: '0+700x30'}
      - {series: 'tenet_caller_failed_calls_total{job="good",instance="m2",caller="user:shop"}', values: '0+600x30'}
      - {series: 'tenet_caller_calls_total{job="good",instance="m2",caller="user:shop"}', values: '0+6000x30'}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertname="TenetCallerFailing",alertstate="firing"})', eval_time: 15m}
      - {expr: 'count by (job) (ALERTS{alertname="TenetCallerFailing",alertstate="firing"})', eval_time: 16m, exp_samples: [{labels: '{job="bad"}', value: 1}]}
  - name: TenetWatcherBehind
    interval: 1m
    input_series:
      - {series: 'tenet_caller_watch_lag_revisions{job="bad",instance="m1",caller="user:shop"}', values: '1001+50x15'}
      - {series: 'tenet_caller_watch_lag_revisions{job="good",instance="m2",caller="user:shop"}', values: '5000x3 10x12'}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertname="TenetWatcherBehind",alertstate="firing"})', eval_time: 9m}
      - {expr: 'count by (job) (ALERTS{alertname="TenetWatcherBehind",alertstate="firing"})', eval_time: 10m, exp_samples: [{labels: '{job="bad"}', value: 1}]}
  - name: TenetCertificateExpiresSoon
    interval: 1m
    input_series:
      - {series: 'tenet_tls_renewal_overdue{job="bad",instance="m1",certificate="peer"}', values: '1x10'}
      - {series: 'tenet_tls_renewal_overdue{job="good",instance="m2",certificate="peer"}', values: '1x2 0x8'}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertname="TenetCertificateExpiresSoon",alertstate="firing"})', eval_time: 4m}
      - {expr: 'count by (job) (ALERTS{alertname="TenetCertificateExpiresSoon",alertstate="firing"})', eval_time: 5m, exp_samples: [{labels: '{job="bad"}', value: 1}]}
  - name: TenetUserCertificateExpired
    interval: 1m
    input_series:
      - {series: 'tenet_user_certificate_expiry_timestamp_seconds{job="bad",instance="m1",user="app"}', values: '30x10'}
      - {series: 'tenet_user_certificate_expiry_timestamp_seconds{job="good",instance="m2",user="app"}', values: '30x2 3600x8'}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertname="TenetUserCertificateExpired",alertstate="firing"})', eval_time: 5m}
      - {expr: 'count by (job) (ALERTS{alertname="TenetUserCertificateExpired",alertstate="firing"})', eval_time: 6m, exp_samples: [{labels: '{job="bad"}', value: 1}]}
  - name: TenetCertificateAboutToFail
    interval: 1m
    input_series:
      - {series: 'tenet_tls_renewal_overdue{job="bad",instance="m1",certificate="peer"}', values: '1x10'}
      - {series: 'tenet_tls_expiry_timestamp_seconds{job="bad",instance="m1",certificate="peer"}', values: '200000x10'}
      - {series: 'tenet_tls_renewal_overdue{job="good",instance="m2",certificate="peer"}', values: '1x10'}
      - {series: 'tenet_tls_expiry_timestamp_seconds{job="good",instance="m2",certificate="peer"}', values: '900000x10'}
      - {series: 'tenet_tls_renewal_overdue{job="good",instance="m3",certificate="peer"}', values: '0x10'}
      - {series: 'tenet_tls_expiry_timestamp_seconds{job="good",instance="m3",certificate="peer"}', values: '3600x10'}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertname="TenetCertificateAboutToFail",alertstate="firing"})', eval_time: 4m}
      - {expr: 'count by (job) (ALERTS{alertname="TenetCertificateAboutToFail",alertstate="firing"})', eval_time: 5m, exp_samples: [{labels: '{job="bad"}', value: 1}]}
  - name: TenetCertificateReloadFailing
    interval: 1m
    input_series:
      - {series: 'tenet_tls_reload_failing{job="bad",instance="m1",files="peer"}', values: '1x10'}
      - {series: 'tenet_tls_reload_failing{job="good",instance="m2",files="peer"}', values: '1x2 0x8'}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertname="TenetCertificateReloadFailing",alertstate="firing"})', eval_time: 4m}
      - {expr: 'count by (job) (ALERTS{alertname="TenetCertificateReloadFailing",alertstate="firing"})', eval_time: 5m, exp_samples: [{labels: '{job="bad"}', value: 1}]}
  - name: TenetAuditLogBlocked
    interval: 1m
    input_series:
      - {series: 'tenet_audit_blocked{job="bad",instance="m1"}', values: '1x10'}
      - {series: 'tenet_audit_blocked{job="good",instance="m2"}', values: '1 0x9'}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertname="TenetAuditLogBlocked",alertstate="firing"})', eval_time: 0m}
      - {expr: 'count by (job) (ALERTS{alertname="TenetAuditLogBlocked",alertstate="firing"})', eval_time: 1m, exp_samples: [{labels: '{job="bad"}', value: 1}]}
  - name: TenetAuditLinesLost
    interval: 1m
    input_series:
      - {series: 'tenet_audit_lost_lines_total{job="bad",instance="m1"}', values: '0x4 7x70'}
      - {series: 'tenet_audit_lost_lines_total{job="good",instance="m2"}', values: '3x75'}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertname="TenetAuditLinesLost",alertstate="firing"})', eval_time: 5m, exp_samples: [{labels: '{job="bad"}', value: 1}]}
      - {expr: 'count by (job) (ALERTS{alertname="TenetAuditLinesLost",alertstate="firing"})', eval_time: 70m}
  - name: TenetLogLinesLost
    interval: 1m
    input_series:
      - {series: 'tenet_sink_dropped_total{job="bad",instance="m1",sink="log"}', values: '0x4 7x70'}
      - {series: 'tenet_sink_dropped_total{job="good",instance="m2",sink="log"}', values: '3x75'}
      - {series: 'tenet_sink_dropped_total{job="good",instance="m2",sink="traces"}', values: '0+1x75'}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertname="TenetLogLinesLost",alertstate="firing"})', eval_time: 5m, exp_samples: [{labels: '{job="bad"}', value: 1}]}
      - {expr: 'count by (job) (ALERTS{alertname="TenetLogLinesLost",alertstate="firing"})', eval_time: 70m}
  - name: TenetVersionsDiffer
    interval: 1m
    input_series:
      - {series: 'tenet_build_info{job="bad",instance="m1",version="a"}', values: '1x370'}
      - {series: 'tenet_build_info{job="bad",instance="m3",version="b"}', values: '1x370'}
      - {series: 'tenet_build_info{job="good",instance="m2",version="a"}', values: '1x370'}
      - {series: 'tenet_build_info{job="good",instance="m3",version="a"}', values: '1x370'}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertname="TenetVersionsDiffer",alertstate="firing"})', eval_time: 359m}
      - {expr: 'count by (job) (ALERTS{alertname="TenetVersionsDiffer",alertstate="firing"})', eval_time: 360m, exp_samples: [{labels: '{job="bad"}', value: 1}]}
  - name: TenetMemberUnwell
    interval: 1m
    input_series:
      - {series: 'tenet_finding_level{job="bad",instance="m1",code="stalled"}', values: '3x10'}
      - {series: 'tenet_finding_level{job="bad",instance="m3",code="stalled"}', values: '2x10'}
      - {series: 'tenet_finding_level{job="good",instance="m2",code="caller-failing"}', values: '0x10'}
      - {series: 'tenet_finding_level{job="good",instance="m2",code="peer-unreachable"}', values: '2 2 stale'}
    promql_expr_test:
      - {expr: 'count by (job) (ALERTS{alertname="TenetMemberUnwell",alertstate="firing"})', eval_time: 4m}
      - {expr: 'count by (job) (ALERTS{alertname="TenetMemberUnwell",alertstate="firing"})', eval_time: 5m, exp_samples: [{labels: '{job="bad"}', value: 1}]}
