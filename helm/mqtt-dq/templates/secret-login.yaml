{{- if .Values.secrets.generateLogin }}
{{- $name := include "mqtt-dq.loginSecret" . }}
{{- $present := (lookup "v1" "Secret" .Release.Namespace $name).data | default dict }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "mqtt-dq.labels" . | nindent 4 }}
type: Opaque
data:
  username: {{ $present.username | default ("mqtt-dq" | b64enc) }}
  password: {{ $present.password | default (randAlphaNum 32 | b64enc) }}
  cluster: {{ $present.cluster | default (randAlphaNum 32 | b64enc) }}
{{- end }}
