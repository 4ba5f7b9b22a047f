apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: mqtt-dq
  labels:
    app.kubernetes.io/name: mqtt-dq
    app.kubernetes.io/instance: mqtt-dq
    app.kubernetes.io/version: 0.18.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: mqtt-dq
subjects:
  - kind: ServiceAccount
    name: mqtt-dq
    namespace: mqtt-dq
