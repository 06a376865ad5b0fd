# Alert rules for Prometheus. They expect jobs like that in prometheus.yml.
groups:
  - name: barnabas
    rules:
      - alert: BarnabasNotScraped
        expr: absent(barnabas_build_info)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "No node or proxy of Barnabas answers scrapes. See Targets in Prometheus."
      - alert: BarnabasDown
        expr: up == 0 and on (job) (up{barnabas!=""} or last_over_time(barnabas_build_info[1d]))
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is down, cannot finish its start, or refuses scrapes."
      - alert: BarnabasRestarting
        expr: |
          changes(process_start_time_seconds[30m]) >= 3
          and on (job, instance) last_over_time(barnabas_build_info[30m])
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} restarts again and again. Read its log."
      # A node can remember a leader that is gone, or answer no scrape meanwhile. So this asks for a sign of life.
      - alert: BarnabasNoController
        expr: |
          count by (job) (up{barnabas="node"} or kafka_controller_kafkacontroller_lastappliedrecordlagms)
          unless on (job) kafka_controller_kafkacontroller_lastappliedrecordlagms < 5000
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            No node of {{ $labels.job }} reports an active controller. Start or connect a majority of them.
            If they run, see Targets in Prometheus for refused scrapes.
      - alert: BarnabasNotReady
        expr: |
          (barnabas_node_ready == 0 or kafka_controller_kafkacontroller_lastappliedrecordlagms > 10000)
          unless on (job, instance) barnabas_node_set_aside > 0
          unless on (job) ALERTS{alertname="BarnabasNoController"}
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is not ready or reaches no controller. See its /readyz and its log."
      - alert: BarnabasConnectionsRefused
        expr: sum by (job, instance) (increase(kafka_server_socket_server_metrics_connection_refused_total[5m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has refused connections at a limit. Run barnabas doctor."
      - alert: BarnabasDeadVoter
        expr: max by (job, voter) (barnabas_quorum_voter_silence_seconds) > 10
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Controller {{ $labels.voter }} is down, hangs or is cut off. Run barnabas nodes status."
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
      - alert: BarnabasReplicasDiffer
        expr: kafka_server_replicamanager_differingreplicas > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has other records than the leader of a partition. Run barnabas doctor."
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
