# promtool test rules alerts.test.yaml: each alert fires for the node "bad", and not for "good", whose trouble is brief or small.
rule_files: [alerts.yaml]
tests:
  - interval: 1m
    input_series:
      - { series: 'up{instance="bad", job="coppice"}', values: 1x9 0x60 }
      - { series: 'up{instance="good", job="coppice"}', values: 1x59 0 1x9 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="CoppiceDown", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]
  - interval: 1m
    input_series:
      - { series: 'process_start_time_seconds{instance="bad", job="coppice"}', values: 0+60x70 }
      - { series: 'process_start_time_seconds{instance="good", job="coppice"}', values: 0x49 3000x20 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="CoppiceRestarting", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]
  - interval: 1m
    input_series:
      - { series: 'coppice_condition{condition="cannot-store", instance="bad"}', values: 0x9 1x60 }
      - { series: 'coppice_condition{condition="cannot-store", instance="good"}', values: 0x59 1 0x9 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="CoppiceStorageRefusesWrites", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]
  - interval: 1m
    input_series:
      - { series: 'coppice_condition{condition="low-space", instance="bad"}', values: 0x9 1x60 }
      - { series: 'coppice_condition{condition="low-space", instance="good"}', values: 0x59 1 0x9 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="CoppiceDiskLow", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]
  - interval: 1m
    input_series:
      - { series: 'coppice_snapshot_timestamp_seconds{instance="bad"}', values: -3600+0x70 }
      - { series: 'coppice_snapshot_timestamp_seconds{instance="good"}', values: -3600+0x70 }
      - { series: 'coppice_journal_bytes{instance="bad"}', values: 100000000x70 }
      - { series: 'coppice_journal_bytes{instance="good"}', values: 100x70 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="CoppiceSnapshotsStalled", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]
  - interval: 1m
    input_series:
      - { series: 'coppice_condition{condition="damaged", instance="bad"}', values: 0x9 1x60 }
      - { series: 'coppice_condition{condition="damaged", instance="good"}', values: 0x55 1x5 0x9 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="CoppiceDataDamaged", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]
  - interval: 1m
    input_series:
      - { series: 'coppice_notices_total{instance="bad", code="STORAGE_DAMAGED"}', values: 0x50 1x20 }
      - { series: 'coppice_notices_total{instance="good", code="STORAGE_DAMAGED"}', values: 0x70 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="CoppiceDamageFound", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]
  - interval: 1m
    input_series:
      - { series: 'coppice_condition{condition="members-missing", instance="bad"}', values: 0x9 1x60 }
      - { series: 'coppice_condition{condition="members-missing", instance="good"}', values: 0x57 1x3 0x9 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="CoppiceMembersMissing", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]
  - interval: 1m
    input_series:
      - { series: 'coppice_condition{condition="copying", instance="bad"}', values: 1x70 }
      - { series: 'coppice_condition{condition="copying", instance="good"}', values: 0x50 1x20 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="CoppiceNotCaughtUp", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]
  - interval: 1m
    input_series:
      - { series: 'coppice_condition{condition="stuck", instance="bad"}', values: 0x9 1x60 }
      - { series: 'coppice_condition{condition="stuck", instance="good"}', values: 0x55 1x5 0x9 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="CoppiceGroupsStuck", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]
  - interval: 1m
    input_series:
      - { series: 'coppice_clock_offset_seconds{instance="bad", peer="a"}', values: -30+0x70 }
      - { series: 'coppice_clock_offset_seconds{instance="good", peer="a"}', values: 30x70 }
      - { series: 'coppice_clock_offset_seconds{instance="bad", peer="b"}', values: -30+0x70 }
      - { series: 'coppice_clock_offset_seconds{instance="good", peer="b"}', values: 0x70 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="CoppiceClockOffset", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]
  - interval: 1m
    input_series:
      - { series: 'coppice_condition{condition="clock-wrong", instance="bad"}', values: 0x9 1x60 }
      - { series: 'coppice_condition{condition="clock-wrong", instance="good"}', values: 0x70 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="CoppiceClockRefusesWrites", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]
  - interval: 1m
    input_series:
      - { series: 'coppice_backup_timestamp_seconds{instance="bad"}', values: 0x70 }
      - { series: 'coppice_backup_timestamp_seconds{instance="good"}', values: 0+60x70 }
      - { series: 'coppice_backup_interval_seconds{instance="bad"}', values: 600x70 }
      - { series: 'coppice_backup_interval_seconds{instance="good"}', values: 600x70 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="CoppiceBackupOverdue", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]
  - interval: 1m
    input_series:
      - { series: 'coppice_certificate_end_timestamp_seconds{instance="bad"}', values: 864000x70 }
      - { series: 'coppice_certificate_end_timestamp_seconds{instance="good"}', values: 8640000x70 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="CoppiceCertificateEnds", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]
  - interval: 1m
    input_series:
      - { series: 'coppice_http_failures_total{instance="bad"}', values: 0+10x70 }
      - { series: 'coppice_http_failures_total{instance="good"}', values: 0+1x70 }
      - { series: 'coppice_http_request_seconds_count{instance="bad", status="200"}', values: 0+100x70 }
      - { series: 'coppice_http_request_seconds_count{instance="good", status="200"}', values: 0+100x70 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="CoppiceRequestsFail", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]
  - interval: 1m
    input_series:
      - { series: 'coppice_fleet_stalled{instance="bad"}', values: 0x9 1x60 }
      - { series: 'coppice_fleet_stalled{instance="good"}', values: 0x59 1 0x9 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="CoppiceFleetStalled", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]
  - interval: 1m
    input_series:
      - { series: 'coppice_fleet_unavailable_groups{instance="bad"}', values: 0x9 1x60 }
      - { series: 'coppice_fleet_unavailable_groups{instance="good"}', values: 0x58 1 0x10 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="CoppiceFleetGroupUnavailable", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]
  - interval: 1m
    input_series:
      - { series: 'coppice_fleet_reloads_total{instance="bad"}', values: 0+1x70 }
      - { series: 'coppice_fleet_reloads_total{instance="good"}', values: 0x50 1x19 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="CoppiceFleetReloading", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]
  - interval: 1m
    input_series:
      - { series: 'coppice_feed_lag_seconds{instance="a", feed="bad"}', values: 0x9 0+60x60 }
      - { series: 'coppice_feed_lag_seconds{instance="b", feed="bad"}', values: 0x9 0+60x60 }
      - { series: 'coppice_feed_lag_seconds{instance="a", feed="good"}', values: 1x52 0+60x7 0x9 }
    promql_expr_test:
      - expr: count by (feed) (ALERTS{alertname="CoppiceFeedBehind", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{ labels: '{feed="bad"}', value: 1 }]
  - interval: 1m
    input_series:
      - { series: 'coppice_condition{condition="removed", instance="bad"}', values: 0x9 1x60 }
      - { series: 'coppice_condition{condition="removed", instance="good"}', values: 0x57 1x3 0x9 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="CoppiceRemoved", alertstate="firing"})
        eval_time: 1h
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]
