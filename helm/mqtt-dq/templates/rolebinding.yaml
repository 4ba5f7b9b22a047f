{{- if .Values.rbac.create }}
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "mqtt-dq.fullname" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "mqtt-dq.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "mqtt-dq.fullname" . }}
subjects:
  - kind: ServiceAccount
    name: {{ include "mqtt-dq.serviceAccountName" . }}
    namespace: {{ .Release.Namespace | quote }}
{{- end }}
