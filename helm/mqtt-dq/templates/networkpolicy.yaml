{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "mqtt-dq.fullname" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "mqtt-dq.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      {{- include "mqtt-dq.selectorLabels" . | nindent 6 }}
  policyTypes:
    - Ingress
    {{- if .Values.networkPolicy.egress }}
    - Egress
    {{- end }}
  ingress:
    {{- $peers := dict "http" .Values.networkPolicy.apiFrom "management" .Values.networkPolicy.managementFrom }}
    {{- if .Values.queues.listener.enabled }}
    {{- $_ := set $peers "queues" .Values.networkPolicy.queuesFrom }}
    {{- with .Values.queues.listener.tls.port }}
    {{- $_ := set $peers "queues-tls" $.Values.networkPolicy.queuesFrom }}
    {{- end }}
    {{- end }}
    {{- /* A rule with an empty peer list would allow all traffic. */}}
    {{- range $port, $from := $peers }}
    {{- with $from }}
    - ports:
        - port: {{ $port }}
      from:
        {{- toYaml . | nindent 8 }}
    {{- end }}
    {{- end }}
    # Between replicas: status requests and relayed queue consumers.
    - ports:
        - port: http
        {{- if .Values.queues.listener.enabled }}
        - port: queues
        {{- with $.Values.queues.listener.tls.port }}
        - port: queues-tls
        {{- end }}
        {{- end }}
      from:
        - podSelector:
            matchLabels:
              {{- include "mqtt-dq.selectorLabels" . | nindent 14 }}
    # The pod of "helm test".
    - ports:
        - port: http
        - port: management
      from:
        - podSelector:
            matchLabels:
              {{- include "mqtt-dq.testLabels" . | nindent 14 }}
  {{- with .Values.networkPolicy.egress }}
  egress:
    - ports:
        - port: http
        {{- if $.Values.queues.listener.enabled }}
        - port: queues
        {{- with $.Values.queues.listener.tls.port }}
        - port: queues-tls
        {{- end }}
        {{- end }}
      to:
        - podSelector:
            matchLabels:
              {{- include "mqtt-dq.selectorLabels" $ | nindent 14 }}
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
