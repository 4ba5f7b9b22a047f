{{- /* The hook has no API access, so it cannot judge a configuration with further ConfigMaps or Secrets as sources. */}}
{{- $moreSources := regexMatch "(?i)spring.cloud.kubernetes.(config|secrets)" (toJson (list .Values.extraArgs .Values.extraEnv)) }}
{{- /* With --reuse-values, a release of an older chart has no configCheck. */}}
{{- if and (not $moreSources) (dig "enabled" true (.Values.configCheck | default dict)) }}
{{ include "mqtt-dq.hook" (list . "check") }}
{{- end }}
