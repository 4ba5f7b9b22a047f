{{/* Fails the rendering, before Helm changes any object. */}}
{{- define "mqtt-dq.validate" -}}
{{- /* Kinds are listed only if Helm is connected to a cluster. Offline rendering must not look anything up. */}}
{{- $connected := .Capabilities.APIVersions.Has "apps/v1/StatefulSet" }}
{{- $login := include "mqtt-dq.loginSecret" . }}
{{- $kafka := include "mqtt-dq.kafka" . }}
{{- if and (or $kafka (gt (int .Values.replicaCount) 1)) (not (or .Values.secrets.generateLogin .Values.secrets.login)) }}
{{- if not (and $connected (lookup "v1" "Secret" .Release.Namespace $login)) }}
{{- fail (printf "%s requires shared credentials. Create the Secret %s, name another one in secrets.login, or set secrets.generateLogin." (ternary "More than one replica" "The Kafka engine" (empty $kafka)) $login) }}
{{- end }}
{{- end }}
{{- with .Values.queues.listener }}
{{- if and .tls.port (or (not .tls.secretName) (eq (int .tls.port) (int .port))) }}
{{- fail "queues.listener.tls.port requires queues.listener.tls.secretName, and must differ from queues.listener.port." }}
{{- end }}
{{- end }}
{{- if $kafka }}{{ include "mqtt-dq.validateKafka" . }}{{ end }}
{{- with and $connected (not $kafka) (lookup "apps/v1" "StatefulSet" .Release.Namespace (include "mqtt-dq.fullname" .)) }}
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
{{- else }}
{{- if and $connected (not $kafka) .Release.IsUpgrade (lookup "apps/v1" "Deployment" .Release.Namespace (include "mqtt-dq.fullname" .)) }}
{{- fail "engine.type cannot change to disk: the backlog would stay in Kafka. Let it drain, then delete the Deployment and upgrade again." }}
{{- end }}
{{- end }}
{{- end }}

{{- define "mqtt-dq.validateKafka" -}}
{{- $name := include "mqtt-dq.fullname" . }}
{{- $backlog := .Values.engine.diskBacklog }}
{{- $see := "See docs/install/kubernetes.md#migrate-to-kafka" }}
{{- if not (.Values.engine.kafka).bootstrapServers }}
{{- fail "engine.kafka.bootstrapServers is required if engine.type is kafka." }}
{{- else if .Values.cluster.enabled }}
{{- fail "cluster.enabled must be false if engine.type is kafka, which uses no shared subscriptions." }}
{{- else if .Values.queues.listener.service.perReplica }}
{{- fail "queues.listener.service.perReplica must be false if engine.type is kafka, whose pods have no stable names." }}
{{- else if not $backlog }}
{{- /* Always required, because tools that only render the chart cannot see an existing volume. */}}
{{- fail (print "engine.diskBacklog is required if engine.type is kafka: none for a new release, otherwise migrate or abandon. " $see) }}
{{- else if .Capabilities.APIVersions.Has "apps/v1/Deployment" }}
{{- with lookup "apps/v1" "Deployment" .Release.Namespace $name }}
{{- range (first .spec.template.spec.containers).env }}
{{- if and (eq .name "MQTT_DQ_ENGINE_NAME") (ne .value (include "mqtt-dq.engineName" $)) }}
{{- fail (printf "engine.name cannot change from %s: the backlog would stay in its topics. Let it drain, then delete the Deployment and upgrade again." .value) }}
{{- end }}
{{- end }}
{{- else }}
{{- $claim := lookup "v1" "PersistentVolumeClaim" .Release.Namespace (printf "data-%s-0" $name) }}
{{- if and $claim (eq $backlog "none") }}
{{- fail (printf "The volume data-%s-0 may hold messages. Set engine.diskBacklog to migrate or abandon. %s" $name $see) }}
{{- else if eq $backlog "migrate" }}
{{- if ((lookup "apps/v1" "StatefulSet" .Release.Namespace $name).spec).replicas }}
{{- fail (print "Cannot migrate while the StatefulSet runs. Upgrade to replicaCount=0 first. " $see) }}
{{- else if lookup "v1" "PersistentVolumeClaim" .Release.Namespace (printf "data-%s-1" $name) }}
{{- fail (print "Only the volume of pod 0 is migrated. Drain the other replicas and delete their claims first. " $see) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/* A quantity in bytes. The API server normalizes quantities: it returns 1.5Gi as 1536Mi. */}}
{{- define "mqtt-dq.bytes" -}}
{{- $units := dict "m" 0.001 "" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 }}
{{- mulf (regexFind "^[0-9.]+" .) (get $units (regexFind "[A-Za-z]+$" .)) | int64 }}
{{- end }}
