{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "mqtt-dq.fullname" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "mqtt-dq.labels" . | nindent 4 }}
    {{- with .Values.serviceMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  # Both Services have these labels; only the headless one has this port.
  selector:
    matchLabels:
      {{- include "mqtt-dq.selectorLabels" . | nindent 6 }}
  endpoints:
    - port: management
      path: /actuator/prometheus
      interval: {{ .Values.serviceMonitor.interval }}
      {{- if eq (include "mqtt-dq.scheme" (list . "management.server")) "https" }}
      scheme: https
      tlsConfig:
        {{- if .Values.serviceMonitor.tlsConfig }}
        {{- toYaml .Values.serviceMonitor.tlsConfig | nindent 8 }}
        {{- else if (.Values.https).caKey }}
        serverName: {{ include "mqtt-dq.fullname" . }}.{{ .Release.Namespace }}.svc
        ca:
          secret: {name: {{ quote .Values.https.secretName }}, key: {{ quote .Values.https.caKey }}}
        {{- else }}
        # The chart knows neither the CA nor a name of the certificate. A scrape sends no credentials.
        insecureSkipVerify: true
        {{- end }}
      {{- end }}
{{- end }}
