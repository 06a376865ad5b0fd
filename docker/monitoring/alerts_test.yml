# For `promtool test rules`. Each alert fires for the job "sick", and not for the job "well".
rule_files: [alerts.yml]
tests:
  - interval: 1m
    input_series:
      - series: barnabas_build_info{job="sick",instance="a"}
        values: 1+0x30 stale
    alert_rule_test:
      - alertname: BarnabasNotScraped
        eval_time: 30m
      - alertname: BarnabasNotScraped
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations: {summary: "No node or proxy of Barnabas answers scrapes. See Targets in Prometheus."}
  - interval: 1m
    input_series:
      - series: up{job="sick",instance="a",barnabas="proxy"}
        values: 0+0x70
      - series: up{job="sick without a label",instance="b"}
        values: 0+0x70
      - series: barnabas_build_info{job="sick without a label",instance="a"}
        values: 1 stale
      - series: up{job="of another product",instance="a"}
        values: 0+0x70
    alert_rule_test:
      - alertname: BarnabasDown
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: critical, job: sick, instance: a, barnabas: proxy}
            exp_annotations: {summary: "a is down, cannot finish its start, or refuses scrapes."}
          - exp_labels: {severity: critical, job: sick without a label, instance: b}
            exp_annotations: {summary: "b is down, cannot finish its start, or refuses scrapes."}
      - alertname: BarnabasNoController
        eval_time: 65m
  - interval: 1m
    input_series:
      - series: process_start_time_seconds{job="sick",instance="a"}
        values: 1+0x50 2 3 4 stale
      - series: process_start_time_seconds{job="well",instance="a"}
        values: 1+0x50 2+0x19
      - series: barnabas_build_info{job="sick",instance="a"}
        values: 1+0x53 stale
      - series: barnabas_build_info{job="well",instance="a"}
        values: 1+0x70
    alert_rule_test:
      - alertname: BarnabasRestarting
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, job: sick, instance: a}
            exp_annotations: {summary: "a restarts again and again. Read its log."}
  - interval: 1m
    input_series:
      - series: kafka_controller_kafkacontroller_lastappliedrecordlagms{job="sick",instance="a"}
        values: 0+60000x70
      - series: kafka_controller_kafkacontroller_lastappliedrecordlagms{job="well",instance="a"}
        values: 0+60000x70
      - series: kafka_controller_kafkacontroller_lastappliedrecordlagms{job="well",instance="b"}
        values: 500+0x70
    alert_rule_test:
      - alertname: BarnabasNoController
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: critical, job: sick}
            exp_annotations:
              summary: >-
                No node of sick reports an active controller. Start or connect a majority of them.
                If they run, see Targets in Prometheus for refused scrapes.
  - interval: 1m
    input_series:
      - series: barnabas_node_ready{job="sick",instance="a"}
        values: 0+0x70
      - series: barnabas_node_ready{job="well",instance="a"}
        values: 1+0x64 0
    alert_rule_test:
      - alertname: BarnabasNotReady
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: critical, job: sick, instance: a}
            exp_annotations: {summary: "a is not ready or reaches no controller. See its /readyz and its log."}
  - interval: 1m
    input_series:
      - series: kafka_server_socket_server_metrics_connection_refused_total{job="sick",instance="a",listener="A"}
        values: 0+1x70
      - series: kafka_server_socket_server_metrics_connection_refused_total{job="well",instance="a",listener="A"}
        values: 0+1x50 50+0x19
    alert_rule_test:
      - alertname: BarnabasConnectionsRefused
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, job: sick, instance: a}
            exp_annotations: {summary: "a has refused connections at a limit. Run barnabas doctor."}
  - interval: 1m
    input_series:
      - series: kafka_server_replicamanager_differingreplicas{job="sick",instance="a"}
        values: 1+0x70
      - series: kafka_server_replicamanager_differingreplicas{job="well",instance="a"}
        values: 0+0x64 1
    alert_rule_test:
      - alertname: BarnabasReplicasDiffer
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: critical, job: sick, instance: a}
            exp_annotations: {summary: "a has other records than the leader of a partition. Run barnabas doctor."}
  - interval: 1m
    input_series:
      - series: barnabas_quorum_voter_silence_seconds{job="sick",instance="a",voter="3"}
        values: 0+60x70
      - series: barnabas_quorum_voter_silence_seconds{job="well",instance="a",voter="3"}
        values: 0.5+0x70
    alert_rule_test:
      - alertname: BarnabasDeadVoter
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, job: sick, voter: 3}
            exp_annotations: {summary: "Controller 3 is down, hangs or is cut off. Run barnabas nodes status."}
  - interval: 1m
    input_series:
      - series: kafka_controller_kafkacontroller_fencedbrokercount{job="sick",instance="a"}
        values: 1+0x70
      - series: kafka_controller_kafkacontroller_fencedbrokercount{job="well",instance="a"}
        values: 0+0x64 1
    alert_rule_test:
      - alertname: BarnabasFencedBroker
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, job: sick}
            exp_annotations: {summary: "A broker of sick is down. Run barnabas nodes status."}
  - interval: 1m
    input_series:
      - series: barnabas_node_set_aside{job="sick",instance="a"}
        values: 1+0x70
      - series: barnabas_node_set_aside{job="well",instance="a"}
        values: 0+0x64 1
    alert_rule_test:
      - alertname: BarnabasNodeSetAside
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, job: sick, instance: a}
            exp_annotations: {summary: "a is set aside as sick. Check its disk and its network."}
  - interval: 1m
    input_series:
      - series: kafka_controller_kafkacontroller_offlinepartitionscount{job="sick",instance="a"}
        values: 1+0x70
      - series: kafka_controller_kafkacontroller_offlinepartitionscount{job="well",instance="a"}
        values: 0+0x64 1
    alert_rule_test:
      - alertname: BarnabasOfflinePartitions
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: critical, job: sick}
            exp_annotations: {summary: "sick has partitions without a leader. Run barnabas doctor."}
  - interval: 1m
    input_series:
      - series: kafka_server_replicamanager_underminisrpartitioncount{job="sick",instance="a"}
        values: 1+0x70
      - series: kafka_server_replicamanager_underminisrpartitioncount{job="well",instance="a"}
        values: 0+0x64 1
    alert_rule_test:
      - alertname: BarnabasWritesRefused
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: critical, job: sick, instance: a}
            exp_annotations: {summary: "a leads partitions with too few in-sync replicas."}
  - interval: 1m
    input_series:
      - series: barnabas_cluster_out_of_sync_partitions{job="sick",instance="a"}
        values: 1+0x70
      - series: barnabas_cluster_out_of_sync_partitions{job="well",instance="a"}
        values: 0+0x64 1
    alert_rule_test:
      - alertname: BarnabasReplicasOutOfSync
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, job: sick}
            exp_annotations: {summary: "sick has replicas that are not in sync. Run barnabas doctor."}
  - interval: 1m
    input_series:
      - series: kafka_server_replicamanager_damagedreplicas{job="sick",instance="a",state="lost"}
        values: 1+0x70
      - series: kafka_server_replicamanager_damagedreplicas{job="well",instance="a",state="repaired"}
        values: 1+0x70
    alert_rule_test:
      - alertname: BarnabasDamagedReplica
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: critical, job: sick, instance: a}
            exp_annotations: {summary: "a cannot repair a damaged replica. Run barnabas doctor."}
  - interval: 1m
    input_series:
      - series: kafka_log_logmanager_offlinelogdirectorycount{job="sick",instance="a"}
        values: 1+0x70
      - series: kafka_log_logmanager_offlinelogdirectorycount{job="well",instance="a"}
        values: 0+0x70
    alert_rule_test:
      - alertname: BarnabasOfflineDirectory
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: critical, job: sick, instance: a}
            exp_annotations: {summary: "A log directory of a has failed."}
  - interval: 1m
    input_series:
      - series: barnabas_disk_full{job="sick",instance="a"}
        values: 1+0x70
      - series: barnabas_disk_full{job="well",instance="a"}
        values: 0+0x70
    alert_rule_test:
      - alertname: BarnabasDiskFull
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: critical, job: sick, instance: a}
            exp_annotations: {summary: "A disk of a is full."}
  - interval: 1m
    input_series:
      - series: barnabas_disk_free_bytes{job="sick",instance="a"}
        values: 9+0x70
      - series: barnabas_disk_free_bytes{job="well",instance="a"}
        values: 11+0x70
      - series: barnabas_disk_total_bytes{job="sick",instance="a"}
        values: 100+0x70
      - series: barnabas_disk_total_bytes{job="well",instance="a"}
        values: 100+0x70
    alert_rule_test:
      - alertname: BarnabasDiskAlmostFull
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, job: sick, instance: a}
            exp_annotations: {summary: "A disk of a has less than 10% free."}
  - interval: 1m
    input_series:
      - series: barnabas_certificate_end_time_seconds{job="sick",instance="a",role="trusted",use="listener A"}
        values: 2000000+0x70
      - series: barnabas_certificate_end_time_seconds{job="well",instance="a",role="trusted",use="listener A"}
        values: 30000+0x70
      - series: barnabas_certificate_start_time_seconds{job="sick",instance="a",role="trusted",use="listener A"}
        values: -30000000+0x70
      - series: barnabas_certificate_start_time_seconds{job="well",instance="a",role="trusted",use="listener A"}
        values: -50000+0x70
    alert_rule_test:
      - alertname: BarnabasCertificateExpiresSoon
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, job: sick, instance: a, role: trusted, use: listener A}
            exp_annotations: {summary: "A certificate of a (listener A) expires within 30 days."}
  - interval: 1m
    input_series:
      - series: barnabas_certificate_end_time_seconds{job="sick",instance="a",role="own",use="listener A"}
        values: 500000+0x70
      - series: barnabas_certificate_end_time_seconds{job="well",instance="a",role="own",use="listener A"}
        values: 30000+0x70
      - series: barnabas_certificate_start_time_seconds{job="sick",instance="a",role="own",use="listener A"}
        values: -30000000+0x70
      - series: barnabas_certificate_start_time_seconds{job="well",instance="a",role="own",use="listener A"}
        values: -50000+0x70
    alert_rule_test:
      - alertname: BarnabasCertificateExpires
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: critical, job: sick, instance: a, role: own, use: listener A}
            exp_annotations: {summary: "Renew the certificate of a (listener A) now."}
  - interval: 1m
    input_series:
      - series: barnabas_build_info{job="sick",instance="a",version="1"}
        values: 1+0x70
      - series: barnabas_build_info{job="well",instance="a",version="1"}
        values: 1+0x70
      - series: barnabas_build_info{job="sick",instance="a",version="2"}
        values: 1+0x70
      - series: barnabas_build_info{job="well",instance="a",version="2"}
        values: 1+0x20 stale
    alert_rule_test:
      - alertname: BarnabasMixedVersions
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: info, job: sick}
            exp_annotations: {summary: "The nodes of sick run different versions."}
  - interval: 1m
    input_series:
      - series: barnabas_cluster_leftover_throttles{job="sick",instance="a"}
        values: 1+0x70
      - series: barnabas_cluster_leftover_throttles{job="well",instance="a"}
        values: 0+0x64 1
    alert_rule_test:
      - alertname: BarnabasLeftoverThrottle
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: info, job: sick}
            exp_annotations: {summary: "sick throttles replication, but no replica moves. Run barnabas doctor."}
  - interval: 1m
    input_series:
      - series: barnabas_cluster_internal_partitions_with_few_replicas{job="sick",instance="a"}
        values: 1+0x70
      - series: barnabas_cluster_internal_partitions_with_few_replicas{job="well",instance="a"}
        values: 0+0x64 1
    alert_rule_test:
      - alertname: BarnabasFewInternalReplicas
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: info, job: sick}
            exp_annotations: {summary: "Internal topics of sick have too few replicas. Run barnabas doctor."}
  - interval: 1m
    input_series:
      - series: barnabas_backup_overdue{job="sick",instance="a"}
        values: 1+0x70
      - series: barnabas_backup_overdue{job="well",instance="a"}
        values: 0+0x64 1
    alert_rule_test:
      - alertname: BarnabasLateBackup
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, job: sick, instance: a}
            exp_annotations: {summary: "The backup of a is overdue. Run barnabas doctor."}
