apiVersion: v1
kind: ServiceAccount
metadata:
  name: mqtt-dq
  # Named, so that kustomize finds the subject of the RoleBinding when it moves both to another namespace.
  namespace: mqtt-dq
  labels:
    app.kubernetes.io/name: mqtt-dq
    app.kubernetes.io/instance: mqtt-dq
    app.kubernetes.io/version: "0.18.0"
