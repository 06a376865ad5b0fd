# Alert rules for Prometheus. Each cluster needs its own job; see docs/operations.md.
groups:
  - name: barnabas
    rules:
      - alert: BarnabasDown
        expr: up == 0 and on (job, instance) last_over_time(barnabas_build_info[1d])
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer scrapes."
      - alert: BarnabasRestarting
        expr: resets(process_cpu_seconds_total[30m]) >= 3 and on (job, instance) barnabas_build_info
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} restarts again and again. Read its log."
      - alert: BarnabasNoController
        expr: max by (job) (kafka_server_raft_metrics_current_leader) < 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has no active controller. Start a majority of the controllers."
      - alert: BarnabasDeadVoter
        expr: max by (job, voter) (barnabas_quorum_voter_silence_seconds) > 10
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Controller {{ $labels.voter }} is down. Start it, or use barnabas nodes remove."
      - alert: BarnabasFencedBroker
        expr: max by (job) (kafka_controller_kafkacontroller_fencedbrokercount) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A broker of {{ $labels.job }} is down. Run barnabas nodes status."
      - alert: BarnabasNodeSetAside
        expr: barnabas_node_set_aside > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is set aside as sick. Check its disk and its network."
      - alert: BarnabasOfflinePartitions
        expr: max by (job) (kafka_controller_kafkacontroller_offlinepartitionscount) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has partitions without a leader. Run barnabas doctor."
      - alert: BarnabasWritesRefused
        expr: kafka_server_replicamanager_underminisrpartitioncount > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} leads partitions with too few in-sync replicas."
      - alert: BarnabasReplicasOutOfSync
        expr: max by (job) (barnabas_cluster_out_of_sync_partitions) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} has replicas that are not in sync. Run barnabas doctor."
      - alert: BarnabasDamagedReplica
        expr: sum by (job, instance) (kafka_server_replicamanager_damagedreplicas{state=~"waiting|lost"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot repair a damaged replica. Run barnabas doctor."
      - alert: BarnabasOfflineDirectory
        expr: kafka_log_logmanager_offlinelogdirectorycount > 0
        labels: {severity: critical}
        annotations:
          summary: "A log directory of {{ $labels.instance }} has failed."
      - alert: BarnabasDiskFull
        expr: barnabas_disk_full > 0
        labels: {severity: critical}
        annotations:
          summary: "A disk of {{ $labels.instance }} is full."
      - alert: BarnabasDiskAlmostFull
        expr: barnabas_disk_free_bytes / barnabas_disk_total_bytes < 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A disk of {{ $labels.instance }} has less than 10% free."
      - alert: BarnabasLateBackup
        expr: barnabas_backup_overdue > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The backup of {{ $labels.instance }} is overdue. Run barnabas doctor."
      - alert: BarnabasCertificateExpiresSoon
        expr: |
          barnabas_certificate_end_time_seconds - time() < 30 * 86400
          and barnabas_certificate_end_time_seconds - time()
            < (barnabas_certificate_end_time_seconds - barnabas_certificate_start_time_seconds) / 4
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A certificate of {{ $labels.instance }} ({{ $labels.use }}) expires within 30 days."
      - alert: BarnabasCertificateExpires
        expr: |
          barnabas_certificate_end_time_seconds{role!="trusted"} - time() < 7 * 86400
          and barnabas_certificate_end_time_seconds - time()
            < (barnabas_certificate_end_time_seconds - barnabas_certificate_start_time_seconds) / 10
        labels: {severity: critical}
        annotations:
          summary: "Renew the certificate of {{ $labels.instance }} ({{ $labels.use }}) now."
      - alert: BarnabasMixedVersions
        expr: count by (job) (count by (job, version) (barnabas_build_info)) > 1
        for: 60m
        labels: {severity: info}
        annotations:
          summary: "The nodes of {{ $labels.job }} run different versions."
      - alert: BarnabasLeftoverThrottle
        expr: max by (job) (barnabas_cluster_leftover_throttles) > 0
        for: 30m
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.job }} throttles replication, but no replica moves. Run barnabas doctor."
      - alert: BarnabasFewInternalReplicas
        expr: max by (job) (barnabas_cluster_internal_partitions_with_few_replicas) > 0
        for: 30m
        labels: {severity: info}
        annotations:
          summary: "Internal topics of {{ $labels.job }} have too few replicas. Run barnabas doctor."
