{{/* Fails the rendering, before Helm changes any object. */}}
{{- define "mqtt-dq.validate" -}}
{{- /* Kinds are listed only if Helm is connected to a cluster. Offline rendering must not look anything up. */}}
{{- $connected := .Capabilities.APIVersions.Has "apps/v1/StatefulSet" }}
{{- $login := include "mqtt-dq.loginSecret" . }}
{{- if and (gt (int .Values.replicaCount) 1) (not (or .Values.secrets.generateLogin .Values.secrets.login)) }}
{{- if not (and $connected (lookup "v1" "Secret" .Release.Namespace $login)) }}
{{- fail (printf "More than one replica requires shared credentials. Create the Secret %s, name another one in secrets.login, or set secrets.generateLogin." $login) }}
{{- end }}
{{- end }}
{{- with and $connected (lookup "apps/v1" "StatefulSet" .Release.Namespace (include "mqtt-dq.fullname" .)) }}
{{- $claim := first .spec.volumeClaimTemplates }}
{{- $current := dict "size" $claim.spec.resources.requests.storage "storageClassName" $claim.spec.storageClassName "accessModes" $claim.spec.accessModes "annotations" $claim.metadata.annotations }}
{{- range $key, $old := $current }}
{{- $new := get $.Values.persistence $key }}
{{- $same := eq (toJson ($old | default "")) (toJson ($new | default "")) }}
{{- if eq $key "size" }}{{ $same = eq (include "mqtt-dq.bytes" $old) (include "mqtt-dq.bytes" $new) }}{{ end }}
{{- if not $same }}
{{- fail (printf "persistence.%s cannot change from %s to %s: the volume claim template of a StatefulSet is immutable. See docs/install/kubernetes.md#resize-the-volumes" $key (toJson $old) (toJson $new)) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* A quantity in bytes. The API server normalizes quantities: it returns 1.5Gi as 1536Mi. */}}
{{- define "mqtt-dq.bytes" -}}
{{- $units := dict "m" 0.001 "" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 }}
{{- mulf (regexFind "^[0-9.]+" .) (get $units (regexFind "[A-Za-z]+$" .)) | int64 }}
{{- end }}
