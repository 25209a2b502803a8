# Installs or upgrades the schema. A Job cannot be changed, so ./apply deletes the previous one.
apiVersion: batch/v1
kind: Job
metadata:
  name: tailrace-migrate
  labels: {app.kubernetes.io/name: tailrace, app.kubernetes.io/component: migrate}
spec:
  backoffLimit: 3
  # Keeps the log for an hour.
  ttlSecondsAfterFinished: 3600
  template:
    metadata:
      labels: {app.kubernetes.io/name: tailrace, app.kubernetes.io/component: migrate}
    spec:
      restartPolicy: Never
      containers:
        - name: tailrace
          image: tailrace
          # Add your application's role: --grant-insert-to, shop_app
          args: [db, migrate, --config, /etc/tailrace/tailrace.yml]
