apiVersion: v1
kind: Service
metadata:
  name: mqtt-dq-queues
  labels:
    app.kubernetes.io/name: mqtt-dq
    app.kubernetes.io/instance: mqtt-dq
    app.kubernetes.io/version: "0.18.0"
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: mqtt-dq
    app.kubernetes.io/instance: mqtt-dq
  ports:
    - name: queues
      port: 1884
      targetPort: queues
