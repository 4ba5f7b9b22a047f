{{/* The pods of the StatefulSet or Deployment. */}}
{{- define "mqtt-dq.podTemplate" -}}
{{- $kafka := include "mqtt-dq.kafka" . -}}
metadata:
  labels:
    {{- merge (include "mqtt-dq.selectorLabels" . | fromYaml) (.Values.podLabels | default dict) (.Values.commonLabels | default dict) | toYaml | nindent 4 }}
  {{- $annotations := deepCopy (.Values.podAnnotations | default dict) }}
  {{- with include "mqtt-dq.startupChecksum" . }}{{ $_ := set $annotations "checksum/startup-properties" . }}{{ end }}
  {{- with $annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  serviceAccountName: {{ include "mqtt-dq.serviceAccountName" . }}
  # Service link variables would collide with MQTT_DQ_* settings.
  enableServiceLinks: false
  {{- with .Values.imagePullSecrets }}
  imagePullSecrets:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with .Values.priorityClassName }}
  priorityClassName: {{ . }}
  {{- end }}
  {{- with .Values.hostAliases }}
  hostAliases:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  terminationGracePeriodSeconds: {{ add .Values.shutdownTimeoutSeconds (ternary .Values.drain.deadlineSeconds 0 (and .Values.drain.enabled (not $kafka))) }}
  securityContext:
    {{- toYaml .Values.podSecurityContext | nindent 4 }}
  {{- with .Values.initContainers }}
  initContainers:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  containers:
    - name: mqtt-dq
      image: {{ include "mqtt-dq.image" . | quote }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      args:
        - --mqtt-dq.config-file=/config/bridges.conf
        - --mqtt-dq.data-dir=/data
        - --spring.cloud.kubernetes.config.name={{ include "mqtt-dq.fullname" . }}
        {{- with .Values.extraArgs }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- include "mqtt-dq.environment" . | nindent 6 }}
      ports:
        - name: http
          containerPort: 8080
        - name: management
          containerPort: 8081
        {{- if .Values.queues.listener.enabled }}
        - name: queues
          containerPort: {{ .Values.queues.listener.port }}
        {{- with .Values.queues.listener.tls.port }}
        - name: queues-tls
          containerPort: {{ . }}
        {{- end }}
        {{- end }}
      {{- $period := (.Values.startupProbe).periodSeconds | default 5 }}
      {{- $attempts := div (add .Values.startupTimeoutSeconds $period -1) $period }}
      # Recovering a large backlog after a crash can take minutes.
      startupProbe:
        {{- include "mqtt-dq.probe" (list . "liveness" .Values.startupProbe (dict "periodSeconds" 5 "failureThreshold" $attempts)) | nindent 8 }}
      livenessProbe:
        {{- include "mqtt-dq.probe" (list . "liveness" .Values.livenessProbe (dict "periodSeconds" 10 "timeoutSeconds" 5 "failureThreshold" 6)) | nindent 8 }}
      readinessProbe:
        {{- include "mqtt-dq.probe" (list . "readiness" .Values.readinessProbe (dict "periodSeconds" 5 "timeoutSeconds" 5)) | nindent 8 }}
      securityContext:
        {{- toYaml .Values.containerSecurityContext | nindent 8 }}
      resources:
        {{- toYaml .Values.resources | nindent 8 }}
      volumeMounts:
        - name: data
          mountPath: /data
        # The whole directory: the kubelet does not update subPath mounts.
        - name: config
          mountPath: /config
          readOnly: true
        - name: tmp
          mountPath: /tmp
        {{- if .Values.secrets.asFiles }}
        - name: secrets
          mountPath: /secrets
          readOnly: true
        {{- end }}
        {{- if (.Values.accounts).secretName }}
        - {name: accounts, mountPath: /accounts, readOnly: true}
        {{- end }}
        {{- if include "mqtt-dq.passwordsVolume" . }}
        - {name: listener-passwords, mountPath: /listener-passwords, readOnly: true}
        {{- end }}
        {{- if include "mqtt-dq.listenerTls" . }}
        - name: listener-tls
          mountPath: /listener-tls
          readOnly: true
        {{- end }}
        {{- if (.Values.https).secretName }}
        - {name: https, mountPath: /https, readOnly: true}
        {{- end }}
        {{- if include "mqtt-dq.kafkaTlsVolume" . }}
        - {name: kafka-tls, mountPath: /kafka-tls, readOnly: true}
        {{- end }}
        {{- if include "mqtt-dq.tokenVolume" . }}
        - {name: broker-token, mountPath: /var/run/secrets/mqtt-dq, readOnly: true}
        {{- end }}
        {{- with .Values.extraVolumeMounts }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    {{- with .Values.extraContainers }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  volumes:
    - name: config
      configMap:
        name: {{ include "mqtt-dq.fullname" . }}
    - name: tmp
      emptyDir:
        sizeLimit: 64Mi
    {{- if .Values.secrets.asFiles }}
    {{- include "mqtt-dq.secretsVolume" . | nindent 4 }}
    {{- end }}
    {{- with (.Values.accounts).secretName }}
    - {name: accounts, secret: {secretName: {{ quote . }}, optional: true}}
    {{- end }}
    {{- with include "mqtt-dq.passwordsVolume" . }}
    {{- . | nindent 4 }}
    {{- end }}
    {{- with include "mqtt-dq.listenerTls" . }}
    - name: listener-tls
      secret:
        secretName: {{ . }}
    {{- end }}
    {{- with (.Values.https).secretName }}
    - {name: https, secret: {secretName: {{ quote . }}}}
    {{- end }}
    {{- if $kafka }}
    - {name: data, emptyDir: {sizeLimit: 64Mi}}
    {{- else if .Values.persistence.existingClaim }}
    - {name: data, persistentVolumeClaim: {claimName: {{ quote .Values.persistence.existingClaim }}}}
    {{- end }}
    {{- with include "mqtt-dq.kafkaTlsVolume" . }}
    {{- . | nindent 4 }}
    {{- end }}
    {{- with include "mqtt-dq.tokenVolume" . }}
    {{- . | nindent 4 }}
    {{- end }}
    {{- with .Values.extraVolumes }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- with .Values.nodeSelector }}
  nodeSelector:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with include "mqtt-dq.affinity" . }}
  affinity:
    {{- . | nindent 4 }}
  {{- end }}
  {{- with .Values.tolerations }}
  tolerations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with .Values.topologySpreadConstraints }}
  topologySpreadConstraints:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}

{{/* Takes the root context, the health group, the user's timings and the default timings. */}}
{{- define "mqtt-dq.probe" -}}
httpGet:
  path: /actuator/health/{{ index . 1 }}
  port: management
  {{- if eq (include "mqtt-dq.scheme" (list (first .) "management.server")) "https" }}
  scheme: HTTPS
  {{- end }}
{{ mergeOverwrite (index . 3) (index . 2 | default dict) | toYaml }}
{{- end }}
