# A router keeps its name, which is its instance id, and its volume. It therefore resumes without a rebuild of its state.
# While it restarts, the other router serves its partitions.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: tailrace-router
  labels: {app.kubernetes.io/name: tailrace, app.kubernetes.io/component: router}
spec:
  replicas: 2
  serviceName: tailrace-router
  # With OrderedReady, one unready router would block the others' start, and the update that fixes it.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app.kubernetes.io/name: tailrace, app.kubernetes.io/component: router}
  template:
    metadata:
      labels: {app.kubernetes.io/name: tailrace, app.kubernetes.io/component: router}
    spec:
      containers:
        - name: tailrace
          image: tailrace
          args: [run, router, --config, /etc/tailrace/tailrace.yml]
          volumeMounts:
            - {name: state, mountPath: /var/lib/tailrace}
  # Holds waiting rows and scheduled commands. A lost volume is rebuilt from Kafka.
  volumeClaimTemplates:
    - metadata:
        name: state
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
---
apiVersion: v1
kind: Service
metadata:
  name: tailrace-router
  labels: {app.kubernetes.io/name: tailrace, app.kubernetes.io/component: router}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: tailrace, app.kubernetes.io/component: router}
  ports:
    - {name: http, port: 9464, targetPort: http}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: tailrace-router
  labels: {app.kubernetes.io/name: tailrace, app.kubernetes.io/component: router}
spec:
  maxUnavailable: 1
  # An outage makes all pods unready, which must not block the drain of a node.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {app.kubernetes.io/name: tailrace, app.kubernetes.io/component: router}
