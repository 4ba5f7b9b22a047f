{{/* Shared by the service and the hooks, so that all see the same settings. */}}
{{- define "mqtt-dq.environment" -}}
env:
  - name: JAVA_TOOL_OPTIONS
    value: {{ printf "-XX:+ExitOnOutOfMemoryError %s" .Values.jvmOptions | trim | quote }}
  {{- $named := false }}
  {{- range .Values.extraEnv }}{{ if eq .name "MQTT_DQ_NODE_NAME" }}{{ $named = true }}{{ end }}{{ end }}
  {{- if and $named .Values.nodeName }}
  {{- fail "Set either nodeName or MQTT_DQ_NODE_NAME in extraEnv, not both." }}
  {{- else if .Values.nodeName }}
  - name: MQTT_DQ_NODE_NAME
    value: {{ .Values.nodeName | quote }}
  - name: MQTT_DQ_KUBERNETES_POD_NAME
    valueFrom:
      fieldRef:
        fieldPath: metadata.name
  {{- else if not $named }}
  - name: MQTT_DQ_NODE_NAME
    valueFrom:
      fieldRef:
        fieldPath: metadata.name
  {{- end }}
  - name: MANAGEMENT_SERVER_PORT
    value: "8081"
  {{- if .Values.secrets.asFiles }}
  - name: MQTT_DQ_SECRETS_DIR
    value: /secrets
  - name: SPRING_CONFIG_IMPORT
    value: optional:configtree:/secrets/login/
  {{- else }}
  - name: SPRING_SECURITY_USER_NAME
    valueFrom:
      secretKeyRef:
        name: {{ include "mqtt-dq.loginSecret" . }}
        key: username
        optional: true
  - name: SPRING_SECURITY_USER_PASSWORD
    valueFrom:
      secretKeyRef:
        name: {{ include "mqtt-dq.loginSecret" . }}
        key: password
        optional: true
  - name: MQTT_DQ_CLUSTER_SECRET
    valueFrom:
      secretKeyRef:
        name: {{ include "mqtt-dq.loginSecret" . }}
        key: cluster
        optional: true
  {{- end }}
  {{- if (.Values.accounts).secretName }}
  {{- with .Values.accounts.operatorsKey }}
  - name: MQTT_DQ_OPERATOR_PASSWORD_FILE
    value: {{ printf "/accounts/%s" . | quote }}
  {{- end }}
  {{- with .Values.accounts.viewersKey }}
  - name: MQTT_DQ_VIEWER_PASSWORD_FILE
    value: {{ printf "/accounts/%s" . | quote }}
  {{- end }}
  {{- end }}
  - name: MQTT_DQ_CLUSTER_SHARE_GROUP
    value: {{ default (include "mqtt-dq.fullname" .) .Values.cluster.shareGroup | quote }}
  - name: MQTT_DQ_KUBERNETES_CONFIG_MAP
    value: {{ include "mqtt-dq.fullname" . }}
  {{- if include "mqtt-dq.kafka" . }}
  {{- include "mqtt-dq.kafkaEnvironment" . | nindent 2 }}
  {{- else }}
  - name: MQTT_DQ_KUBERNETES_STATEFUL_SET
    value: "true"
  - name: MQTT_DQ_KUBERNETES_DRAIN_TIMEOUT
    value: {{ ternary (int .Values.drain.deadlineSeconds) 0 .Values.drain.enabled }}s
  {{- end }}
  # Always set: by default the port opens as soon as a queue exists.
  - name: MQTT_DQ_QUEUES_LISTENER_ENABLED
    value: {{ .Values.queues.listener.enabled | quote }}
  {{- with .Values.queues.listener }}
  {{- if .enabled }}
  - name: MQTT_DQ_QUEUES_LISTENER_PORT
    value: {{ .port | quote }}
  {{- if or (.passwordFile).secretName (.passwordFile).existingClaim }}
  - name: MQTT_DQ_QUEUES_LISTENER_PASSWORD_FILE
    value: {{ printf "/listener-passwords/%s" (.passwordFile.key | default "passwords") | quote }}
  {{- end }}
  {{- if .tls.secretName }}
  {{- with .tls.port }}
  - name: MQTT_DQ_QUEUES_LISTENER_SSL_PORT
    value: {{ quote . }}
  {{- end }}
  - name: MQTT_DQ_QUEUES_LISTENER_SSL_BUNDLE
    value: listener
  - name: SPRING_SSL_BUNDLE_PEM_LISTENER_KEYSTORE_CERTIFICATE
    value: file:/listener-tls/tls.crt
  - name: SPRING_SSL_BUNDLE_PEM_LISTENER_KEYSTORE_PRIVATEKEY
    value: file:/listener-tls/tls.key
  - name: SPRING_SSL_BUNDLE_PEM_LISTENER_RELOADONUPDATE
    value: "true"
  {{- end }}
  {{- end }}
  {{- end }}
  {{- if (.Values.https).secretName }}
  - name: SERVER_SSL_BUNDLE
    value: https
  - name: SPRING_SSL_BUNDLE_PEM_HTTPS_KEYSTORE_CERTIFICATE
    value: file:/https/tls.crt
  - name: SPRING_SSL_BUNDLE_PEM_HTTPS_KEYSTORE_PRIVATEKEY
    value: file:/https/tls.key
  {{- with .Values.https.caKey }}
  - name: SPRING_SSL_BUNDLE_PEM_HTTPS_TRUSTSTORE_CERTIFICATE
    value: file:/https/{{ . }}
  {{- end }}
  - name: SPRING_SSL_BUNDLE_PEM_HTTPS_RELOADONUPDATE
    value: "true"
  {{- end }}
  {{- with .Values.extraEnv }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- if or .Values.extraEnvFrom (not .Values.secrets.asFiles) }}
