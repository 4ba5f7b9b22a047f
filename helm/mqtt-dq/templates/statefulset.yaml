{{- include "mqtt-dq.validate" . -}}
{{- if not (include "mqtt-dq.kafka" .) -}}
apiVersion: apps/v1
kind: StatefulSet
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
  serviceName: {{ include "mqtt-dq.fullname" . }}-headless
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "mqtt-dq.selectorLabels" . | nindent 6 }}
  template:
    {{- include "mqtt-dq.podTemplate" . | nindent 4 }}
  {{- if not .Values.persistence.existingClaim }}
  volumeClaimTemplates:
    - metadata:
        name: data
        {{- with .Values.persistence.annotations }}
        annotations:
          {{- toYaml . | nindent 10 }}
        {{- end }}
      spec:
        accessModes:
          {{- toYaml .Values.persistence.accessModes | nindent 10 }}
        {{- with .Values.persistence.storageClassName }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.persistence.size }}
  {{- end }}
{{- end }}
