{{/* The pods of the StatefulSet or Deployment. */}}
{{- define "mqtt-dq.podTemplate" -}}
{{- $kafka := include "mqtt-dq.kafka" . -}}
metadata:
  labels:
    {{- merge (include "mqtt-dq.selectorLabels" . | fromYaml) (.Values.podLabels | default dict) (.Values.commonLabels | default dict) | toYaml | nindent 4 }}
  {{- with .Values.podAnnotations }}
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
      # Recovering a large backlog after a crash can take minutes.
      startupProbe:
        httpGet:
          path: /actuator/health/liveness
          port: management
        periodSeconds: 5
        failureThreshold: {{ div (add .Values.startupTimeoutSeconds 4) 5 }}
      livenessProbe:
        httpGet:
          path: /actuator/health/liveness
          port: management
        periodSeconds: 10
        timeoutSeconds: 5
        failureThreshold: 6
      readinessProbe:
        httpGet:
          path: /actuator/health/readiness
          port: management
        periodSeconds: 5
        timeoutSeconds: 5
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
        {{- if include "mqtt-dq.listenerTls" . }}
        - name: listener-tls
          mountPath: /listener-tls
          readOnly: true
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
    {{- with include "mqtt-dq.listenerTls" . }}
    - name: listener-tls
      secret:
        secretName: {{ . }}
    {{- end }}
    {{- if $kafka }}
    - {name: data, emptyDir: {sizeLimit: 64Mi}}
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
