# Install and upgrade with ./apply. See docs/run/kubernetes.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: tailrace

images:
  # Set the name and tag of your image.
  - name: tailrace
    newName: tailrace
    newTag: 0.9.0-SNAPSHOT

# components:
#   - monitoring    # needs the Prometheus Operator
#   - autoscaling   # needs KEDA

resources:
  - migrate.yaml
  - engine.yaml
  - router.yaml
  - executor.yaml

# The name gets a hash of the content, so a changed file replaces the pods.
configMapGenerator:
  - name: tailrace
    files: [tailrace.yml]

patches:
  - path: all-pods.yaml
    target: {kind: Deployment|StatefulSet|Job}
  - path: running-pods.yaml
    target: {kind: Deployment|StatefulSet}
