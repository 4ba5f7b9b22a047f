apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "mqtt-dq.fullname" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "mqtt-dq.labels" . | nindent 4 }}
data:
  {{- include "mqtt-dq.configData" . | nindent 2 }}
