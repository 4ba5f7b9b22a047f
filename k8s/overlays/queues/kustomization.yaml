# The base with a port where MQTT clients consume message queues: kubectl apply -k k8s/overlays/queues
# Declare queues, users and ACL rules in the ConfigMap's bridges.conf.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: mqtt-dq
resources:
  - namespace.yaml
  - ../../base
  - service-queues.yaml
patches:
  - path: service-headless.yaml
  - path: statefulset.yaml
