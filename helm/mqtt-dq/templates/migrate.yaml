{{- if include "mqtt-dq.migrates" . }}
{{ include "mqtt-dq.hook" (list . "migrate") }}
{{- end }}
