{{- range .Values.extraObjects }}
{{- $object := tpl (ternary . (toYaml .) (kindIs "string" .)) $ | fromYaml }}
{{- with $object.Error }}{{ fail (printf "extraObjects contains invalid YAML: %s" .) }}{{ end }}
{{- if $object }}
{{- $defaults := dict "namespace" $.Release.Namespace "labels" (include "mqtt-dq.commonLabels" $ | fromYaml) }}
---
{{ merge $object (dict "metadata" $defaults) | toYaml }}
{{- end }}
{{- end }}