envFrom:
  {{- if not .Values.secrets.asFiles }}
  - secretRef:
      name: {{ include "mqtt-dq.environmentSecret" . }}
      optional: true
  {{- end }}
  {{- with .Values.extraEnvFrom }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
{{- end }}
{{- end }}

{{- define "mqtt-dq.secretsVolume" -}}
- name: secrets
  projected:
    # Readable only by the service's group.
    defaultMode: 0440
    sources:
      - secret:
          name: {{ include "mqtt-dq.environmentSecret" . }}
          optional: true
      - secret:
          name: {{ include "mqtt-dq.loginSecret" . }}
          optional: true
          items:
            {{- /* The service reads the property names, the drain command the variable names. */}}
            - {key: username, path: login/spring.security.user.name}
            - {key: username, path: SPRING_SECURITY_USER_NAME}
            - {key: password, path: login/spring.security.user.password}
            - {key: password, path: SPRING_SECURITY_USER_PASSWORD}
            - {key: cluster, path: login/mqtt-dq.cluster.secret}
      {{- with and (include "mqtt-dq.kafka" .) ((.Values.engine.kafka).sasl).secretName }}
      - secret:
          name: {{ quote . }}
          optional: true
          items:
            - {key: {{ $.Values.engine.kafka.sasl.jaasConfigKey | default "sasl.jaas.config" | quote }}, path: login/mqtt-dq.engine.kafka.properties.sasl.jaas.config}
      {{- end }}
{{- end }}

{{/* Empty without an audience. helm upgrade --reuse-values may leave out the whole section. */}}
{{- define "mqtt-dq.tokenVolume" -}}
{{- with (.Values.serviceAccount.token).audience -}}
- name: broker-token
  projected:
    sources:
      - serviceAccountToken:
          path: token
          audience: {{ quote . }}
          expirationSeconds: {{ $.Values.serviceAccount.token.expirationSeconds | default 3600 | int }}
{{- end }}
{{- end }}
