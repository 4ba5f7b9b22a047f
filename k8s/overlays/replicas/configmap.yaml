apiVersion: v1
kind: ConfigMap
metadata:
  name: mqtt-dq
data:
  # List every replica. Changes apply without a restart.
  application.yaml: |
    mqtt-dq:
      cluster:
        enabled: true
        peers:
        - mqtt-dq-0.mqtt-dq-headless.mqtt-dq.svc:8080
        - mqtt-dq-1.mqtt-dq-headless.mqtt-dq.svc:8080
        - mqtt-dq-2.mqtt-dq-headless.mqtt-dq.svc:8080
