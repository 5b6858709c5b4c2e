# Prometheus alert rules for the metrics that only Tenet has. Use them beside etcd's published rules.
# Give each cluster a job label of its own.
groups:
  - name: tenet-healing
    rules:
      - alert: TenetHealingNeedsOperator
        expr: tenet_healing_state{state="needs-operator"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has damaged data and cannot heal. Its log says what to run."
      - alert: TenetHealingTakesLong
        expr: tenet_healing_state{state="healthy"} == 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has been healing for 30 minutes. tenetctl status says what it waits for."
      - alert: TenetPeerHealingTakesLong
        expr: max by (job) (tenet_healing_peers) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A member of {{ $labels.job }} has been healing for 10 minutes. tenetctl status names it."
      - alert: TenetForkedMember
        expr: max by (job) (tenet_forked_peers) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "A member of {{ $labels.job }} has another history, and does not count. tenetctl status names it."
      - alert: TenetStandbyLags
        expr: tenet_standby_lag_seconds > 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The standby {{ $labels.instance }} is more than a minute behind. A take-over would lose those writes."
      - alert: TenetDataWasDamaged
        expr: tenet_damaged_copies > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has set data aside. If its log says that the data was damaged, check its disk. Delete member.damaged-* in its data directory, and restart it."
  - name: tenet-archive
    rules:
      - alert: TenetArchiveFailing
        expr: max by (job) (tenet_archive_failing) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The archive of {{ $labels.job }} fails. tenetctl backup status says why."
      - alert: TenetArchiveHasNoWriter
        expr: max by (job) (tenet_archive_writer) == 0
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: "No member of {{ $labels.job }} writes the archive. Check that it has a leader, and that all members have --backup-url."
      - alert: TenetArchiveBehind
        expr: max by (job) (tenet_archive_revision) < max by (job) (etcd_debugging_mvcc_current_revision offset 15m)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The archive of {{ $labels.job }} lacks writes that are 15 minutes old. Check its storage."
      - alert: TenetArchiveStale
        expr: time() - max by (job) (tenet_archive_last_success_timestamp_seconds) > 3600
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "The archive of {{ $labels.job }} has not been complete for an hour. Check its storage."
      - alert: TenetArchiveCopyOld
        expr: time() - max by (job) (tenet_archive_last_copy_timestamp_seconds) > 2 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The archive of {{ $labels.job }} has no copy of the database from the last two days. Run tenetctl backup now."
      - alert: TenetArchiveRestoreTestOld
        expr: time() - max by (job) (tenet_archive_last_proof_timestamp_seconds) > 2 * 86400
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The archive of {{ $labels.job }} has passed no restore test in two days. tenetctl backup status says why."
  - name: tenet-capacity
    rules:
      - alert: TenetQuotaNearlyFull
        expr: tenet_quota_used_bytes / etcd_server_quota_backend_bytes > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has used 80% of its quota. tenetctl usage shows what would free space."
      - alert: TenetUpkeepDiffers
        expr: min by (job) (tenet_upkeep_enabled) < max by (job) (tenet_upkeep_enabled)
        for: 6h
        labels: {severity: info}
        annotations:
          summary: "Only some members of {{ $labels.job }} have --upkeep=auto. The others can still run out of space."
      - alert: TenetLiveDataGrows
        expr: (tenet_growth_days_left < 14) * ignoring (limit, prefix) group_left (prefix) (tenet_growth_bytes_per_day > bool 0)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: >-
            Live data fills the {{ $labels.limit }} of {{ $labels.instance }} {{ if lt $value 2.0 }}within two{{ else }}in about {{ $value }}{{ end }} days.
            {{ with $labels.prefix }}It grows mostly below {{ . }}{{ else }}tenetctl usage shows what grows{{ end }}.
      - alert: TenetPrefixQuotaNearlyFull
        expr: max by (job, prefix) (tenet_prefix_quota_fill_ratio) > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The prefix {{ $labels.prefix }} of {{ $labels.job }} has used 80% of its quota. See tenetctl quota list."
      - alert: TenetPrefixQuotaRefuses
        expr: sum by (job) (increase(tenet_prefix_quota_refusals_total[10m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} refuses writes to a full prefix. tenetctl quota list shows which, and tenetctl top who writes."
      - alert: TenetKeyIndexNearlyFull
        # The finding leaves out the history that upkeep gives up for writes.
        expr: tenet_memory_state_bytes / tenet_memory_state_max_bytes > 0.75 and on (job, instance) tenet_finding_level{code=~"key-index-(nearly-)?full"} > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} will refuse puts when its key index is full. Raise the memory limit, or run what tenetctl usage prints."
      - alert: TenetMemoryBudgetFull
        expr: tenet_memory_held_bytes / tenet_memory_budget_bytes > 0.9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Clients hold 90% of the memory that {{ $labels.instance }} has for them. tenetctl top --sort memory shows who."
      - alert: TenetCallsWaitForMemory
        expr: tenet_memory_waiting_calls > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Calls wait for memory at {{ $labels.instance }}. tenetctl top --sort memory shows who holds it."
      - alert: TenetConnectionsNearlyFull
        expr: tenet_memory_connections_bytes / tenet_memory_connections_max_bytes > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has 80% of the connections that fit into its memory. Raise the memory limit."
      - alert: TenetConnectionsRefused
        expr: increase(tenet_connections_refused_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has no memory for more connections and turns clients away. Raise the memory limit."
      - alert: TenetLongReadsWait
        expr: tenet_long_reads_waiting > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Large reads queue at {{ $labels.instance }}. tenetctl top shows who sends them."
  - name: tenet-callers
    rules:
      # The series does not exist while its count is zero, so its appearance counts too.
      - alert: TenetCallerCutOff
        expr: increase(tenet_caller_shed_calls_total[10m]) > 0 or (tenet_caller_shed_calls_total unless tenet_caller_shed_calls_total offset 10m)
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has cut off calls of {{ $labels.caller }}, which holds too much memory or does not read its answers."
      - alert: TenetCallerFailing
        expr: rate(tenet_caller_failed_calls_total[5m]) > 1 and rate(tenet_caller_failed_calls_total[5m]) > 0.5 * rate(tenet_caller_calls_total[5m])
        for: 15m
        labels: {severity: info}
        annotations:
          summary: "Most calls of {{ $labels.caller }} fail at {{ $labels.instance }}. tenetctl top shows the errors."
      - alert: TenetWatcherBehind
        expr: tenet_caller_watch_lag_revisions > 1000
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A watcher of {{ $labels.caller }} is over 1,000 revisions behind at {{ $labels.instance }}. A compaction can end it."
  - name: tenet-certificates
    rules:
      - alert: TenetCertificateExpiresSoon
        expr: tenet_tls_renewal_overdue == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.certificate }} certificate of {{ $labels.instance }} expires soon. Replace it; the log names the file."
      - alert: TenetCertificateAboutToFail
        expr: tenet_tls_expiry_timestamp_seconds - time() < 3 * 86400 and tenet_tls_renewal_overdue == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The {{ $labels.certificate }} certificate of {{ $labels.instance }} has expired, or will within three days. New connections then fail."
      - alert: TenetUserCertificateExpired
        expr: max without (instance, pod) (time() - tenet_user_certificate_expiry_timestamp_seconds) > 0 < 7 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A user's newest certificate has expired. tenetctl status names the user."
      - alert: TenetCertificateReloadFailing
        expr: tenet_tls_reload_failing == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot use its new {{ $labels.files }} TLS files. Revocations have no effect, and a restart may fail. The log says why."
  - name: tenet-audit
    rules:
      - alert: TenetAuditLogBlocked
        expr: tenet_audit_blocked == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot write its audit log, so it refuses writes. Its log says why."
      - alert: TenetAuditLinesLost
        expr: increase(tenet_audit_lost_lines_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has dropped lines of its audit log. The line with the event lost says how many, and since when."
  - name: tenet-sinks
    rules:
      - alert: TenetLogLinesLost
        expr: increase(tenet_sink_dropped_total{sink="log"}[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has dropped lines of its log. Check the log's reader, or the disk of --log-outputs."
  - name: tenet-versions
    rules:
      - alert: TenetVersionsDiffer
        expr: count by (job) (count by (job, version) (tenet_build_info)) > 1
        for: 6h
        labels: {severity: info}
        annotations:
          summary: "The members of {{ $labels.job }} have run different versions for 6 hours. Finish the upgrade."
  - name: tenet-findings
    rules:
      - alert: TenetMemberUnwell
        expr: max by (job, code) (tenet_finding_level) >= 2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A member of {{ $labels.job }} reports {{ $labels.code }}. tenetctl status says what to do."
