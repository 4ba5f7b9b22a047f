{{/* Helm cannot parse HOCON, so the install notes search the configuration's text for likely mistakes. */}}

{{/* The values config and application, without comments. A # within quotes starts none. */}}
{{- define "mqtt-dq.settingsText" -}}
{{- regexReplaceAll `("(?:[^"\\\n]|\\.)*")|(?:#|//).*` .Values.config "${1}" }}
{{ toJson .Values.application }}
{{- end }}

{{/* Not empty if a broker's address is localhost, which is also the default of local.server. */}}
{{- define "mqtt-dq.usesLoopback" -}}
{{- $text := include "mqtt-dq.settingsText" . }}
{{- $loopback := `"?(\w+://)?(localhost|127\.0\.0\.1|\[::1\])([^\w.-]|$)` }}
{{- $override := get (include "mqtt-dq.springProperties" . | fromJson) "mqttdq.local.server" }}
{{- if $override }}
{{- if regexMatch (print "^" $loopback) (toString $override) }}true{{ end }}
{{- else if regexMatch (print `\bserver"?\s*[=:]\s*` $loopback) $text }}true
{{- else if and (regexMatch `filter_topic|topic_filter` $text) (not (regexMatch `\b(local|source)"?\s*[.{=:]` $text)) (not .Values.extraEnvFrom) }}true
{{- end }}
{{- end }}

{{/* The EMQXDQ_ variables that nothing sets; empty if the chart cannot know. */}}
{{- define "mqtt-dq.missingVariables" -}}
{{- $references := regexFindAll `\$\{EMQXDQ_\w+` (include "mqtt-dq.settingsText" .) -1 | uniq }}
{{- /* An extra object may create the Secret during this install. */}}
{{- if and $references (.Capabilities.APIVersions.Has "apps/v1/StatefulSet") (not (or .Values.extraEnvFrom .Values.extraObjects)) }}
{{- $known := (lookup "v1" "Secret" .Release.Namespace (include "mqtt-dq.environmentSecret" .)).data | default dict | keys }}
{{- range .Values.extraEnv }}{{ $known = append $known .name }}{{ end }}
{{- $missing := list }}
{{- range $references }}
{{- $name := trimPrefix "${" . }}
{{- if not (has $name $known) }}{{ $missing = append $missing $name }}{{ end }}
{{- end }}
{{- join ", " $missing }}
{{- end }}
{{- end }}
