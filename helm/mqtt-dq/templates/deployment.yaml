{{- if include "mqtt-dq.kafka" . -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "mqtt-dq.fullname" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "mqtt-dq.labels" . | nindent 4 }}
  {{- with .Values.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  replicas: {{ .Values.replicaCount }}
  # A pod hands over its bridges and queues only after its replacement has reached Kafka.
  strategy:
    type: RollingUpdate
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  selector:
    matchLabels:
      {{- include "mqtt-dq.selectorLabels" . | nindent 6 }}
  template:
    {{- include "mqtt-dq.podTemplate" . | nindent 4 }}
{{- end }}
