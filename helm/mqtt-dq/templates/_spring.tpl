{{/* Adds the leaves of a value to a map, under names without dashes and capitals. Takes that map, a name and the value. */}}
{{- define "mqtt-dq.flatten" -}}
{{- $properties := index . 0 }}
{{- $name := index . 1 }}
{{- $value := index . 2 }}
{{- if kindIs "map" $value }}
{{- range $key, $item := $value }}{{ include "mqtt-dq.flatten" (list $properties (printf "%s.%s" $name $key) $item) }}{{ end }}
{{- else }}
{{- $_ := set $properties ($name | trimPrefix "." | replace "-" "" | lower) $value }}
{{- end }}
{{- end }}

{{/* The Spring properties that the values set, as JSON. Later sources override earlier ones, as in Spring. */}}
{{- define "mqtt-dq.springProperties" -}}
{{- $properties := dict }}
{{- include "mqtt-dq.flatten" (list $properties "" .Values.application) }}
{{- if (.Values.https).secretName }}{{ $_ := set $properties "server.ssl.bundle" "https" }}{{ end }}
{{- range .Values.extraEnv }}
{{- include "mqtt-dq.flatten" (list $properties (.name | replace "MQTT_DQ" "MQTTDQ" | replace "_" ".") .value) }}
{{- end }}
{{- range concat (splitList " " .Values.jvmOptions) (.Values.extraArgs | default list) }}
{{- if regexMatch "^(--|-D).+=" . }}
{{- $argument := splitn "=" 2 (substr 2 -1 .) }}
{{- include "mqtt-dq.flatten" (list $properties $argument._0 $argument._1) }}
{{- end }}
{{- end }}
{{- toJson $properties }}
{{- end }}

{{/* "http" or "https". Takes the root context and "server" or "management.server", which inherits the TLS settings of the former. */}}
{{- define "mqtt-dq.scheme" -}}
{{- $properties := include "mqtt-dq.springProperties" (first .) | fromJson }}
{{- $tls := false }}
{{- range $server := list "server" (last .) }}
{{- range $name := keys $properties }}
{{- if hasPrefix (print $server ".ssl.") $name }}
{{- $tls = get $properties (print $server ".ssl.enabled") | toString | lower | ne "false" }}
{{- end }}
{{- end }}
{{- end }}
{{- ternary "https" "http" $tls }}
{{- end }}

{{/* A checksum of the properties in application that are read only at startup; empty without any. The pattern is that of StartupProperties. */}}
{{- define "mqtt-dq.startupChecksum" -}}
{{- $properties := dict }}
{{- include "mqtt-dq.flatten" (list $properties "" .Values.application) }}
{{- range $name := keys $properties }}
{{- if regexMatch `^(logging\.level|mqttdq\.(defaults|local|cluster|remotes|bridges|queues|listener|notify|canary|traffic|fleet))\b` $name }}
{{- $_ := unset $properties $name }}
{{- end }}
{{- end }}
{{- with $properties }}{{ toJson . | sha256sum }}{{ end }}
{{- end }}
