apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: mqtt-dq
  labels:
    app.kubernetes.io/name: mqtt-dq
    app.kubernetes.io/instance: mqtt-dq
    app.kubernetes.io/version: 0.18.0
spec:
  maxUnavailable: 1
  # An unready pod must not block a node drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: mqtt-dq
      app.kubernetes.io/instance: mqtt-dq
