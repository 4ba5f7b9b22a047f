# The chart's default rendering, without hooks. Use it from an overlay such as ../overlays/example, which creates the namespace.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: mqtt-dq
resources:
  - configmap.yaml
  - poddisruptionbudget.yaml
  - role.yaml
  - rolebinding.yaml
  - service-headless.yaml
  - service.yaml
  - serviceaccount.yaml
  - statefulset.yaml
