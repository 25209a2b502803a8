# Runs the handlers in the image's /opt/tailrace/handlers. Executors beyond topics.partitions stay idle.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: tailrace-executor
  labels: {app.kubernetes.io/name: tailrace, app.kubernetes.io/component: executor}
spec:
  replicas: 2
  strategy:
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  selector:
    matchLabels: {app.kubernetes.io/name: tailrace, app.kubernetes.io/component: executor}
  template:
    metadata:
      labels: {app.kubernetes.io/name: tailrace, app.kubernetes.io/component: executor}
    spec:
      containers:
        - name: tailrace
          image: tailrace
          args: [run, executor, --config, /etc/tailrace/tailrace.yml]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: tailrace-executor
  labels: {app.kubernetes.io/name: tailrace, app.kubernetes.io/component: executor}
spec:
  maxUnavailable: 1
  # An outage makes all pods unready, which must not block the drain of a node.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {app.kubernetes.io/name: tailrace, app.kubernetes.io/component: executor}
