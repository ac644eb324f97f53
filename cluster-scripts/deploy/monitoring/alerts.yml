# Prometheus alert rules for Hexad. docs/guides/monitoring.md has the scrape configuration, and what to do for each alert.
#
# No alert depends on a single process being alive. Computes report quorums; if none does, the rules count the copies on
# the nodes that are scraped. For a process that is gone, they use its last values for a day.
groups:
  - name: hexad
    rules:
      - alert: HexadNoWriteQuorum
        # A compute that is cut off sees less than the others, so the best view counts.
        expr: |
          max by (cluster) (hexad_compute_can_lose_nodes) < 0
          or (
            (
              min by (cluster) (count by (cluster, pg) (group by (cluster, pg, instance) (hexad_node_scl))) < 4
              or (group by (cluster) (up{job="hexad"}) unless on (cluster) hexad_node_info)
            )
            unless on (cluster) hexad_compute_can_lose_nodes
          )
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: A volume or the metadata has too few healthy copies for a write quorum, so writes may be blocked
          description: Start the nodes that are down. hexad doctor names them.

      - alert: HexadCopiesMissing
        expr: |
          (
            max by (cluster) (hexad_compute_can_lose_nodes) < 2
            # A healthy volume with three copies can lose only one.
            unless (
              max by (cluster) (hexad_compute_can_lose_nodes) == 1
              and max by (cluster) (hexad_compute_pgs_not_whole) == 0
              and min by (cluster) (count by (cluster, pg) (group by (cluster, pg, instance) (hexad_node_scl))) == 3
            )
          )
          or (
            (
              min by (cluster) (count by (cluster, pg) (group by (cluster, pg, instance) (hexad_node_scl))) < 6
              or (group by (cluster) (up{job="hexad"}) unless on (cluster) hexad_node_info)
            )
            unless on (cluster) hexad_compute_can_lose_nodes
          )
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Some data lacks a healthy copy
          description: Restart no other node. hexad doctor says what the repair waits for.

      - alert: HexadNoRepairer
        expr: group by (cluster) (up{job="hexad"}) unless on (cluster) hexad_compute_can_lose_nodes
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: No compute checks the cluster's health or repairs it
          description: Start hexad-compute on at least one host.

      - alert: HexadDiskLow
        expr: |
          last_over_time(hexad_node_free_bytes[1d]) < 2 * last_over_time(hexad_node_reserve_bytes[1d])
          or predict_linear(hexad_node_free_bytes[1h], 6 * 3600) < hexad_node_reserve_bytes
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is near its disk reserve, or will reach it within six hours"
          description: Enlarge the disk, or free space. hexad volume list shows what uses it.

      - alert: HexadHistoryShort
        expr: max by (cluster, volume) (hexad_compute_retention_seconds - hexad_compute_history_seconds) > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: Volume {{ $labels.volume }} keeps less history than its retention asks for
          description: Its log exceeds the limit. hexad volume retain shows the limit and the real window.

      - alert: HexadDiskFull
        expr: |
          last_over_time(hexad_node_free_bytes[1d]) < last_over_time(hexad_node_reserve_bytes[1d])
          or last_over_time(hexad_node_disk_full[1d]) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has reached its disk reserve"
          description: Data cannot grow once three copies are in this state. Enlarge the disk or delete data.

      - alert: HexadServerDown
        expr: |
          (
            max by (cluster, volume) (hexad_server_wanted)
            or max by (cluster, volume) (last_over_time(hexad_server_wanted[1d]))
          ) == 1
          unless on (cluster, volume) hexad_server_up == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: No host serves the database on volume {{ $labels.volume }}
          description: hexad status shows each candidate host and its last error.

      - alert: HexadHostUnfit
        expr: hexad_server_unfit == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} could not take over the database on volume {{ $labels.volume }}"
          description: hexad doctor says what the host lacks.

      - alert: HexadCertificateExpiring
        expr: last_over_time(hexad_certificate_expiry_timestamp_seconds[1d]) - time() < 21 * 86400
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The certificate of {{ $labels.instance }} has expired, or will within 21 days
          description: Renew it with hexad init, then hexad join on each host. No restart is needed.

      - alert: HexadProcessDown
        expr: up{job="hexad"} == 0 or absent(up{job="hexad"})
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: Prometheus cannot scrape {{ or $labels.instance "any Hexad process" }}
          description: Check that the process runs, and that its metrics address is reachable.

      - alert: HexadClientsRefused
        expr: |
          sum by (cluster, volume) (
            increase(hexad_endpoint_timed_out_total[10m]) + increase(hexad_endpoint_refused_total[10m])) > 0
        labels:
          severity: warning
        annotations:
          summary: The endpoint of volume {{ $labels.volume }} has closed connections that reached no server
          description: No server was ready for a minute, or too many connections waited. hexad doctor gives the cause.

      - alert: HexadReplicaDown
        expr: hexad_server_replica_serving == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Replica {{ $labels.replica }} of volume {{ $labels.volume }} serves no reads
          description: The other replicas or the primary get its clients. hexad status gives the cause.

      - alert: HexadJobDown
        expr: max by (cluster, kind, volume) (hexad_job_up) == 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: The {{ $labels.kind }} of volume {{ $labels.volume }} is failing, or no runner has it
          description: hexad doctor gives the cause, and says when a gap will begin.

      - alert: HexadJobLagging
        # During a takeover two runners have the job, and the better one counts.
        expr: |
          min by (cluster, kind, volume) (hexad_job_lag_seconds) > 600
          or min by (cluster, kind, volume) (hexad_job_lag_seconds > hexad_job_source_retention_seconds / 2)
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: The {{ $labels.kind }} of volume {{ $labels.volume }} is far behind
          description: Commits of that period exist in one cluster only. hexad doctor says what the job waits for.

      - alert: HexadVolumeDemoted
        expr: min by (cluster, volume) (hexad_mirror_role) == 2
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Volume {{ $labels.volume }} is demoted, so it takes no writes and follows nobody
          description: Repeat an unfinished hexad mirror switch. After a promotion elsewhere, run hexad mirror start here.

      - alert: HexadBackupGap
        expr: |
          max by (cluster, volume) (hexad_backup_gaps) > min by (cluster, volume) (min_over_time(hexad_backup_gaps[1d]))
        labels:
          severity: warning
        annotations:
          summary: The backup of volume {{ $labels.volume }} got a gap in the last day
          description: hexad backup list shows which moments cannot be restored.

      - alert: HexadBackupDamaged
        expr: max by (cluster, volume) (hexad_backup_damaged) == 1
        labels:
          severity: critical
        annotations:
          summary: The backup of volume {{ $labels.volume }} failed its verification
          description: hexad doctor names the lost or damaged object. The runner stores a new image.

      - alert: HexadBackupUnverified
        expr: time() - max by (cluster, volume) (hexad_backup_verified_timestamp_seconds) > 3 * 86400
        for: 6h
        labels:
          severity: warning
        annotations:
          summary: The backup of volume {{ $labels.volume }} has not been verified for three days
          description: hexad doctor gives the cause. A verification needs room for a copy of the volume.
