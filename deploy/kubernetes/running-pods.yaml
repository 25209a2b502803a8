# A patch for engine, router and executor.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: any
spec:
  minReadySeconds: 10
  template:
    metadata:
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "9464"
    spec:
      # Must exceed executor.stop-timeout plus 7 s. No preStop hook is needed, because the pods serve no traffic.
      terminationGracePeriodSeconds: 30
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: tailrace}
          matchLabelKeys: [app.kubernetes.io/component]
      containers:
        - name: tailrace
          ports:
            - {name: http, containerPort: 9464}
          # Startup and liveness probes restart the container, so they must not depend on PostgreSQL or Kafka.
          # The port opens after the first attempt to reach them.
          startupProbe:
            httpGet: {path: /health/live, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 150
          livenessProbe:
            httpGet: {path: /health/live, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # Fails during an outage. A rollout then waits, and continues afterwards.
          readinessProbe:
            httpGet: {path: /health/ready, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 5
