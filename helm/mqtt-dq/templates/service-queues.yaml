{{- if .Values.queues.listener.enabled }}
{{- $name := include "mqtt-dq.fullname" . }}
{{- $listener := .Values.queues.listener }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-queues
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "mqtt-dq.labels" $ | nindent 4 }}
  {{- with $listener.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ $listener.service.type }}
  {{- with $listener.service.externalTrafficPolicy }}
  externalTrafficPolicy: {{ . }}
  {{- end }}
  {{- with $listener.service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  selector:
    {{- include "mqtt-dq.selectorLabels" $ | nindent 4 }}
  ports:
    - name: queues
      port: {{ $listener.port }}
      targetPort: queues
      {{- with $listener.service.nodePort }}
      nodePort: {{ . }}
      {{- end }}
    {{- with $listener.tls.port }}
    - name: queues-tls
      port: {{ . }}
      targetPort: queues-tls
      {{- with $listener.service.tlsNodePort }}
      nodePort: {{ . }}
      {{- end }}
    {{- end }}
{{- end }}
