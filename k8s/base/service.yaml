apiVersion: v1
kind: Service
metadata:
  name: mqtt-dq
  labels:
    app.kubernetes.io/name: mqtt-dq
    app.kubernetes.io/instance: mqtt-dq
    app.kubernetes.io/version: 0.18.0
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: mqtt-dq
    app.kubernetes.io/instance: mqtt-dq
  ports:
    - name: http
      port: 8080
      targetPort: http
