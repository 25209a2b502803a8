# Scrapes all parts, ready or not. Add the labels that your Prometheus selects by, here and in ./rules.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: tailrace
  labels: {app.kubernetes.io/name: tailrace}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: tailrace}
  jobLabel: app.kubernetes.io/name
  podMetricsEndpoints:
    - port: http
      interval: 15s
      relabelings:
        - sourceLabels: [__meta_kubernetes_pod_label_app_kubernetes_io_component]
          targetLabel: part
