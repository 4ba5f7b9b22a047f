{{- $api := include "mqtt-dq.scheme" (list . "server") }}
{{- $management := include "mqtt-dq.scheme" (list . "management.server") }}
{{- /* Like the kubelet's probes, BusyBox's wget cannot verify a certificate. */}}
{{- $wget := ternary "wget --no-check-certificate" "wget" (has "https" (list $api $management)) -}}
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "mqtt-dq.fullname" . }}-test
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "mqtt-dq.testLabels" . | nindent 4 }}
    {{- include "mqtt-dq.commonLabels" . | nindent 4 }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  {{- with include "mqtt-dq.hookScheduling" . | trim }}
  {{- nindent 2 . }}
  {{- end }}
  securityContext:
    {{- toYaml .Values.podSecurityContext | nindent 4 }}
  containers:
    - name: status
      image: {{ .Values.tests.image }}
      env:
        - name: REPLICAS
          {{- if and (include "mqtt-dq.kafka" .) .Values.replicaCount }}
          # The pods have no DNS names of their own. The status covers the others.
          value: {{ include "mqtt-dq.fullname" . }}-headless
          {{- else }}
          value: "{{ range until (int .Values.replicaCount) }}{{ include "mqtt-dq.fullname" $ }}-{{ . }}.{{ include "mqtt-dq.fullname" $ }}-headless {{ end }}"
          {{- end }}
        - name: API
          value: {{ $api }}://{{ include "mqtt-dq.fullname" . }}:8080/api/v5/plugin_api/emqx_bridge_mqtt_dq
        - name: LOGIN_USERNAME
          valueFrom:
            secretKeyRef:
              name: {{ include "mqtt-dq.loginSecret" . }}
              key: username
              optional: true
        - name: LOGIN_PASSWORD
          valueFrom:
            secretKeyRef:
              name: {{ include "mqtt-dq.loginSecret" . }}
              key: password
              optional: true
      command:
        - sh
        - -euc
        - |
          fail() { echo "$1"; exit 1; }
          [ -n "$REPLICAS" ] || fail "The release has no replicas"
          for replica in $REPLICAS; do
            {{ $wget }} -q -T 30 -O /dev/null "{{ $management }}://$replica:8081/actuator/health/readiness" || fail "$replica is not ready"
            metrics=$({{ $wget }} -q -T 30 -O - "{{ $management }}://$replica:8081/actuator/prometheus") || fail "$replica returned no metrics"
            if echo "$metrics" | grep -q '^mqtt_dq_config_rejected.* 1'; then
              fail "$replica rejected its configuration. Run: kubectl describe configmap {{ include "mqtt-dq.fullname" . }}"
            fi
            if echo "$metrics" | grep -q '^mqtt_dq_config_unset_variables.* [1-9]'; then
              fail "$replica lacks a variable that its configuration uses. Run: kubectl describe configmap {{ include "mqtt-dq.fullname" . }}"
            fi
            if echo "$metrics" | grep -q '^mqtt_dq_config_incomplete.* 1'; then
              fail "$replica applied only a part of its configuration. Run: kubectl describe configmap {{ include "mqtt-dq.fullname" . }}"
            fi
          done
          if [ -n "${LOGIN_PASSWORD:-}" ]; then
            login=$(printf '%s:%s' "$LOGIN_USERNAME" "$LOGIN_PASSWORD" | base64 | tr -d '\n')
            status=$({{ $wget }} -q -T 30 -O - --header "Authorization: Basic $login" "$API/status")
            echo "$status"
            case $status in *'"complete":true'*) ;; *) fail "The cluster is incomplete: see failed_nodes" ;; esac
            {{- if include "mqtt-dq.kafka" . }}
            case $status in *'"engine_problems"'*) fail "The Kafka engine has problems: see engine_problems" ;; esac
            {{- end }}
          fi
          {{- range $bridge, $topic := .Values.tests.verify }}
          [ -n "${login:-}" ] || fail "tests.verify requires the login Secret"
          result=$({{ $wget }} -q -T 60 -O - --header "Authorization: Basic $login" --post-data '' \
            "$API/bridges/{{ urlquery $bridge }}/verify?timeout_s=45&topic={{ urlquery $topic }}") ||
            fail "Cannot verify {{ urlquery $bridge }}: check that this bridge exists and forwards the topic"
          echo "$result"
          case $result in *'"outcome":"failed"'*) exit 1 ;; esac
          {{- end }}
          {{- /* With --reuse-values, a release of an older chart lacks this value. */}}
          {{- $qos0 := ternary "&qos0=false" "" (eq (toString .Values.tests.firstHopQos0) "false") }}
          {{- range $bridge, $topic := .Values.tests.firstHop }}
          [ -n "${login:-}" ] || fail "tests.firstHop requires the login Secret"
          result=$({{ $wget }} -q -T 60 -O - --header "Authorization: Basic $login" --post-data '' \
            "$API/bridges/{{ urlquery $bridge }}/verify?first_hop=true&timeout_s=45&topic={{ urlquery $topic }}{{ $qos0 }}") ||
            fail "Cannot test the first hop of {{ urlquery $bridge }}: check that this bridge exists and that its source is a broker"
          echo "$result"
          case $result in *'"outcome":"failed"'*)
            fail "The source broker of {{ urlquery $bridge }} may lose messages during a rollout: see the reason above, and docs/install/local-broker.md" ;;
          esac
          {{- end }}
      terminationMessagePolicy: FallbackToLogsOnError
      securityContext:
        {{- toYaml .Values.containerSecurityContext | nindent 8 }}
      resources:
        {{- /* A ResourceQuota requires these on every container. */}}
        requests:
          cpu: 10m
          memory: 16Mi
        limits:
          memory: 32Mi
