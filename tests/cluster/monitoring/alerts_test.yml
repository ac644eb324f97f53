# For `promtool test rules`. Most cases list every alert that fires, so they also catch false alarms.
rule_files: [../../../cluster-scripts/deploy/monitoring/alerts.yml]
evaluation_interval: 1m
tests:
  - name: a zone fails, then a third node; one compute is cut off from the start, and another cluster stays healthy
    interval: 1m
    input_series:
      - {series: 'up{job="hexad", cluster="a", instance="c1"}', values: 1x60}
      - {series: 'hexad_compute_can_lose_nodes{cluster="a", instance="c1"}', values: 2x19 0x19 -1x19}
      - {series: 'hexad_compute_can_lose_nodes{cluster="a", instance="c2"}', values: -1x60}
      - {series: 'hexad_compute_can_lose_nodes{cluster="b", instance="c3"}', values: 2x60}
    promql_expr_test:
      - {expr: &firing 'count by (alertname, cluster) (ALERTS{alertstate="firing"})', eval_time: 19m, exp_samples: []}
      - {expr: *firing, eval_time: 25m, exp_samples: []}
      - expr: *firing
        eval_time: 35m
        exp_samples: [&copies {labels: '{alertname="HexadCopiesMissing", cluster="a"}', value: 1}]
      - expr: *firing
        eval_time: 42m
        exp_samples: [*copies, &quorum {labels: '{alertname="HexadNoWriteQuorum", cluster="a"}', value: 1}]

  - name: without a compute, the nodes' copies are counted; at last no node is left
    interval: 1m
    input_series:
      - {series: 'up{job="hexad", cluster="a", instance="n1"}', values: 1x80}
      - {series: 'hexad_node_info{cluster="a", instance="n1"}', values: 1x59 stale}
      - {series: 'hexad_node_scl{cluster="a", instance="n1", pg="1", timeline="1"}', values: 5x59 stale}
      - {series: 'hexad_node_scl{cluster="a", instance="n1", pg="1", timeline="2"}', values: 5x59 stale}
      - {series: 'hexad_node_scl{cluster="a", instance="n2", pg="1", timeline="1"}', values: 5x59 stale}
      - {series: 'hexad_node_scl{cluster="a", instance="n3", pg="1", timeline="1"}', values: 5x59 stale}
      - {series: 'hexad_node_scl{cluster="a", instance="n4", pg="1", timeline="1"}', values: 5x39 stale}
      - {series: 'hexad_node_scl{cluster="a", instance="n5", pg="1", timeline="1"}', values: 5x29 stale}
      - {series: 'hexad_node_scl{cluster="a", instance="n6", pg="1", timeline="1"}', values: 5x19 stale}
    promql_expr_test:
      - expr: *firing
        eval_time: 19m
        exp_samples: [&repairer {labels: '{alertname="HexadNoRepairer", cluster="a"}', value: 1}]
      - {expr: *firing, eval_time: 35m, exp_samples: [*repairer, *copies]}
      - {expr: *firing, eval_time: 42m, exp_samples: [*repairer, *copies, *quorum]}
      - {expr: *firing, eval_time: 75m, exp_samples: [*repairer, *copies, *quorum]}

  - name: a volume with three copies is healthy, and then loses one
    interval: 1m
    input_series:
      - {series: 'up{job="hexad", cluster="a", instance="c1"}', values: 1x60}
      - {series: 'hexad_compute_can_lose_nodes{cluster="a", instance="c1"}', values: 1x29 0x30}
      - {series: 'hexad_compute_pgs_not_whole{cluster="a", instance="c1"}', values: 0x29 1x30}
      - {series: 'hexad_node_scl{cluster="a", instance="n1", pg="1"}', values: 5x60}
      - {series: 'hexad_node_scl{cluster="a", instance="n3", pg="1"}', values: 5x60}
      - {series: 'hexad_node_scl{cluster="a", instance="n5", pg="1"}', values: 5x29 stale}
    promql_expr_test:
      - {expr: *firing, eval_time: 25m, exp_samples: []}
      - {expr: *firing, eval_time: 45m, exp_samples: [*copies]}

  - name: n1 is near its reserve and then dies, n2 fills fast, n3 is below its reserve, n4 refuses writes, n5 is fine
    interval: 1m
    input_series:
      - {series: 'up{job="hexad", instance="c1"}', values: 1x60}
      - {series: 'hexad_compute_can_lose_nodes{instance="c1"}', values: 2x60}
      - {series: 'hexad_node_free_bytes{instance="n1"}', values: 150x4 stale}
      - {series: 'hexad_node_reserve_bytes{instance="n1"}', values: 100x4 stale}
      - {series: 'hexad_node_free_bytes{instance="n2"}', values: 10000-50x60}
      - {series: 'hexad_node_reserve_bytes{instance="n2"}', values: 100x60}
      - {series: 'hexad_node_free_bytes{instance="n3"}', values: 99x60}
      - {series: 'hexad_node_reserve_bytes{instance="n3"}', values: 100x60}
      - {series: 'hexad_node_disk_full{instance="n4"}', values: 1x60}
      - {series: 'hexad_node_free_bytes{instance="n5"}', values: 10000-1x60}
      - {series: 'hexad_node_reserve_bytes{instance="n5"}', values: 100x60}
      - {series: 'hexad_node_disk_full{instance="n5"}', values: 0x60}
    promql_expr_test:
      - expr: &instances 'count by (alertname, instance) (ALERTS{alertstate="firing"})'
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="HexadDiskLow", instance="n1"}', value: 1}
          - {labels: '{alertname="HexadDiskLow", instance="n2"}', value: 1}
          - {labels: '{alertname="HexadDiskLow", instance="n3"}', value: 1}
          - {labels: '{alertname="HexadDiskFull", instance="n3"}', value: 1}
          - {labels: '{alertname="HexadDiskFull", instance="n4"}', value: 1}

  - name: servers that fail over, fail on every host, lose every supervisor, and are stopped while a host is down
    interval: 1m
    input_series:
      - {series: 'hexad_server_wanted{volume="moved", instance="h1"}', values: 1x9 stale}
      - {series: 'hexad_server_up{volume="moved", instance="h1"}', values: 1x9 stale}
      - {series: 'hexad_server_wanted{volume="moved", instance="h2"}', values: 1x30}
      - {series: 'hexad_server_up{volume="moved", instance="h2"}', values: 0x10 1x20}
      - {series: 'hexad_server_wanted{volume="crashed", instance="h1"}', values: 1x30}
      - {series: 'hexad_server_up{volume="crashed", instance="h1"}', values: 1x9 0x20}
      - {series: 'hexad_server_wanted{volume="gone", instance="h1"}', values: 1x9 stale}
      - {series: 'hexad_server_up{volume="gone", instance="h1"}', values: 1x9 stale}
      - {series: 'hexad_server_wanted{volume="stopped", instance="h1"}', values: 1x4 stale}
      - {series: 'hexad_server_wanted{volume="stopped", instance="h2"}', values: 1x9 0x20}
      - {series: 'hexad_server_up{volume="stopped", instance="h2"}', values: 1x9 0x20}
    promql_expr_test:
      - expr: &servers 'count by (volume) (ALERTS{alertname="HexadServerDown", alertstate="firing"})'
        eval_time: 10m
        exp_samples: []
      - expr: *servers
        eval_time: 25m
        exp_samples: [{labels: '{volume="crashed"}', value: 1}, {labels: '{volume="gone"}', value: 1}]

  - name: h1 lacks a library; h2 only gets its bundle late
    interval: 1m
    input_series:
      - {series: 'hexad_server_unfit{volume="db", instance="h1"}', values: 1x10}
      - {series: 'hexad_server_unfit{volume="db", instance="h2"}', values: 0x7 1x2}
    promql_expr_test:
      - expr: 'count by (instance) (ALERTS{alertname="HexadHostUnfit", alertstate="firing"})'
        eval_time: 10m
        exp_samples: [{labels: '{instance="h1"}', value: 1}]

  - name: n1's certificate has 20 days left and n1 dies; n2's is renewed
    interval: 1m
    input_series:
      - {series: 'up{job="hexad", instance="n1"}', values: 1x4 0x40}
      - {series: 'hexad_compute_can_lose_nodes{instance="c1"}', values: 2x40}
      - {series: 'hexad_certificate_expiry_timestamp_seconds{instance="n1"}', values: 1728000x4 stale}
      - {series: 'hexad_certificate_expiry_timestamp_seconds{instance="n2"}', values: 1728000x14 31536000x20}
    promql_expr_test:
      - expr: *instances
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="HexadCertificateExpiring", instance="n1"}', value: 1}
          - {labels: '{alertname="HexadProcessDown", instance="n1"}', value: 1}

  - name: service discovery finds no process
    interval: 1m
    input_series:
      - {series: 'up{job="other"}', values: 0x10}
    alert_rule_test:
      - alertname: HexadProcessDown
        eval_time: 5m
        exp_alerts:
          - exp_labels: {job: hexad, severity: warning}
            exp_annotations:
              summary: Prometheus cannot scrape any Hexad process
              description: Check that the process runs, and that its metrics address is reachable.

  - name: a backup moves to another host, fails, falls behind and leaves a gap; a mirror has a short retention
    interval: 1m
    input_series:
      - {series: 'up{job="hexad", instance="r1"}', values: 1x60}
      - {series: 'hexad_compute_can_lose_nodes{instance="c1"}', values: 2x60}
      - {series: 'hexad_job_up{instance="r1", kind="backup", volume="pg"}', values: 1x4 0x55}
      - {series: 'hexad_job_up{instance="r2", kind="backup", volume="pg"}', values: 0x5 1x13 0x19 1x20}
      - {series: 'hexad_job_lag_seconds{instance="r2", kind="backup", volume="pg"}', values: 1x19 60+60x19 1x20}
      - {series: 'hexad_backup_gaps{instance="r1", kind="backup", volume="pg"}', values: 1x4 stale}
      - {series: 'hexad_backup_gaps{instance="r2", kind="backup", volume="pg"}', values: _x6 1x33 2x20}
      - {series: 'hexad_job_lag_seconds{instance="r1", kind="mirror", volume="pg"}', values: 0x49 70x10}
      - {series: 'hexad_job_source_retention_seconds{instance="r1", kind="mirror", volume="pg"}', values: 120x60}
    promql_expr_test:
      - {expr: &jobs 'count by (alertname, kind) (ALERTS{alertstate="firing"})', eval_time: 19m, exp_samples: []}
      - expr: *jobs
        eval_time: 27m
        exp_samples: [&down {labels: '{alertname="HexadJobDown", kind="backup"}', value: 1}]
      - expr: *jobs
        eval_time: 35m
        exp_samples: [*down, {labels: '{alertname="HexadJobLagging", kind="backup"}', value: 1}]
      - {expr: *jobs, eval_time: 45m, exp_samples: [&gap {labels: '{alertname="HexadBackupGap"}', value: 1}]}
      - expr: *jobs
        eval_time: 55m
        exp_samples: [*gap, {labels: '{alertname="HexadJobLagging", kind="mirror"}', value: 1}]

  - name: one volume is demoted during a switch, and another stays so
    interval: 1m
    input_series:
      - {series: 'up{job="hexad", instance="r1"}', values: 1x20}
      - {series: 'hexad_compute_can_lose_nodes{instance="c1"}', values: 2x20}
      - {series: 'hexad_mirror_role{volume="a"}', values: 0x4 2 1x14}
      - {series: 'hexad_mirror_role{volume="b"}', values: 0x4 2x15}
    promql_expr_test:
      - expr: count by (alertname, volume) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{alertname="HexadVolumeDemoted", volume="b"}', value: 1}]

  - name: one replica restarts and another stays down; one endpoint times a client out
    interval: 1m
    input_series:
      - {series: 'up{job="hexad", instance="e1"}', values: 1x30}
      - {series: 'hexad_compute_can_lose_nodes{instance="c1"}', values: 2x30}
      - {series: 'hexad_server_replica_serving{volume="a"}', values: 1x4 0 1x24}
      - {series: 'hexad_server_replica_serving{volume="b"}', values: 1x4 0x25}
      - {series: 'hexad_endpoint_refused_total{volume="a"}', values: 7x30}
      - {series: 'hexad_endpoint_timed_out_total{volume="a"}', values: 0x9 1x20}
    promql_expr_test:
      - {expr: &endpoints 'count by (alertname, volume) (ALERTS{alertstate="firing"})', eval_time: 8m, exp_samples: []}
      - expr: *endpoints
        eval_time: 15m
        exp_samples:
          - &replica {labels: '{alertname="HexadReplicaDown", volume="b"}', value: 1}
          - {labels: '{alertname="HexadClientsRefused", volume="a"}', value: 1}
      - {expr: *endpoints, eval_time: 25m, exp_samples: [*replica]}

  - name: one backup is damaged, one was verified long ago, and one just now
    interval: 1m
    input_series:
      - {series: 'up{job="hexad", instance="r1"}', values: 1x400}
      - {series: 'hexad_compute_can_lose_nodes{instance="c1"}', values: 2x400}
      - {series: 'hexad_backup_damaged{volume="a"}', values: 0x9 1x390}
      - {series: 'hexad_backup_verified_timestamp_seconds{volume="b"}', values: -300000x400}
      - {series: 'hexad_backup_verified_timestamp_seconds{volume="c"}', values: 1x400}
    promql_expr_test:
      - {expr: &backups 'count by (alertname, volume) (ALERTS{alertstate="firing"})', eval_time: 5m, exp_samples: []}
      - expr: *backups
        eval_time: 20m
        exp_samples: [&damaged {labels: '{alertname="HexadBackupDamaged", volume="a"}', value: 1}]
      - expr: *backups
        eval_time: 370m
        exp_samples: [*damaged, {labels: '{alertname="HexadBackupUnverified", volume="b"}', value: 1}]

  - name: the log limit shortens one window for long, and one during a load
    interval: 1m
    input_series:
      - {series: 'up{job="hexad", instance="c1"}', values: 1x90}
      - {series: 'hexad_compute_can_lose_nodes{instance="c1"}', values: 2x90}
      - {series: 'hexad_compute_retention_seconds{volume="a"}', values: 3600x90}
      - {series: 'hexad_compute_history_seconds{volume="a"}', values: 600x90}
      - {series: 'hexad_compute_retention_seconds{volume="b"}', values: 3600x90}
      - {series: 'hexad_compute_history_seconds{volume="b"}', values: 600x20 3600x69}
    promql_expr_test:
      - expr: count by (alertname, volume) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples: [{labels: '{alertname="HexadHistoryShort", volume="a"}', value: 1}]
