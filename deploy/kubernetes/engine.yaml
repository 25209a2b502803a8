# One engine holds the lease, and the other stands by. A new pod is ready once it could take over.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: tailrace-engine
  labels: {app.kubernetes.io/name: tailrace, app.kubernetes.io/component: engine}
spec:
  replicas: 2
  strategy:
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  selector:
    matchLabels: {app.kubernetes.io/name: tailrace, app.kubernetes.io/component: engine}
  template:
    metadata:
      labels: {app.kubernetes.io/name: tailrace, app.kubernetes.io/component: engine}
    spec:
      containers:
        - name: tailrace
          image: tailrace
          args: [run, engine, --config, /etc/tailrace/tailrace.yml]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: tailrace-engine
  labels: {app.kubernetes.io/name: tailrace, app.kubernetes.io/component: engine}
spec:
  maxUnavailable: 1
  # An outage makes all pods unready, which must not block the drain of a node.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {app.kubernetes.io/name: tailrace, app.kubernetes.io/component: engine}
