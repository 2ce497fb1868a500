# Alerting rules for Prometheus, for a job named "coppice". Each fires at most once for a node, however many groups or
# peers are concerned, and waits longer than a restart takes.
groups:
  - name: coppice
    rules:
      - alert: CoppiceDown
        expr: up{job="coppice"} == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} does not respond"
          runbook: docs/operations/runbook.md#a-node-is-down
      - alert: CoppiceRestarting
        expr: changes(process_start_time_seconds{job="coppice"}[30m]) > 3
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} keeps restarting"
          runbook: docs/operations/runbook.md#a-node-is-down
      - alert: CoppiceStorageRefusesWrites
        expr: coppice_condition{condition="cannot-store"} == 1 unless ignoring (condition) coppice_fleet_stalled == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot write to its storage"
          runbook: docs/operations/runbook.md#the-storage-refuses-writes
      - alert: CoppiceDiskLow
        expr: coppice_condition{condition="low-space"} == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is running out of disk space"
          runbook: docs/operations/runbook.md#a-disk-is-full
      - alert: CoppiceSnapshotsStalled
        expr: time() - coppice_snapshot_timestamp_seconds > 3600 and coppice_journal_bytes > 64 * 1024 * 1024
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has long journals, and has taken no snapshot for an hour"
          runbook: docs/operations/runbook.md#journals-grow
      - alert: CoppiceDataDamaged
        expr: coppice_condition{condition="damaged"} == 1
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has damaged or lost data that no peer has repaired"
          runbook: docs/operations/runbook.md#stored-data-is-damaged
      - alert: CoppiceDamageFound
        # `increase` misses what a start has found before the first scrape.
        expr: >-
          sum without (code) (increase(coppice_notices_total{code=~"STORAGE_DAMAGED|JOURNAL_DAMAGED"}[1h])) > 0
          or sum without (code) (coppice_notices_total{code=~"STORAGE_DAMAGED|JOURNAL_DAMAGED"}) > 0
          and time() - process_start_time_seconds < 3600
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has found damage in its storage"
          runbook: docs/operations/runbook.md#stored-data-is-damaged
      - alert: CoppiceMembersMissing
        expr: coppice_condition{condition="members-missing"} == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not reach all members"
          runbook: docs/operations/runbook.md#a-member-is-missing
      - alert: CoppiceRemoved
        expr: coppice_condition{condition="removed"} == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} was removed from its cluster, and still runs"
          runbook: docs/operations/runbook.md#a-member-is-missing
      - alert: CoppiceNotCaughtUp
        expr: coppice_condition{condition="copying"} == 1
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has not caught up with its peers"
          runbook: docs/operations/runbook.md#nodes-differ
      - alert: CoppiceGroupsStuck
        expr: coppice_condition{condition="stuck"} == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has groups that do not converge"
          runbook: docs/operations/runbook.md#nodes-differ
      - alert: CoppiceClockOffset
        expr: min without (peer) (abs(coppice_clock_offset_seconds)) > 5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has a clock that differs from all its peers"
          runbook: docs/operations/runbook.md#a-clock-is-wrong
      - alert: CoppiceClockRefusesWrites
        expr: coppice_condition{condition="clock-wrong"} == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} refuses writes because of its clock"
          runbook: docs/operations/runbook.md#a-clock-is-wrong
      - alert: CoppiceBackupOverdue
        expr: time() - coppice_backup_timestamp_seconds > 2 * coppice_backup_interval_seconds
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has made no good backup for two intervals"
          runbook: docs/operations/runbook.md#backups-fail
      - alert: CoppiceCertificateEnds
        expr: coppice_certificate_end_timestamp_seconds - time() < 14 * 86400
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has a certificate that expires within 14 days"
          runbook: docs/operations/runbook.md#a-certificate-expires
      - alert: CoppiceRequestsFail
        expr: rate(coppice_http_failures_total[5m]) > 0.05 * sum without (method, route, status) (rate(coppice_http_request_seconds_count[5m]))
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} fails more than 5 % of its requests"
          runbook: docs/operations/runbook.md#first-look
      - alert: CoppiceFleetStalled
        expr: coppice_fleet_stalled == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot use the fleet's database"
          runbook: docs/operations/runbook.md#a-fleet-cannot-use-its-database
      - alert: CoppiceFleetGroupUnavailable
        expr: max_over_time(coppice_fleet_unavailable_groups[2m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has groups that the database cannot read or write"
          runbook: docs/operations/runbook.md#a-fleet-cannot-use-its-database
      - alert: CoppiceFleetReloading
        expr: increase(coppice_fleet_reloads_total[30m]) > 2.5
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has a database that keeps restarting or failing over"
          runbook: docs/operations/runbook.md#a-fleet-cannot-use-its-database
      - alert: CoppiceFeedBehind
        expr: max without (instance) (coppice_feed_lag_seconds) > 300
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The feed {{ $labels.feed }} has changes that have waited for more than five minutes"
          runbook: docs/operations/runbook.md#a-feed-is-behind
