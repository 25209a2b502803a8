apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component

resources:
  - scaled-object.yaml

# Otherwise each apply would reset the number of executors.
patches:
  - target: {kind: Deployment, name: tailrace-executor}
    patch: |
      - {op: remove, path: /spec/replicas}
