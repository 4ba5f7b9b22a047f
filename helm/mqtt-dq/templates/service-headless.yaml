# A stable DNS name for each replica, ready or not. Used for metrics scraping and between peers.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "mqtt-dq.fullname" . }}-headless
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "mqtt-dq.labels" . | nindent 4 }}
spec:
  type: ClusterIP
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "mqtt-dq.selectorLabels" . | nindent 4 }}
  ports:
    - name: http
      port: 8080
      targetPort: http
    - name: management
      port: 8081
      targetPort: management
    {{- if .Values.queues.listener.enabled }}
    - name: queues
      port: {{ .Values.queues.listener.port }}
      targetPort: queues
    {{- with .Values.queues.listener.tls.port }}
    - name: queues-tls
      port: {{ . }}
      targetPort: queues-tls
    {{- end }}
    {{- end }}
