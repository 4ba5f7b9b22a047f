apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: mqtt-dq
  labels:
    app.kubernetes.io/name: mqtt-dq
    app.kubernetes.io/instance: mqtt-dq
    app.kubernetes.io/version: 0.18.0
rules:
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [mqtt-dq]
    verbs: [get, list, watch]
  # To distinguish a scale-down from a restart.
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [mqtt-dq]
    verbs: [get]
  - apiGroups: [""]
    resources: [events]
    verbs: [create]
