# Stands for Bitnami's chart: an init container completes the settings with the image's shell functions, the
# controllers begin with given directory ids, and all listeners need a login.
apiVersion: v1
kind: ConfigMap
metadata: {name: settings}
data:
  server.properties: |
    process.roles=controller,broker
    listeners=CLIENT://:9092,CONTROLLER://:9093
    advertised.listeners=CLIENT://HOST:9092
    listener.security.protocol.map=CLIENT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT
    controller.listener.names=CONTROLLER
    controller.quorum.bootstrap.servers=log-0.nodes:9093,log-1.nodes:9093,log-2.nodes:9093
    inter.broker.listener.name=CLIENT
    sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256
    sasl.mechanism.controller.protocol=PLAIN
    sasl.mechanism.inter.broker.protocol=PLAIN
    log.dir=/bitnami/kafka/data
    listener.name.client.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule \
      required username="node" password="SECRET" user_node="SECRET";
---
apiVersion: v1
kind: Secret
metadata: {name: users}
data: {passwords: YSZiL2M=} # a&b/c
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: log}
spec:
  replicas: 3
  serviceName: nodes
  template:
    spec:
      securityContext: {runAsUser: 1001, runAsGroup: 1001}
      initContainers:
        - name: prepare
          command: [/bin/bash, -ec]
          args:
            - |
              . /opt/bitnami/scripts/libkafka.sh
              cp /settings/server.properties $KAFKA_CONF_FILE
              kafka_server_conf_set node.id "${HOSTNAME##*-}"
              replace_in_file $KAFKA_CONF_FILE HOST "$HOSTNAME.nodes"
              replace_in_file $KAFKA_CONF_FILE SECRET 'a&b/c'
              for id in 0 1 2; do echo "$id@log-$id.nodes:9093:directoryOfTheVoter-${id}Q"; done | paste -sd , >/shared/controllers
          env: [{name: KAFKA_CONF_FILE, value: /shared/server.properties}]
          volumeMounts: [{name: settings, mountPath: /settings}, {name: shared, mountPath: /shared}]
      containers:
        - name: kafka
          env:
            - {name: KAFKA_CFG_PROCESS_ROLES, value: "controller,broker"}
            - {name: KAFKA_KRAFT_CLUSTER_ID, value: clusterOfTheChartTestQ}
            - {name: KAFKA_INITIAL_CONTROLLERS_FILE, value: /shared/controllers}
            - {name: KAFKA_CLIENT_USERS, value: user1}
            - {name: KAFKA_CLIENT_PASSWORDS_FILE, value: /opt/bitnami/kafka/config/secrets/passwords}
          livenessProbe: {exec: {command: [pgrep, -f, kafka]}}
          readinessProbe: {tcpSocket: {port: 9093}}
          securityContext: {readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: data, mountPath: /bitnami/kafka}
            - {name: shared, mountPath: /shared}
            - {name: shared, mountPath: /opt/bitnami/kafka/config/server.properties, subPath: server.properties}
            - {name: users, mountPath: /opt/bitnami/kafka/config/secrets}
      volumes:
        - {name: settings, configMap: {name: settings}}
        - {name: shared, emptyDir: {}}
        - {name: users, secret: {secretName: users}}
  volumeClaimTemplates: [{metadata: {name: data}}]
