# A patch for the migration and the three parts. It meets the Pod Security Standard "restricted".
apiVersion: apps/v1
kind: Deployment
metadata:
  name: any
spec:
  template:
    spec:
      automountServiceAccountToken: false
      # Otherwise a Service named tailrace-db sets TAILRACE_DB_PORT=tcp://..., overriding a placeholder's default.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        # Grants access to the Secret and the router's volume. Remove it where the platform assigns the group.
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: tailrace
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
          # The heap gets half of the memory limit.
          resources:
            requests: {cpu: 500m, memory: 1Gi}
            limits: {memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          # Shows the reason for a refused start in `kubectl describe pod`.
          terminationMessagePolicy: FallbackToLogsOnError
          # Mounts with subPath would not see a rotated Secret.
          volumeMounts:
            - {name: config, mountPath: /etc/tailrace, readOnly: true}
            - {name: secrets, mountPath: /run/secrets/tailrace, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: config
          configMap: {name: tailrace}
        - name: secrets
          secret: {secretName: tailrace, defaultMode: 0440}
        # Kafka's compression libraries unpack native code here.
        - name: tmp
          emptyDir: {}
