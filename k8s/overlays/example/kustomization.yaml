# An example to copy: kubectl apply -k k8s/overlays/example
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: plant-1
resources:
  - namespace.yaml
  - ../../base
images:
  - name: mqtt-dq
    newName: registry.example.com/mqtt-dq
    newTag: 0.18.0
configMapGenerator:
  - name: mqtt-dq
    behavior: replace
    files:
      - bridges.conf
generatorOptions:
  # A hash suffix would restart the pod on each change; the service hot-reloads instead.
  disableNameSuffixHash: true
patches:
  - path: statefulset.yaml
