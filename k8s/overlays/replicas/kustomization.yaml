# Three replicas that share the messages of the local broker: kubectl apply -k k8s/overlays/replicas
# They authenticate to each other with the key "cluster" of the Secret mqtt-dq-login, which you create.
# The messages of a topic can overtake each other, unless the broker assigns each topic to one replica.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: mqtt-dq
resources:
  - namespace.yaml
  - ../../base
patches:
  - path: configmap.yaml
replicas:
  - name: mqtt-dq
    count: 3
