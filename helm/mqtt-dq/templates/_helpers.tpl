{{- define "mqtt-dq.name" -}}
{{- default .Chart.Name .Values.nameOverride | trunc 50 | trimSuffix "-" }}
{{- end }}

{{/* Truncated, so that pod names and the labels derived from them stay valid. */}}
{{- define "mqtt-dq.fullname" -}}
{{- if .Values.fullnameOverride }}
{{- .Values.fullnameOverride | trunc 50 | trimSuffix "-" }}
{{- else if contains (include "mqtt-dq.name" .) .Release.Name }}
{{- .Release.Name | trunc 50 | trimSuffix "-" }}
{{- else }}
{{- printf "%s-%s" .Release.Name (include "mqtt-dq.name" .) | trunc 50 | trimSuffix "-" }}
{{- end }}
{{- end }}

{{- define "mqtt-dq.selectorLabels" -}}
app.kubernetes.io/name: {{ include "mqtt-dq.name" . }}
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{/* Labels of the test pod, which no Service may select. */}}
{{- define "mqtt-dq.testLabels" -}}
app.kubernetes.io/name: {{ include "mqtt-dq.name" . }}-test
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "mqtt-dq.commonLabels" -}}
{{- $chart := printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" | trunc 63 | trimSuffix "-" }}
{{- $own := dict "helm.sh/chart" $chart "app.kubernetes.io/version" .Chart.AppVersion "app.kubernetes.io/managed-by" .Release.Service }}
{{- omit (merge $own (.Values.commonLabels | default dict)) "app.kubernetes.io/name" "app.kubernetes.io/instance" | toYaml }}
{{- end }}

{{- define "mqtt-dq.labels" -}}
{{ include "mqtt-dq.selectorLabels" . }}
{{ include "mqtt-dq.commonLabels" . }}
{{- end }}

{{- define "mqtt-dq.serviceAccountName" -}}
{{- if .Values.serviceAccount.create }}
{{- default (include "mqtt-dq.fullname" .) .Values.serviceAccount.name }}
{{- else }}
{{- default "default" .Values.serviceAccount.name }}
{{- end }}
{{- end }}

{{- define "mqtt-dq.loginSecret" -}}
{{- default (printf "%s-login" (include "mqtt-dq.fullname" .)) .Values.secrets.login }}
{{- end }}

{{- define "mqtt-dq.environmentSecret" -}}
{{- default (printf "%s-environment" (include "mqtt-dq.fullname" .)) .Values.secrets.environment }}
{{- end }}

{{/* The volume with the listener's password file; empty without one. */}}
{{- define "mqtt-dq.passwordsVolume" -}}
{{- if .Values.queues.listener.enabled }}
{{- with .Values.queues.listener.passwordFile }}
{{- if .secretName -}}
- {name: listener-passwords, secret: {secretName: {{ quote .secretName }}, optional: true}}
{{- else if .existingClaim -}}
- {name: listener-passwords, persistentVolumeClaim: {claimName: {{ quote .existingClaim }}, readOnly: true}}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* The Secret with the listener's certificate; empty without one. */}}
{{- define "mqtt-dq.listenerTls" -}}
{{- if .Values.queues.listener.enabled }}{{ .Values.queues.listener.tls.secretName }}{{ end }}
{{- end }}

{{/* The volume claim of pod 0. */}}
{{- define "mqtt-dq.firstClaim" -}}
{{- .Values.persistence.existingClaim | default (printf "data-%s-0" (include "mqtt-dq.fullname" .)) }}
{{- end }}

{{- define "mqtt-dq.image" -}}
{{- with .Values.image }}
{{- if .digest }}{{ .repository }}@{{ .digest }}{{ else }}{{ .repository }}:{{ .tag | default $.Chart.AppVersion }}{{ end }}
{{- end }}
{{- end }}

{{/* Spreads replicas over nodes. Also set for one replica, so that scaling does not change the pod template. */}}
{{- define "mqtt-dq.affinity" -}}
{{- $affinity := deepCopy .Values.affinity }}
{{- if not (hasKey $affinity "podAntiAffinity") }}
{{- $others := dict "labelSelector" (dict "matchLabels" (include "mqtt-dq.selectorLabels" . | fromYaml)) "topologyKey" "kubernetes.io/hostname" }}
{{- $preferred := list (dict "weight" 100 "podAffinityTerm" $others) }}
{{- $_ := set $affinity "podAntiAffinity" (dict "preferredDuringSchedulingIgnoredDuringExecution" $preferred) }}
{{- end }}
{{- with $affinity }}{{ toYaml . }}{{ end }}
{{- end }}

{{/* "true" if the replicas use shared subscriptions. */}}
{{- define "mqtt-dq.clustered" -}}
{{- if and (not (include "mqtt-dq.kafka" .)) (or .Values.cluster.enabled (gt (int .Values.replicaCount) 1)) }}true{{ end }}
{{- end }}

{{/* The key application.yaml. Cluster mode and the peer list are here, so that scaling restarts no pod. */}}
{{- define "mqtt-dq.application" -}}
{{- $application := deepCopy .Values.application }}
{{- if include "mqtt-dq.clustered" . }}
{{- $peers := list }}
{{- range $i := until (int .Values.replicaCount) }}
{{- $name := include "mqtt-dq.fullname" $ }}
{{- $peers = append $peers (printf "%s-%d.%s-headless.%s.svc:8080" $name $i $name $.Release.Namespace) }}
{{- end }}
{{- $application = mergeOverwrite $application (dict "mqtt-dq" (dict "cluster" (dict "enabled" true "peers" $peers))) }}
{{- end }}
{{- with $application }}{{ toYaml . }}{{ end }}
{{- end }}

{{- define "mqtt-dq.configData" -}}
bridges.conf: |
  {{- .Values.config | nindent 2 }}
{{- /* An upgrade would not remove an omitted key that was edited by hand, so it is written even if it is empty. */}}
{{- with include "mqtt-dq.application" . }}
application.yaml: |
  {{- . | nindent 2 }}
{{- else }}
application.yaml: ""
{{- end }}
{{- end }}
