{{/* A Job that runs a command on the new configuration. Takes the root context and "check" or "migrate". */}}
{{- define "mqtt-dq.hook" -}}
{{- $command := last . }}
{{- $migrate := eq $command "migrate" }}
{{- with first . }}
{{- $name := printf "%s-%s" (include "mqtt-dq.fullname" .) $command }}
{{- /* Its own name label, so that no Service selects the pod. */}}
{{- $labels := merge (dict "app.kubernetes.io/name" (printf "%s-%s" (include "mqtt-dq.name" .) $command)) (include "mqtt-dq.labels" . | fromYaml) }}
{{- /* The hook runs before the release's objects exist, so it must not wait for any Secret or ConfigMap. */}}
{{- $environment := include "mqtt-dq.environment" . | fromYaml }}
{{- range concat $environment.env ($environment.envFrom | default list) }}
{{- with coalesce .secretRef .configMapRef (.valueFrom).secretKeyRef (.valueFrom).configMapKeyRef }}{{ $_ := set . "optional" true }}{{ end }}
{{- end }}
{{- $volumes := dict }}
{{- range $volume := deepCopy (.Values.extraVolumes | default list) }}
{{- /* A queue.base_dir may be on any kind of volume. */}}
{{- if $migrate }}{{ $_ := set $volumes .name $volume }}{{ end }}
{{- with coalesce .secret .configMap }}
{{- $_ := set . "optional" true }}
{{- $_ := set $volumes $volume.name $volume }}
{{- end }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- toYaml $labels | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
data:
  {{- include "mqtt-dq.configData" . | nindent 2 }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- toYaml $labels | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
    {{- if $migrate }}
    helm.sh/hook-weight: "1"
    {{- end }}
spec:
  backoffLimit: 0
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      # A service mesh sidecar would keep the Job running.
      labels:
        {{- merge (dict "sidecar.istio.io/inject" "false") $labels | toYaml | nindent 8 }}
      annotations:
        linkerd.io/inject: disabled
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- if not .Values.serviceAccount.create }}
      serviceAccountName: {{ include "mqtt-dq.serviceAccountName" . }}
      {{- end }}
      {{- with .Values.hostAliases }}
      hostAliases:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with include "mqtt-dq.hookScheduling" . | trim }}
      {{- nindent 6 . }}
      {{- end }}
      securityContext:
        {{- toYaml .Values.podSecurityContext | nindent 8 }}
      containers:
        - name: {{ $command }}
          image: {{ include "mqtt-dq.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - {{ $command }}
            - /config/bridges.conf
            {{- if not $migrate }}
            - --with-environment
            {{- end }}
            {{- if include "mqtt-dq.kafka" . }}
            # The login Secret may not exist yet, and this pod contacts no peer.
            - --mqtt-dq.cluster.secret=unused-by-this-job
            {{- end }}
            - --mqtt-dq.data-dir=/data
            - --spring.cloud.kubernetes.config.enabled=false
            {{- with .Values.extraArgs }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- /* An agent in jvmOptions may come from an init container, which this pod does not run. */}}
          {{- with first $environment.env }}{{ $_ := set . "value" (regexReplaceAll "-(javaagent|agentpath):\\S+" .value "") }}{{ end }}
          {{- toYaml $environment | nindent 10 }}
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            {{- toYaml .Values.containerSecurityContext | nindent 12 }}
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: config, mountPath: /config, readOnly: true}
            - {name: data, mountPath: /data}
            - {name: tmp, mountPath: /tmp}
            {{- if .Values.secrets.asFiles }}
            - {name: secrets, mountPath: /secrets, readOnly: true}
            {{- end }}
            {{- if and $migrate (include "mqtt-dq.kafkaTlsVolume" .) }}
            - {name: kafka-tls, mountPath: /kafka-tls, readOnly: true}
            {{- end }}
            {{- if (.Values.accounts).secretName }}
            - {name: accounts, mountPath: /accounts, readOnly: true}
            {{- end }}
            {{- /* A claim may be attached to the node of a running pod. */}}
            {{- $passwords := and (.Values.queues.listener.passwordFile).secretName (include "mqtt-dq.passwordsVolume" .) }}
            {{- if $passwords }}
            - {name: listener-passwords, mountPath: /listener-passwords, readOnly: true}
            {{- end }}
            {{- if include "mqtt-dq.listenerTls" . }}
            - {name: listener-tls, mountPath: /listener-tls, readOnly: true}
            {{- end }}
            {{- if (.Values.https).secretName }}
            - {name: https, mountPath: /https, readOnly: true}
            {{- end }}
            {{- if include "mqtt-dq.tokenVolume" . }}
            - {name: broker-token, mountPath: /var/run/secrets/mqtt-dq, readOnly: true}
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            {{- if hasKey $volumes .name }}
            - {{ toJson . }}
            {{- end }}
            {{- end }}
      volumes:
        - name: config
          configMap:
            name: {{ $name }}
        {{- if $migrate }}
        - name: data
          persistentVolumeClaim:
            claimName: {{ include "mqtt-dq.firstClaim" . }}
        {{- include "mqtt-dq.kafkaTlsVolume" . | nindent 8 }}
        {{- else }}
        - {name: data, emptyDir: {sizeLimit: 64Mi}}
        {{- end }}
        {{- with (.Values.accounts).secretName }}
        - {name: accounts, secret: {secretName: {{ quote . }}, optional: true}}
        {{- end }}
        {{- with $passwords }}
        {{- . | nindent 8 }}
        {{- end }}
        {{- with include "mqtt-dq.listenerTls" . }}
        - {name: listener-tls, secret: {secretName: {{ quote . }}, optional: {{ not $migrate }}}}
        {{- end }}
        {{- with (.Values.https).secretName }}
        - {name: https, secret: {secretName: {{ quote . }}, optional: true}}
        {{- end }}
        - {name: tmp, emptyDir: {sizeLimit: 64Mi}}
        {{- if .Values.secrets.asFiles }}
        {{- include "mqtt-dq.secretsVolume" . | nindent 8 }}
        {{- end }}
        {{- with include "mqtt-dq.tokenVolume" . }}
        {{- . | nindent 8 }}
        {{- end }}
        {{- range $volumes }}
        - {{ toJson . }}
        {{- end }}
{{- end }}
{{- end }}

{{/* The Jobs and the test pod run on the nodes that the service may use. */}}
{{- define "mqtt-dq.hookScheduling" -}}
{{- with .Values.nodeSelector }}
nodeSelector:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.tolerations }}
tolerations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.imagePullSecrets }}
imagePullSecrets:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ . }}
{{- end }}
{{- with .Values.affinity.nodeAffinity }}
affinity:
  nodeAffinity:
    {{- toYaml . | nindent 4 }}
{{- end }}
{{- end }}
