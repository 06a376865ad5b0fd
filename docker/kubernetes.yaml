# Three nodes that replicate everything. Push the image to your registry, put its name below, and run
#
#   kubectl apply -f docker/kubernetes.yaml
#
# Pods of the same namespace reach the cluster as kafka:9092, and its HTTP endpoint as kafka:9080.
apiVersion: v1
kind: Service
metadata: {name: kafka}
spec:
  selector: {app: kafka}
  ports:
    - {name: kafka, port: 9092}
    - {name: http, port: 9080}
---
apiVersion: v1
kind: Service
metadata: {name: kafka-nodes}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # a node becomes ready only after it has found the others
  selector: {app: kafka}
  ports:
    - {name: kafka, port: 9092}
    - {name: controller, port: 9093}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: kafka}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: kafka}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: kafka}
spec:
  replicas: 3
  serviceName: kafka-nodes
  podManagementPolicy: Parallel # the first node cannot become ready alone
  selector: {matchLabels: {app: kafka}}
  template:
    metadata: {labels: {app: kafka}}
    spec:
      enableServiceLinks: false # they would add variables that begin with KAFKA_
      securityContext:
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch # Otherwise each start of a pod walks the whole volume.
        runAsNonRoot: true
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app: kafka}}
      containers:
        - name: kafka
          image: barnabas
          imagePullPolicy: IfNotPresent
          command:
            - bash
            - -c
            - | # the first three pods are the voters, and further ones are only brokers
              if [ "${POD##*-}" -ge 3 ]; then
                export KAFKA_PROCESS_ROLES=broker KAFKA_LISTENERS="${KAFKA_LISTENERS%,CONTROLLER:*}"
                export KAFKA_BARNABAS_REMOVED_REJOIN=true # a pod that is added again finds its old volume
              fi
              exec barnabas container
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: NODES, value: "kafka-nodes.$(NAMESPACE).svc"}
            - {name: CLUSTER_ID, value: barnabas-in-kubernetes}
            - {name: KAFKA_NODE_ID_COMMAND, value: "echo ${POD##*-}"}
            - {name: KAFKA_PROCESS_ROLES, value: "broker,controller"}
            - {name: KAFKA_LISTENERS, value: "PLAINTEXT://:9092,CONTROLLER://:9093"}
            - {name: KAFKA_CONTROLLER_LISTENER_NAMES, value: CONTROLLER}
            - {name: KAFKA_ADVERTISED_LISTENERS, value: "PLAINTEXT://$(POD).$(NODES):9092"}
            - name: KAFKA_CONTROLLER_QUORUM_VOTERS
              value: "0@kafka-0.$(NODES):9093,1@kafka-1.$(NODES):9093,2@kafka-2.$(NODES):9093"
            - {name: KAFKA_DEFAULT_REPLICATION_FACTOR, value: "3"}
            - {name: KAFKA_MIN_INSYNC_REPLICAS, value: "2"}
          ports:
            - {name: kafka, containerPort: 9092}
            - {name: controller, containerPort: 9093}
            - {name: http, containerPort: 9080}
          readinessProbe: {httpGet: {path: /readyz/in-sync, port: http}, periodSeconds: 2}
          livenessProbe: {httpGet: {path: /livez, port: http}, periodSeconds: 10, timeoutSeconds: 5}
          resources:
            requests: {cpu: 100m, memory: 128Mi}
            limits: {memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/barnabas}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 10Gi}}
