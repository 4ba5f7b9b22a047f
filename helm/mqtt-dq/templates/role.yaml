{{- if .Values.rbac.create }}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "mqtt-dq.fullname" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "mqtt-dq.labels" . | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [{{ include "mqtt-dq.fullname" . }}]
    verbs: [get, list, watch]
  {{- if and .Values.drain.enabled (not (include "mqtt-dq.kafka" .)) }}
  # To distinguish a scale-down from a restart.
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [{{ include "mqtt-dq.fullname" . }}]
    verbs: [get]
  {{- end }}
  - apiGroups: [""]
    resources: [events]
    verbs: [create]
{{- end }}
